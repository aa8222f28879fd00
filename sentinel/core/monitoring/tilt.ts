/*
 * Precaution against our own delays. The ticks show how late this process itself is. A short stall is not
 * counted against any peer (all their times are moved by its duration). A long one means TILT: for a while
 * the sentinel only observes, replies down=0, and starts nothing, though it still votes.
 *
 * Redis compares wall-clock times, so a change of the clock also causes TILT; with a monotonic clock only
 * real stalls do. And where every primary has a sync set, a wrong decision cannot cost a write, so TILT ends
 * as soon as what we know is current again.
 */
import type { Step } from '../context.ts'
import { TICK_PERIOD_MS } from '../events.ts'
import { allInstances } from '../state.ts'
import { generationOf } from '../sync-set.ts'

/** A tick that is later than this is a stall, not jitter. */
const STALL_MS = 100
/** More than one hello period, so that every peer has sent a hello. */
const HELLO_SLACK_MS = 500

/** Must be called first in every tick. */
export function checkTime(step: Step, skippedMs: number): void {
  const { state, now } = step
  const delta = now - state.lastTick
  state.lastTick = now
  const late = delta - TICK_PERIOD_MS - skippedMs
  if (late > STALL_MS) forgiveStall(step, late)
  if (delta < 0 || delta > state.periods.tiltTrigger) {
    if (!state.tilt) state.tiltTotal++
    state.tilt = true
    state.tiltSince = now
    step.event('warning', '+tilt', null, null, '#tilt mode entered')
  } else if (state.tilt && hasRecovered(step)) {
    state.tilt = false
    step.event('warning', '-tilt', null, null, '#tilt mode exited')
  }
}

function hasRecovered({ now, state }: Step): boolean {
  const { publish, tiltPeriod } = state.periods
  const isSafe = state.masters.size > 0 && state.masters.values().every(master => generationOf(master) > 0)
  return now - state.tiltSince >= (isSafe ? Math.min(tiltPeriod, publish + HELLO_SLACK_MS) : tiltPeriod)
}

/** Nobody was asked anything between the reading of the configuration and the start. */
export function startTime(step: Step): void {
  forgive(step, step.now - step.state.lastTick)
  step.state.lastTick = step.now
}

function forgiveStall(step: Step, late: number): void {
  step.state.cautiousUntil = step.now + step.state.periods.publish + HELLO_SLACK_MS
  forgive(step, late)
}

function forgive(step: Step, late: number): void {
  for (const master of step.state.masters.values()) {
    for (const inst of allInstances(master)) {
      if (inst.actPingTime !== 0) inst.actPingTime = Math.min(step.now, inst.actPingTime + late)
      inst.lastAvailTime = Math.min(step.now, inst.lastAvailTime + late)
      if (inst.refusedSince !== 0) inst.refusedSince = Math.min(step.now, inst.refusedSince + late)
    }
  }
}
