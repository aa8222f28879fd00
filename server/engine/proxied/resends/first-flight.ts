/**
 * The requests of a connection that may be resends: those that it sends before it has seen a reply about
 * data. Some libraries resend on any connection of their pool, so theirs never ends.
 */
import type { Client, Queued } from '../../../../shared/client/client.ts'
import { type CommandEntry, flagBit } from '../../../../shared/command/entry.ts'
import type { Args } from '../../../../shared/resp/args.ts'
import { digestOf } from '../../../../shared/resp/proxy-resends.ts'
import { DOOMED, endTransaction } from '../../transaction.ts'
import type { ProxyLinks } from '../proxy-links.ts'
import { MAY_LOG } from '../recorder.ts'
import { type Abandoned, keyOf } from './abandoned.ts'
import { Fingerprints } from './fingerprint.ts'
import { isPlain, isRisky, isWorkersPop, remedyFor } from './remedy.ts'

const NOT_AGAIN = 'ERR This request has not run again: an equal one has run on a connection that has ended'
const UNKNOWN: Uint8Array = Buffer.alloc(0)

export class FirstFlight {
  isOver = false
  readonly fingerprints: Fingerprints
  private readonly links: ProxyLinks
  private readonly client: Client
  /** When the connection was opened, wall-clock ms; 0 once it has seen a reply about data. */
  private openedAt: number
  /** It has sent a request about data that was no resend, or the last of a pipeline that was. */
  private hasStrayed = false
  private hasEnded = false

  constructor(links: ProxyLinks, client: Client, openedAt: number) {
    this.links = links
    this.client = client
    this.openedAt = openedAt
    this.fingerprints = new Fingerprints(client)
  }

  /** Whether the request has to wait until a proxy has said what became of an equal one. */
  mustWait(entry: CommandEntry, args: Args, proxy: string): boolean {
    const { doubts } = this.links
    if ((!doubts.exist && this.openedAt === 0) || !this.mayBeResend(entry, args)) return false
    const fingerprint = this.fingerprints.of(entry, args)
    if (doubts.exist && doubts.holds(fingerprint, this.client.lastInteraction)) return true
    return this.openedAt > 0 && doubts.asksOther(fingerprint, proxy, this.openedAt)
  }

  /** The request is about to run. Returns true if it has got its reply instead. */
  answers(entry: CommandEntry, args: Args): boolean {
    const { client } = this
    const isCandidate =
      this.mayBeResend(entry, args) || (isWorkersPop(entry) && !this.links.abandoned.isEmpty)
    const earlier = isCandidate ? this.match(entry, args) : null
    const isAnswered = earlier !== null && this.remedy(entry, args, earlier)
    this.hasStrayed ||= earlier?.isLast ?? (entry.keys.any || entry.name === 'exec')
    if (!this.hasEnded && this.hasStrayed && client.parser.unparsed() === 0) {
      this.hasEnded = true
      this.openedAt = 0
      this.isOver = !this.resendsInPool
    }
    return isAnswered
  }

  private get sentBefore(): number {
    return this.resendsInPool ? Number.POSITIVE_INFINITY : this.openedAt
  }

  private get resendsInPool(): boolean {
    return this.client.libName.startsWith('go-redis')
  }

  private mayBeResend(entry: CommandEntry, args: Args): boolean {
    const { client } = this
    if (this.sentBefore === 0) return this.mayBeRedissons(entry)
    if (entry.name === 'exec') return client.queue !== null && !client.has(DOOMED)
    return (entry.flags & MAY_LOG) !== 0 && (client.parser.unparsed() > 0 || !isPlain({ entry, args }))
  }

  /** Its proxy marks what it has given up on, so that the age of this connection does not matter. */
  private mayBeRedissons({ flags }: CommandEntry): boolean {
    return (flags & flagBit.no_mandatory_keys) !== 0 && (flags & MAY_LOG) !== 0 && this.client.libName === ''
  }

  private requestsOf(entry: CommandEntry, args: Args): Queued[] {
    return entry.name === 'exec' ? this.client.queue! : [{ entry, args }]
  }

  private match(entry: CommandEntry, args: Args): Abandoned | null {
    const { client } = this
    const { abandoned, doubts, reign } = this.links
    const key = (): string => {
      const queued = entry.name === 'exec' ? client.queue!.map(each => each.args) : []
      return keyOf(
        reign.setId(),
        client.addr,
        client.user,
        digestOf(client.db, client.resp3, [...queued, args]),
      )
    }
    const sentBefore = isWorkersPop(entry) ? Number.POSITIVE_INFINITY : Math.max(1, this.sentBefore)
    const earlier = abandoned.isEmpty ? null : abandoned.take(key(), sentBefore)
    const left =
      earlier === null && this.sentBefore > 0 && doubts.exist
        ? doubts.take(this.fingerprints.of(entry, args))
        : null
    if (left === null || !isRisky(this.requestsOf(entry, args))) return earlier
    // By way of the log, so that the error has a trailer, and is repeated if it is lost too.
    abandoned.keep(key(), '', { sentAt: 0, offset: -1, isLast: left === 0, reply: UNKNOWN })
    return abandoned.take(key(), 1)
  }

  /** Returns false if the request runs again. */
  private remedy(entry: CommandEntry, args: Args, { isLast, offset, reply }: Abandoned): boolean {
    const { client } = this
    const { ctx, server } = this.links
    const requests = this.requestsOf(entry, args)
    if (reply.length === 0 && !isRisky(requests)) return false
    ctx.client = client
    ctx.db = server.keyspace.databases[client.db]!
    const remedy = remedyFor(ctx, requests, offset, isLast || client.parser.unparsed() > 0)
    if (remedy === 'run') return false
    if (entry.name === 'exec') endTransaction(server, client)
    if (remedy === 'answer' && reply.length > 0) server.reply.raw(reply)
    else server.reply.error(NOT_AGAIN)
    return true
  }
}
