/** The requests of a resumed session that get an error instead of running (proxy/core/suspects.ts). */
import { lowerCase } from '../../../shared/bytes/ascii.ts'
import type { Queued } from '../../../shared/client/client.ts'
import { type CommandEntry, flagBit, READS } from '../../../shared/command/entry.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { hexDigest } from '../../../shared/resp/proxy-resends.ts'
import { MAY_LOG } from './recorder.ts'

const SUSPECT = 'ERR The request had no effect and is not sent again: it may have hung or ended a server'
const LOST_SCRIPT = 'NOSCRIPT A script of the transaction is not cached after a failover'

export class Refusals {
  private struckUpTo = 0
  private inFlightUpTo = 0
  private readonly named = new Set<number>()
  /** Of the named requests so far. Others in flight that are like them would do the same. */
  private readonly likenesses = new Set<string>()
  private readonly lacksScript: (queue: readonly Queued[]) => boolean

  constructor(lacksScript: (queue: readonly Queued[]) => boolean) {
    this.lacksScript = lacksScript
  }

  /** `PROXY REFUSE <all up to> <the last that was in flight> <named>...` */
  take(args: Args): void {
    this.struckUpTo = args.integer(2) || 0
    this.inFlightUpTo = args.integer(3) || 0
    this.named.clear()
    this.likenesses.clear()
    for (let i = 4; i < args.argc; i++) this.named.add(args.integer(i))
  }

  errorFor(number: number, { flags, name }: CommandEntry, args: Args, queue: Queued[] | null): string | null {
    const isExec = queue !== null && name === 'exec'
    if (isExec && this.lacksScript(queue)) return LOST_SCRIPT
    if (number > this.inFlightUpTo) return null
    // Later requests rely on one such as SELECT or MULTI.
    if (!isExec && name !== 'script|load' && (flags & (READS | MAY_LOG)) === 0) return null
    const likeness = likenessOf(name, args) ?? `${number}`
    if (this.named.has(number)) this.likenesses.add(likeness)
    // A request that blocks is in flight all the time.
    const isStruck = number <= this.struckUpTo && (flags & flagBit.blocking) === 0
    return isStruck || this.likenesses.has(likeness) ? SUSPECT : null
  }
}

/** A script's digest, or else the command and its first argument. */
function likenessOf(name: string, args: Args): string | null {
  if (args.argc === 1) return null
  if (name.startsWith('evalsha')) return lowerCase(args.text(1, 41))
  return `${name.startsWith('eval') ? '' : name}${hexDigest(args.view(1))}`
}
