/**
 * `client-buffer-budget`: the memory for clients, beside maxmemory (docs/internals/buffers.md). This file
 * divides it. Requests wait for room in `Throttle` and `Intake`, and `SlowClients` closes who cannot wait.
 */
import { type Client, clientState, pauseReason, WAITING } from '../../../shared/client/client.ts'
import { FREE_INPUT, Intake } from '../../../shared/net/intake.ts'
import type { Server } from '../server.ts'
import { SMALL_BYTES } from './forecast.ts'

/** `auto` is this much, or this part of maxmemory. The bound of docs/memory.md has room for both. */
const AUTO_BYTES = 40 << 20
const AUTO_SHARE = 1 / 20
/** What may be borrowed without maxmemory. */
const BORROWED_BYTES = 1 << 30
/** More output under way makes nothing faster. It is below the usual soft limit of a subscriber. */
const FLOWING_BYTES = 5 << 20
/** Replies up to this size find room when larger ones do not. */
export const MEDIUM_BYTES: number = 64 * 1024
const WINDOW_MAX = 256 * 1024

export class Budget {
  readonly intake: Intake<Client>
  /** With the memory that is borrowed from the data, as of the last `tick`. */
  bytes = 0
  /** Those of the requests that `Throttle` keeps. */
  throttledBytes = 0
  /** A large request has found room. `SlowClients` resets it. */
  hasAdmitted = false
  private flowingMax = 0
  private hasProxy = false
  private readonly server: Server

  constructor(server: Server) {
    this.server = server
    this.intake = new Intake({
      pause: (client, paused) => client.pause(pauseReason.intake, paused),
      isDelayed: () => false,
      isBehind: () => this.isBehind(),
    })
    server.clients.onMuchQueued = () => this.tighten(true)
    server.store.onCommit(() => this.configure())
    this.configure()
  }

  /** Behind a proxy, a server holds what the kernel's buffers would. */
  proxyAttached(): void {
    if (this.hasProxy) return
    this.hasProxy = true
    this.configure()
  }

  private configure(): void {
    const { buffers, clients, settings, store } = this.server
    const isAppliance = this.hasProxy || store.text('deployment-id') !== ''
    const auto = isAppliance ? Math.max(AUTO_BYTES, Math.floor(AUTO_SHARE * settings.maxmemoryBytes)) : 0
    const given = store.number('client-buffer-budget')
    buffers.budget = given < 0 ? auto : given
    this.bytes = buffers.budget + (settings.maxmemoryBytes === 0 ? BORROWED_BYTES : 0)
    this.flowingMax = Math.min(FLOWING_BYTES, Math.ceil(buffers.budget / 8))
    clients.muchQueued = this.flowingMax / 2 || Number.POSITIVE_INFINITY
    if (buffers.budget === 0 && buffers.isTight) this.tighten(false)
  }

  /** Ten times a second. */
  tick(hasWaiters: boolean): void {
    const { buffers, keyspace, sessionTable, settings } = this.server
    const { maxmemoryBytes } = settings
    this.intake.tick(buffers.input > this.limit)
    if (buffers.budget === 0) return sessionTable.parts.limitTo(Number.POSITIVE_INFINITY)
    buffers.recount(keyspace.state.now)
    const unused = maxmemoryBytes === 0 ? BORROWED_BYTES : maxmemoryBytes - this.server.countedMemory()
    this.bytes = buffers.budget + Math.max(0, unused)
    const left = this.bytes - buffers.input - buffers.output - buffers.spooled
    sessionTable.parts.limitTo(Math.max(left, buffers.budget))
    this.tighten(hasWaiters || this.hasMuchOutput)
  }

  // Output --------------------------------------------------------------------------------------------------

  /** Beyond so many bytes of output, or of input, large ones wait. */
  get limit(): number {
    return this.bytes - this.server.buffers.budget / 2
  }

  /** What the output leaves of that. No single reader can use it up for the others. */
  get left(): number {
    const { output, slowest } = this.server.buffers
    return this.limit - output + slowest
  }

  get hasPlenty(): boolean {
    return this.server.buffers.output < this.limit / 2
  }

  /** The output that one client may have when its next request runs. Each takes a part of what is left. */
  get window(): number {
    return Math.max(SMALL_BYTES, Math.min(WINDOW_MAX, this.left / 64))
  }

  /** Whether a request may add so many bytes of output, in a turn that has `made` so many already. */
  hasRoom(bytes: number, made: number): boolean {
    if (!this.fits(bytes, made)) this.server.buffers.recount(this.server.keyspace.state.now)
    const fits = this.fits(bytes, made)
    this.hasAdmitted ||= fits && bytes > MEDIUM_BYTES
    return fits
  }

  private fits(bytes: number, made: number): boolean {
    const { buffers, clients } = this.server
    const flowing = Math.max(made, buffers.flowing + clients.queuedBytes)
    if (bytes > MEDIUM_BYTES) return flowing < this.flowingMax && this.left > 0
    return flowing < 2 * this.flowingMax && this.left + buffers.budget / 2 > 0
  }

  outputGrown(client: Client): void {
    this.server.buffers.weigh(client)
    if (this.hasMuchOutput) this.tighten(true)
  }

  private get hasMuchOutput(): boolean {
    const { buffers, clients } = this.server
    return buffers.own + buffers.shared > clients.muchQueued
  }

  private tighten(isTight: boolean): void {
    const { buffers } = this.server
    if (buffers.isTight === isTight) return
    buffers.isTight = isTight
    buffers.onTight()
  }

  // Input ---------------------------------------------------------------------------------------------------

  /** The bytes that wait in a client's parser or transaction have changed. A proxy has its own intake. */
  inputChanged(client: Client, hasShrunk: boolean): void {
    const { parser } = client
    if (this.server.buffers.budget === 0 || client.has(clientState.master)) return
    const expected = client.has(WAITING) ? 0 : parser.heldBytes() + parser.missingBytes() + parser.queued
    if (expected <= FREE_INPUT || (client.link !== null && !this.isBehind()))
      return this.intake.remove(client)
    if (hasShrunk) this.intake.served(client)
    this.intake.received(client, expected, false)
  }

  /** Requests pile up before they run, or in the log for the disk or a majority. No single replica counts. */
  private isBehind(): boolean {
    const { commit, file } = this.server.confirmation
    const { end } = this.server.replicationLog
    const confirmed = Math.min(file.progress?.written ?? end, commit.offset < 0 ? end : commit.offset)
    const isBehind = this.throttledBytes + end - confirmed > this.server.buffers.budget / 2
    // An ACK begins no turn by itself.
    if (isBehind) commit.watch()
    return isBehind
  }
}
