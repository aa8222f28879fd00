/**
 * While buffers are tight, a request runs only when there is room for its output. It waits until its client
 * has read the earlier replies, and if it is large, in a queue for the room that all share.
 *
 * The connection is not read meanwhile, so its end cannot overtake the request. But a client that reads
 * nothing may want to write its whole pipeline first: that one is read on, and runs on while there is
 * plenty of room.
 */
import { type Client, clientState, MUTED, pauseReason } from '../../../shared/client/client.ts'
import { isPeer } from '../../../shared/client/peers.ts'
import { type CommandEntry, flagBit, READS } from '../../../shared/command/entry.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { Server } from '../server.ts'
import type { KeyWaits } from '../waiting/key-waits.ts'
import type { Waiting } from '../waiting/waiting.ts'
import { type Budget, MEDIUM_BYTES } from './budget.ts'
import { Forecast, SMALL_BYTES } from './forecast.ts'

const { closeAfterReply, closed, master, postponed, replica, replying } = clientState
/** Other commands never wait for other clients, so that an operator can look and act. */
const DATA = READS | flagBit.write | flagBit.may_replicate | flagBit.no_mandatory_keys
/** A client with more input than this, and than output, runs on: to wait would take more memory. */
const LONG_PIPELINE_BYTES = 1 << 20
/** One reader that has stopped can keep buffers tight for days. */
const FORECAST_TICKS = 50

interface Request {
  readonly args: Args
  readonly bytes: number
  readonly queue: Set<Client>
}

export class Throttle {
  readonly requests: Map<Client, Request> = new Map()
  /** Those that wait for room, by the size of their output. */
  private readonly medium = new Set<Client>()
  private readonly large = new Set<Client>()
  /** Those that wait for their own output; the ones whose transport is not watched yet; those it has left. */
  private readonly reading = new Set<Client>()
  private readonly unwatched: Client[] = []
  private readonly drained: Client[] = []
  private readonly watched = new WeakSet<Client>()
  /** Those that were read on, until they have read their output. */
  private readonly writingFirst = new WeakSet<Client>()
  private retried: Request | null = null
  private ticks = 0
  private isFinishing = false
  /** The bytes of output in this turn; and `outputCount` before the running request. */
  private made = 0
  private countBefore = 0
  private readonly forecast: Forecast
  private readonly server: Server
  private readonly budget: Budget
  private readonly waiting: Waiting
  private readonly keyWaits: KeyWaits
  private readonly retry: (client: Client, args: Args) => void

  /** @param retry runs a request, which may have to wait again, and then the requests after it */
  constructor(
    server: Server,
    budget: Budget,
    { keyWaits, waiting }: { keyWaits: KeyWaits; waiting: Waiting },
    retry: Throttle['retry'],
  ) {
    this.server = server
    this.budget = budget
    this.waiting = waiting
    this.keyWaits = keyWaits
    this.retry = retry
    this.forecast = new Forecast(server.keyspace)
  }

  /** Whether any request waits for other clients. */
  get hasQueue(): boolean {
    return this.medium.size + this.large.size > 0
  }

  /**
   * Whether the request has to wait; then it is kept. Otherwise `ran` must follow it.
   * @param wasBlocked it keeps its wait then. A pop has to keep its turn too, and shows its data only once.
   */
  takes(client: Client, entry: CommandEntry, args: Args, wasBlocked: boolean): boolean {
    const bytes = this.forecast.of(client, entry, args)
    const queue = bytes === 0 || this.isFinishing ? null : this.queueFor(client, entry, args, bytes)
    this.countBefore = this.outputCount
    if (queue === null) return false
    if (wasBlocked) return (entry.flags & flagBit.readonly) !== 0 && this.keyWaits.defer()
    const kept = args === this.retried?.args ? args : args.clone()
    this.requests.set(client, { args: kept, bytes, queue })
    this.budget.throttledBytes += kept.buf.length
    this.server.stats.throttledRequests++
    queue.add(client)
    if (queue === this.reading) this.unwatched.push(client)
    client.set(postponed)
    client.pause(pauseReason.throttle, !this.writingFirst.has(client))
    return true
  }

