/**
 * The requests of a connection that may be resends: those that it sends before it has seen a reply about data.
 * Some libraries resend on any connection of their pool, so theirs never ends.
 */
import { type Client, clientState, type Queued } from '../../../../shared/client/client.ts'
import type { CommandEntry } from '../../../../shared/command/entry.ts'
import type { Args } from '../../../../shared/resp/args.ts'
import { digestOf } from '../../../../shared/resp/proxy-resends.ts'
import { endTransaction } from '../../transaction.ts'
import type { ProxyLinks } from '../proxy-links.ts'
import { MAY_LOG } from '../recorder.ts'
import { keyOf } from './abandoned.ts'
import { isPlain, remedyFor } from './remedy.ts'

const RESENDS_IN_POOL = /^go-redis\b/
const DOOMED = clientState.dirtyCas | clientState.dirtyExec
const NOT_AGAIN = 'ERR This request has not run again: it has run on a connection that ended before the reply'

export class FirstFlight {
  isOver = false
  private readonly links: ProxyLinks
  private readonly client: Client
  /** When the connection was opened, wall-clock ms; 0 once it has seen a reply about data. */
  private openedAt: number
  /** It has sent a request about data that was no resend. */
  private hasStrayed = false
  private hasEnded = false

  constructor(links: ProxyLinks, client: Client, openedAt: number) {
    this.links = links
    this.client = client
    this.openedAt = openedAt
  }

  /** Whether the request has to wait until all proxies have reported their abandoned ones. */
  mustWait(entry: CommandEntry, args: Args): boolean {
    return this.links.awaited.exist && this.mayBeResend(entry, args)
  }

  /** The request is about to run. Returns true if it has got its reply instead. */
  answers(entry: CommandEntry, args: Args): boolean {
    const { client } = this
    const outcome =
      this.links.abandoned.isEmpty || !this.mayBeResend(entry, args) ? null : this.match(entry, args)
    this.hasStrayed ||= outcome === null && (entry.keys.any || entry.name === 'exec')
    if (!this.hasEnded && this.hasStrayed && client.parser.unparsed() === 0) {
      this.hasEnded = true
      this.openedAt = 0
      this.isOver = !RESENDS_IN_POOL.test(client.libName)
    }
    return outcome === 'answered'
  }

  private get sentBefore(): number {
    return RESENDS_IN_POOL.test(this.client.libName) ? Number.POSITIVE_INFINITY : this.openedAt
  }

  private mayBeResend(entry: CommandEntry, args: Args): boolean {
    const { client } = this
    if (this.sentBefore === 0) return false
    if (entry.name === 'exec') return client.queue !== null && !client.has(DOOMED)
    return (entry.flags & MAY_LOG) !== 0 && (client.parser.unparsed() > 0 || !isPlain({ entry, args }))
  }

  private match(entry: CommandEntry, args: Args): 'answered' | 'run' | null {
    const { client } = this
    const { abandoned, ctx, reign, server } = this.links
    const isExec = entry.name === 'exec'
    const requests: Queued[] = isExec ? client.queue! : [{ entry, args }]
    const all = [...(isExec ? requests.map(each => each.args) : []), args]
    const key = keyOf(reign.setId(), client.addr, client.user, digestOf(client.db, client.resp3, all))
    const earlier = abandoned.take(key, this.sentBefore)
    if (earlier === null) return null
    ctx.client = client
    ctx.db = server.keyspace.databases[client.db]!
    const remedy = remedyFor(ctx, requests, earlier.offset, earlier.isLast || client.parser.unparsed() > 0)
    if (remedy === 'run') return 'run'
    if (isExec) endTransaction(server, client)
    if (remedy === 'answer' && earlier.reply.length > 0) server.reply.raw(earlier.reply)
    else server.reply.error(NOT_AGAIN)
    return 'answered'
  }
}
