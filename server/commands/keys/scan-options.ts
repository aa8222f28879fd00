/** What SCAN, SSCAN, HSCAN and ZSCAN share: the options and the pattern. */
import { upperCase } from '../../../shared/bytes/ascii.ts'
import { globAll, matchGlob } from '../../../shared/bytes/glob.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import { typeNames } from '../../rdb/types/all.ts'

const TYPE_WORDS = typeNames.map(name => upperCase(name))

export type ScanOptions = {
  count: number
  /** Argument of the pattern; 0 for none. */
  pattern: number
  /** The name of a type; null for any, empty for one that no key has. SCAN only. */
  type: string | null
  /** HSCAN NOVALUES and ZSCAN NOSCORES: return only the fields or members. */
  noValues: boolean
}

/**
 * Parses the options from argument `from` on; `extra` is the command's own option. Null after an error reply.
 */
export function readScanOptions(
  ctx: ServerContext,
  args: Args,
  from: number,
  extra: 'TYPE' | 'NOVALUES' | 'NOSCORES' | '' = '',
): ScanOptions | null {
  const options: ScanOptions = { count: 10, pattern: 0, type: null, noValues: false }
  for (let i = from; i < args.argc; i += 2) {
    if ((extra === 'NOVALUES' || extra === 'NOSCORES') && args.is(i, extra)) {
      options.noValues = true
      i--
      continue
    }
    if (i + 1 === args.argc) return refuse(ctx, errors.syntax)
    if (args.is(i, 'COUNT')) {
      const count = args.long(i + 1)
      if (Number.isNaN(count)) return refuse(ctx, errors.notInteger)
      if (count < 1) return refuse(ctx, errors.syntax)
      options.count = count
    } else if (args.is(i, 'MATCH')) {
      options.pattern = globAll(args.buf, args.off[i + 1]!, args.len[i + 1]!) ? 0 : i + 1
    } else if (extra === 'TYPE' && args.is(i, extra)) {
      options.type = typeNames[TYPE_WORDS.findIndex(word => args.is(i + 1, word))] ?? ''
    } else return refuse(ctx, errors.syntax)
  }
  return options
}

function refuse(ctx: ServerContext, error: string): null {
  ctx.reply.error(error)
  return null
}

/** Whether an element matches the pattern in the options. */
export function matchesScan(
  args: Args,
  pattern: number,
  bytes: Uint8Array,
  off: number,
  len: number,
): boolean {
  if (pattern === 0) return true
  return matchGlob(args.buf, args.off[pattern]!, args.len[pattern]!, bytes, off, len, false)
}
