/**
 * Schedules the warm-up: once the server is ready, in slices of background work, and only while no requests
 * come. So it delays neither the start nor any request by more than a slice.
 */
import type { Timers } from '../../shared/ports/timers.ts'
import type { Background } from '../scheduler/background.ts'

/** How long to wait when requests come, ms. */
const WAIT_MS = 100
/** After this many waits the warm-up is cancelled: by then real requests have warmed up the code. */
const WAITS_MAX = 100

interface Sliced {
  /** Works for about `budgetUs`; true when there is more to do. */
  slice(budgetUs: number): boolean
}

/** `make` is called before the first slice, and `done` after the last. */
export function scheduleWarmUp(
  background: Background,
  timers: Timers,
  make: () => Sliced,
  done: () => void,
): void {
  let warmUp: Sliced | null = null
  let waits = 0
  const goOn = background.add({
    slice(budgetUs) {
      if (!background.isQuiet) {
        if (++waits < WAITS_MAX) timers.after(WAIT_MS, goOn)
        return false
      }
      warmUp ??= make()
      if (warmUp.slice(budgetUs)) return true
      done()
      return false
    },
  })
  goOn()
}
