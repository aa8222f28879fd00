/*
 * How often the core needs a tick. While every peer answers and nothing happens, ticks only send PING, INFO
 * and hellos, for which ten a second are enough. The first sign of anything else brings back the short
 * period: a lost connection at once, and silence a tick or two after the PING, long before down-after.
 */
import { type Action, type Event, TICK_PERIOD_MS } from './events.ts'
import { pingPeriod } from './monitoring/detection.ts'
import { lacksLease } from './sync-set.ts'
import type { Instance, SentinelState } from './types.ts'

const RESTING_PERIOD_MS = 100
/** The short waits that an event begins are over by then. */
const ALERT_MS = 2000

export class Pace {
  /** From one tick to the next. */
  periodMs: number = TICK_PERIOD_MS
  private periodAtTickMs: number = TICK_PERIOD_MS
  private alertUntil = 0

  tick(): Event {
    return { type: 'tick', skippedMs: this.periodAtTickMs - TICK_PERIOD_MS }
  }

  /** To be called after each step. Returns whether the period has changed. */
  stepped(state: SentinelState, event: Event, actions: readonly Action[], now: number): boolean {
    const before = this.periodMs
    const isTick = event.type === 'tick'
    if (!isRoutine(event, actions) || (isTick && !isCalm(state, now))) {
      this.alertUntil = now + ALERT_MS
      this.periodMs = TICK_PERIOD_MS
    } else if (isTick && now >= this.alertUntil) this.periodMs = RESTING_PERIOD_MS
    if (isTick) this.periodAtTickMs = this.periodMs
    return this.periodMs !== before
  }
}

function isRoutine({ type }: Event, actions: readonly Action[]): boolean {
  if (type === 'reply' || type === 'hello') return actions.length === 0
  if (type === 'command') return actions.every(action => action.type === 'answer')
  return type === 'tick' && actions.every(action => action.type === 'send')
}

function isCalm(state: SentinelState, now: number): boolean {
  const { info, publish, tiltTrigger } = state.periods
  if (Math.min(info, publish, tiltTrigger / 4) < RESTING_PERIOD_MS) return false
  for (const master of state.masters.values()) {
    const { primary, failoverState } = master
    if (pingPeriod({ state }, master) < RESTING_PERIOD_MS) return false
    if (failoverState !== 'none' || lacksLease(primary) || !isWell(primary, now)) return false
    for (const replica of master.replicas.values()) if (!isWell(replica, now)) return false
    for (const peer of master.sentinels.values()) if (!isWell(peer, now)) return false
  }
  return true
}

function isWell({ command, sdown, actPingTime, changedAt }: Instance, now: number): boolean {
  const isOverdue = actPingTime !== 0 && now - actPingTime >= RESTING_PERIOD_MS
  return command.connected && !sdown && !isOverdue && changedAt === 0
}
