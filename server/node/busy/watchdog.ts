/**
 * What a second thread does while the serving thread works on a long command: it tells those who watch this
 * server, ten times a second, so that they do not take its silence for a failure (docs/internals/busy.md).
 * A process that is frozen, cut off or dead tells nobody, and neither does one that waits for its disk.
 */
import type { Network } from '../../../shared/ports/network.ts'
import type { Timers } from '../../../shared/ports/timers.ts'
import { type ClientLimits, RespClient } from '../../../shared/resp/client.ts'
import { isError } from '../../../shared/resp/reply.ts'
import type { Words } from '../../../shared/resp/request.ts'
import type { RunningRequest } from '../../engine/proxied/running-request.ts'
import { type Address, nameOf } from '../../peers/address.ts'

/** The period of the serving thread's pulse, and of the signal. */
export const PULSE_MS = 100
/** So long after its last pulse, the serving thread is not answering. */
export const LATE_MS: number = 2 * PULSE_MS
/** A longer time between two looks means that the whole process was frozen. */
const LOOK_MAX_MS = 5 * PULSE_MS
/** A proxy's request that has run so long, or half of `busy-limit`, is named, for as long again. */
const STUCK_MS = 1000
/**
 * On a host that is short of CPU one stall follows another, and a TLS handshake for each would cause more. So
 * a connection is kept for so many looks without a stall after its last answer: five to ten seconds.
 */
const KEPT_LOOKS = 50
const LIMITS: ClientLimits = { replyBytes: 16 * 1024, requests: 1 }

/** Processes that get the same signal. */
export interface Watchers {
  readonly addresses: readonly Address[]
  /** AUTH requests, tried in turn. */
  readonly logins: readonly Words[]
  /** The request, whose last word goes on with who is busy: these `names`, or a request. */
  readonly signal: Words
  readonly names: string
  /** They are told from so long after the last pulse. */
  readonly afterMs: number
}

export interface Orders {
  readonly watchers: readonly Watchers[]
  /** `busy-limit` and `bind-source-addr`. */
  readonly limitMs: number
  readonly source: string
}

/** The second thread, as the serving thread sees it. */
export interface WatchdogPort {
  readonly running: RunningRequest
  /** The first call starts the thread. */
  instruct(orders: Orders): void
  pulse(): void
  /** For how long it has seen the serving thread busy, in all. */
  busyMs(): number
}

/** The serving thread, as the second thread sees it. */
export interface ServingThread {
  readonly running: Pick<RunningRequest, 'name' | 'isFatal'>
  sincePulseMs(): number
  /** Whether it has had a processor since the last call, or waits for one. */
  isWorking(): boolean
  /** Adds to `WatchdogPort.busyMs`. */
  wasBusy(ms: number): void
  /** Has it log a warning. */
  warn(text: string): void
}

/** A connection to one watcher. */
interface Call {
  readonly client: RespClient
  hasRefused: boolean
  idleLooks: number
}

export class Watchdog {
  orders: Orders
  private readonly serving: ServingThread
  private readonly network: Pick<Network, 'dial'>
  private readonly timers: Timers
  private readonly calls = new Map<string, Call>()
  /** The watchers whose refusal is in the log. */
  private readonly reported = new Set<string>()
  /** The age of the pulse at the last look; 0 if it was not late. */
  private lateMs = 0
  /** The request that was running then, and for how long it has been seen at work. */
  private request: string | null = null
  private requestMs = 0

  constructor(orders: Orders, serving: ServingThread, network: Pick<Network, 'dial'>, timers: Timers) {
    this.orders = orders
    this.serving = serving
    this.network = network
    this.timers = timers
    this.look()
  }

  private readonly look = (): void => {
    const { limitMs, watchers } = this.orders
    const silentMs = this.serving.sincePulseMs()
    const isLate = silentMs >= LATE_MS
    const addedMs = silentMs > this.lateMs ? silentMs - this.lateMs : silentMs
    this.lateMs = isLate ? silentMs : 0
    this.timers.after(isLate ? PULSE_MS : LATE_MS - silentMs, this.look)
    const isWorking = isLate && this.serving.isWorking()
    const stuck = this.stuckRequest(isWorking)
    if (stuck === null && (!isLate || silentMs > limitMs)) return this.dropIdle()
    const isBusy = isWorking && silentMs <= limitMs
    if (isBusy) this.serving.wasBusy(Math.min(addedMs, LOOK_MAX_MS))
    for (const group of watchers) {
      const names = [...(isBusy ? [group.names] : []), ...(stuck === null ? [] : [stuck])]
      if (silentMs >= group.afterMs && names.length > 0)
        for (const address of group.addresses) this.tell(address, group, names)
    }
  }

  /** Looks are counted, because the time of a freeze or of a wait for the disk is no request's fault. */
  private stuckRequest(isWorking: boolean): string | null {
    const { isFatal, name } = this.serving.running
    if (name !== this.request) this.requestMs = 0
    else if (isWorking) this.requestMs += PULSE_MS
    this.request = name
    const overMs = this.requestMs - Math.min(STUCK_MS, Math.max(LATE_MS, this.orders.limitMs / 2))
    return isFatal || (isWorking && overMs >= 0 && overMs < STUCK_MS) ? name : null
  }

  private dropIdle(): void {
    for (const [name, call] of this.calls) {
      if (!call.hasRefused && ++call.idleLooks < KEPT_LOOKS) continue
      call.client.destroy()
      this.calls.delete(name)
    }
  }

  /** One signal at a time: a watcher that is busy itself must not find a heap of old ones. */
  private tell(address: Address, { logins, signal }: Watchers, names: readonly string[]): void {
    const name = nameOf(address)
    const isNew = !this.calls.has(name)
    const call = this.calls.getOrInsertComputed(name, () => this.open(address))
    if (call.hasRefused || call.client.pending > 0) return
    const send = ([login, ...others]: readonly Words[], [who, ...rest]: readonly string[] = names): void =>
      call.client.ask(login ?? signal.with(-1, `${signal.at(-1)}${who}`), reply => {
        call.idleLooks = 0
        if (login !== undefined) send(isError(reply) ? others : [])
        else if (isError(reply)) this.refused(name, call, reply.error)
        else if (rest.length > 0) send([], rest)
      })
    send(isNew ? logins : [])
  }

  private open(address: Address): Call {
    const { source } = this.orders
    const client = new RespClient(
      { connect: (host, port, on) => this.network.dial({ host, port, source, tls: 'tls-replication' }, on) },
      address.host,
      address.port,
      LIMITS,
      { closed: () => this.calls.delete(nameOf(address)) },
    )
    return { client, hasRefused: false, idleLooks: 0 }
  }

  private refused(name: string, call: Call, error: string): void {
    call.hasRefused = true
    if (this.reported.has(name)) return
    this.reported.add(name)
    const reason = JSON.stringify(error.slice(0, 200))
    this.serving.warn(`${name} has refused the signal that this server is busy: ${reason}.`)
  }
}
