/** One timer for many deadlines: begins a turn at the earliest one. */
import type { Timer } from '../../shared/ports/timers.ts'
import type { Turns } from './turns.ts'

/**
 * Asks for a turn in `ms`. If an earlier one is pending, only that one comes: the caller then has to ask
 * again.
 */
export function alarm(turns: Turns): (ms: number) => void {
  let timer: Timer | null = null
  let at = 0
  const ring = (): void => {
    timer = null
  }
  return ms => {
    const wanted = turns.nowMs() + ms
    if (timer !== null && at <= wanted) return
    timer?.cancel()
    at = wanted
    timer = turns.after(Math.ceil(ms), ring)
  }
}
