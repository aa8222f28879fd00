/**
 * Observes the core from outside for the metrics: how long our failovers spent in each state, how they ended
 * according to their events, and when a master got another primary, whichever sentinel led that failover.
 */
import type { Action } from '../core/events.ts'
import type { FailoverState, Master, SentinelState } from '../core/types.ts'

/** Implemented with prom-client in sentinel/control/. */
export interface FailoverObserver {
  /** A state has ended after this many seconds. */
  failoverPhase(phase: string, seconds: number): void
  failoverEnded(masterName: string, outcome: 'done' | 'aborted' | 'timeout'): void
  /** The master has another primary; the old one had not responded to PING for `silence` seconds. */
  switched(masterName: string, silence: number): void
  /** That switch was a handover that this sentinel has led: it was asked for while the primary was up. */
  handedOver(masterName: string): void
}

/** The observer without a control plane: does nothing. */
export const notObserved: FailoverObserver = {
  failoverPhase() {},
  failoverEnded() {},
  switched() {},
  handedOver() {},
}

/** A primary that thaws may answer once more, and be replaced all the same within this time. */
const RELAPSE_MS = 2000

/** A master as the last step left it; times are the core's, in ms. */
interface Seen {
  master: Master
  state: FailoverState
  since: number
  host: string
  port: number
  /** Since when the primary is silent, and when it last counted as down. */
  availableAt: number
  downAt?: number
  /** Whether our failover, if there is one, is a handover. */
  isPlanned?: boolean
}

export class FailoverWatch {
  private readonly observer: FailoverObserver
  private readonly seen: Map<string, Seen>

  constructor(observer: FailoverObserver) {
    this.observer = observer
    this.seen = new Map()
  }

  /** Must be called after each step; `now` is the core's time. */
  stepped(state: SentinelState, actions: readonly Action[], now: number): void {
    for (const action of actions) if (action.type === 'publish') this.told(action.name, action.payload)
    for (const master of state.masters.values()) this.look(master, now)
    if (this.seen.size <= state.masters.size) return
    for (const name of this.seen.keys()) if (!state.masters.has(name)) this.seen.delete(name)
  }

  private look(master: Master, now: number): void {
    const { name, failoverState, primary } = master
    const { host, port, lastAvailTime } = primary
    const seen = this.seen.get(name)
    // A master that was removed and added again is a new master.
    if (seen === undefined || seen.master !== master) {
      const fresh = { master, state: failoverState, since: now, host, port, availableAt: lastAvailTime }
      this.seen.set(name, fresh)
      return
    }
    if (seen.host !== host || seen.port !== port) {
      if (!primary.isRemote) this.observer.switched(name, (now - seen.availableAt) / 1000)
      if (seen.isPlanned) this.observer.handedOver(name)
      seen.host = host
      seen.port = port
      seen.downAt = -Infinity
    }
    if (now - (seen.downAt ?? -Infinity) > RELAPSE_MS) seen.availableAt = lastAvailTime
    if (primary.sdown) seen.downAt = now
    if (seen.state === failoverState) return
    if (seen.state !== 'none') this.observer.failoverPhase(seen.state, (now - seen.since) / 1000)
    seen.isPlanned =
      master.failoverForced && (seen.state === 'none' ? !primary.sdown : seen.isPlanned === true)
    seen.state = failoverState
    seen.since = now
  }

  private told(name: string, payload: string): void {
    const outcome =
      name === '+failover-end'
        ? 'done'
        : name === '+failover-end-for-timeout'
          ? 'timeout'
          : name.startsWith('-failover-abort-')
            ? 'aborted'
            : null
    // "master <name> <ip> <port>"
    if (outcome !== null) this.observer.failoverEnded(payload.split(' ')[1] ?? '', outcome)
  }
}
