/**
 * The demands of a request that runs a script or a function: the flags in the script's first line, or those
 * with which the function was registered, replace the command's own.
 */
import { lowerCase } from '../../shared/bytes/ascii.ts'
import { type CommandEntry, flagBit } from '../../shared/command/entry.ts'
import type { Args } from '../../shared/resp/args.ts'
import { COMPATIBLE, readShebang, scriptFlag } from './flags.ts'
import type { Functions } from './functions/functions.ts'
import type { ScriptCache } from './script-cache.ts'

const CLAIMED = flagBit.stale | flagBit.denyoom | flagBit.write | flagBit.may_replicate

/** See `Gates.ownDemands`. */
export function demandsOfRequest(
  entry: CommandEntry,
  args: Args,
  cache: ScriptCache,
  functions: Functions,
): number {
  const { flags } = entry
  if (entry.definition.group !== 'scripting') return flags
  const claims = claimsOfRequest(entry.name, args, cache, functions)
  if (claims === COMPATIBLE) return flags
  const noWrites = (claims & scriptFlag['no-writes']) !== 0
  const noMemory = noWrites || (claims & scriptFlag['allow-oom']) !== 0
  const stale = (claims & scriptFlag['allow-stale']) !== 0
  return (
    (flags & ~CLAIMED) |
    (noWrites ? 0 : flagBit.write) |
    (noMemory ? 0 : flagBit.denyoom) |
    (stale ? flagBit.stale : 0)
  )
}

/** Flags of the script; COMPATIBLE when it has none or cannot be found or parsed. */
function claimsOfRequest(name: string, args: Args, cache: ScriptCache, functions: Functions): number {
  if (name === 'fcall' || name === 'fcall_ro') return functions.find(args.text(1))?.flags ?? COMPATIBLE
  if (name === 'evalsha' || name === 'evalsha_ro') {
    return cache.peek(lowerCase(args.text(1, 41)))?.flags ?? COMPATIBLE
  }
  if (name !== 'eval' && name !== 'eval_ro') return COMPATIBLE
  const shebang = readShebang(args.bytes(1))
  return typeof shebang === 'string' ? COMPATIBLE : shebang.flags
}
