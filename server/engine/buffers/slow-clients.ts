/** The clients that use the budget up: closes those that cannot wait or do not move, and names them. */
import { printable } from '../../../shared/bytes/printable.ts'
import { type Client, clientState, WAITING } from '../../../shared/client/client.ts'
import { size } from '../../../shared/health/words.ts'
import type { Server } from '../server.ts'
import type { Budget } from './budget.ts'
import type { Backlog } from './client-buffers.ts'

const { master, monitor, noEvict, subscribed } = clientState

/** For so long others have had no room before a client is closed for them, ms. */
const STUCK_MS = 1000
/** And for so long none of its messages, of its replies, or of its request's bytes has moved. */
const LISTENER_MS = 1000
const READER_MS = 5000
const SENDER_MS = 30_000
const REMEMBERED_MS = 600_000
const NAMED = 3

export class SlowClients {
  private closed: { readonly text: string; readonly at: number }[] = []
  /** For so long requests have waited for room, and none has found any. */
  private starvedMs = 0
  private readonly server: Server
  private readonly budget: Budget

  constructor(server: Server, budget: Budget) {
    this.server = server
    this.budget = budget
  }

  /** Ten times a second, when the backlogs have been weighed. */
  tick(elapsedMs: number, hasQueue: boolean): void {
    const { budget } = this
    const { buffers } = this.server
    if (buffers.budget === 0) return
    for (const [client, backlog] of buffers.backlogs) {
      const mark = markOf(client, backlog)
      backlog.stalledMs = mark === backlog.mark ? backlog.stalledMs + elapsedMs : 0
      backlog.mark = mark
    }
    this.starvedMs = hasQueue && budget.left <= 0 && !budget.hasAdmitted ? this.starvedMs + elapsedMs : 0
    budget.hasAdmitted = false
    if (this.isOver || this.isStuck) this.closeLargest()
    for (const backlog of buffers.backlogs.values()) backlog.sizeBefore = sizeOf(backlog)
  }

  /** At the end of a turn. Messages for those who do not read can add tens of megabytes between two ticks. */
  watch(): void {
    const { buffers, keyspace } = this.server
    if (!buffers.isTight || !this.isOver || !buffers.recount(keyspace.state.now)) return
    if (this.isOver) this.closeLargest(subscribed | monitor)
  }

  /** @param states only clients in one of these; 0 for all */
  private closeLargest(states = 0): void {
    for (const [client, backlog] of this.largest())
      if ((states === 0 || client.has(states)) && this.mustGo(client, backlog)) this.close(client)
  }

  private get isOver(): boolean {
    const { input, output } = this.server.buffers
    return input + output > this.budget.bytes
  }

  private get isStuck(): boolean {
    return this.starvedMs >= STUCK_MS && this.server.buffers.output > this.budget.limit
  }

  private largest(): [Client, Backlog][] {
    return [...this.server.buffers.backlogs].sort((a, b) => sizeOf(b[1]) - sizeOf(a[1]))
  }

  private mustGo(client: Client, backlog: Backlog): boolean {
    const { isSlow, own, sizeBefore, stalledMs } = backlog
    const { isOver } = this
    if (client.has(master | noEvict) || !(isOver || this.isStuck)) return false
    const grows = isOver && sizeBefore > 0 && sizeOf(backlog) > sizeBefore
    if (own === 0) {
      if (client.has(WAITING)) return grows && client.has(clientState.blocked) && this.isLarge(backlog)
      return isOver && stalledMs >= SENDER_MS && client.pausedFor === 0
    }
    if (!isSlow || (client.transport.keeps && !client.transport.isBlocked)) return false
    if ((grows && this.isLarge(backlog)) || this.starvedMs >= READER_MS) return true
    return stalledMs >= (client.has(subscribed | monitor) ? LISTENER_MS : READER_MS) && this.isToBlame(client)
  }

  private isLarge({ input, own }: Backlog): boolean {
    return input + own > this.server.buffers.budget / 64
  }

  /** Output also waits for its turn on a trunk. That is the client's fault only if nothing else moves. */
  private isToBlame({ transport }: Client): boolean {
    return transport.isBlocked === true || this.isStuck
  }

  private close(client: Client): void {
    const { buffers, logger, stats } = this.server
    logger.warning(`Closing a client to stay within client-buffer-budget: ${describe(client)}`)
    stats.evictedClients++
    this.remember(client)
    this.server.close(client, true)
    buffers.weigh(client)
  }

  /** It is about to be closed for the size of its buffers. */
  remember(client: Client): void {
    const at = this.server.keyspace.state.steadyNow
    this.closed = [{ text: `${describe(client)} and was closed`, at }, ...this.closed].slice(0, NAMED)
  }

  /** Who leaves much unread, or was lately closed for that; '' if nobody. */
  report(): string {
    const { buffers, keyspace } = this.server
    const stalled = (buffers.isTight ? this.largest() : []).filter(
      ([{ transport }, { stalledMs }]) => stalledMs >= LISTENER_MS && transport.isBlocked,
    )
    return [
      ...stalled.slice(0, NAMED).map(([client]) => describe(client)),
      ...(stalled.length > NAMED ? [`${stalled.length - NAMED} more do not read`] : []),
      ...this.closed
        .filter(({ at }) => keyspace.state.steadyNow - at < REMEMBERED_MS)
        .map(({ text }) => text),
    ].join('; ')
  }
}

function sizeOf({ input, own, shared }: Backlog): number {
  return input + own + shared
}

function markOf({ bytesIn, bytesOut, transport }: Client, { own }: Backlog): number {
  return own === 0 ? bytesIn : bytesOut - transport.pending() + (transport.progress?.() ?? 0) / 2
}

function describe(client: Client): string {
  const { addr, lastCommand, name, parser } = client
  const about = [printable(name.slice(0, 40)), lastCommand?.name].filter(Boolean).join(' in ')
  return `${addr} (${about}) has piled up ${size(client.outputBytes() + parser.heldBytes() + parser.queued)}`
}