  private queueFor(client: Client, entry: CommandEntry, args: Args, bytes: number): Set<Client> | null {
    const { budget, retried, server } = this
    if (client.has(master | replica) || server.busy !== null || isPeer(client)) return null
    const output = client.outputBytes() + server.reply.unfinishedBytes
    if (output > budget.window && !client.has(MUTED)) {
      if (!this.mayRunAhead(client, output)) return this.reading
    } else if (bytes <= SMALL_BYTES || ((entry.flags & DATA) === 0 && entry.name !== 'exec')) return null
    if (args === retried?.args && retried.queue !== this.reading) return null
    const queue = bytes > MEDIUM_BYTES ? this.large : this.medium
    const isFirst = queue.size === 0 || queue === retried?.queue
    return isFirst && budget.hasRoom(bytes, this.made) ? null : queue
  }

  private mayRunAhead(client: Client, output: number): boolean {
    if (!this.writingFirst.has(client)) return false
    const input = client.parser.unparsed()
    return this.budget.hasPlenty || (input > LONG_PIPELINE_BYTES && input > output && this.budget.left > 0)
  }

  /** Modulo 2^32. */
  private get outputCount(): number {
    const { clients, reply } = this.server
    return reply.made + reply.pos + clients.queuedBytes
  }

  ran(client: Client, entry: CommandEntry, args: Args): void {
    const bytes = Math.max(0, (this.outputCount - this.countBefore) | 0)
    this.made += bytes
    this.forecast.learn(entry, args, client.has(replying) ? 2 * MEDIUM_BYTES : bytes)
  }

  /** At the end of a turn, before its replies leave. Large ones go first: they leave room for others. */
  work(): void {
    if (this.requests.size === 0 || this.server.busy !== null) return
    this.serve(this.large)
    this.serve(this.medium)
    for (const client of this.drained.splice(0)) if (this.reading.has(client)) this.resume(client)
  }

  private serve(queue: Set<Client>): void {
    for (const client of queue) {
      const { bytes } = this.requests.get(client)!
      if (this.server.buffers.isTight && !this.budget.hasRoom(bytes, this.made)) return
      this.resume(client)
    }
  }

  private resume(client: Client): void {
    const request = this.requests.get(client)!
    this.remove(client)
    if (!client.has(closed | closeAfterReply)) {
      client.clear(postponed)
      this.retried = request
      this.retry(client, request.args)
      this.retried = null
    }
    if (!this.requests.has(client)) client.pause(pauseReason.throttle, false)
  }

  /** After the replies of a turn have left. Nothing reports that there is room again, so it looks often. */
  watch(): void {
    this.made = 0
    if (this.requests.size === 0) return
    for (const client of this.unwatched.splice(0)) {
      if (this.watched.has(client)) continue
      this.watched.add(client)
      client.transport.drained(() => {
        this.watched.delete(client)
        if (client.parser.heldBytes() <= LONG_PIPELINE_BYTES) this.writingFirst.delete(client)
        if (this.drained.push(client) === 1) this.waiting.wakeIn(0)
      })
    }
    if (this.hasQueue || this.drained.length > 0) this.waiting.wakeIn(1)
  }

  /** Ten times a second. */
  tick(): void {
    const { backlogs, isTight } = this.server.buffers
    if (!isTight || (++this.ticks % FORECAST_TICKS === 0 && !this.hasQueue)) this.forecast.forget()
    for (const client of this.requests.keys()) {
      if (client.has(closed | closeAfterReply)) this.resume(client)
      else if (!isTight) this.drained.push(client)
      else if (this.reading.has(client) && backlogs.get(client)?.stalledMs && client.transport.isBlocked) {
        this.writingFirst.add(client)
        if (this.budget.hasPlenty) this.drained.push(client)
        client.pause(pauseReason.throttle, false)
      }
    }
  }

  /** More bytes wait behind a request. False if that is not one of ours. */
  inputGrown(client: Client): boolean {
    if (!this.requests.has(client)) return false
    const input = client.parser.heldBytes()
    if (input > LONG_PIPELINE_BYTES && input > 4 * client.outputBytes()) this.drained.push(client)
    return true
  }

  /** In a turn: the peer has closed the connection. What it has sent runs, as if nothing had waited. */
  finish(client: Client): void {
    if (this.server.busy !== null || this.server.clients.current !== null) return
    // A circuit that is closed drops its replies, but they are still recorded.
    if (client.link === null) client.set(clientState.replyOff)
    this.isFinishing = true
    this.resume(client)
    this.isFinishing = false
  }

  remove(client: Client): void {
    const request = this.requests.get(client)
    if (request === undefined) return
    this.requests.delete(client)
    request.queue.delete(client)
    this.budget.throttledBytes -= request.args.buf.length
  }
}
