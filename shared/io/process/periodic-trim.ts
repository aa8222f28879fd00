/** V8's compiler works for minutes after a start and after a new load, and leaves freed memory behind. */
import type { Timers } from '../../ports/timers.ts'
import { returnFreedMemory } from '../libc.ts'

const PERIOD_MS = 30_000
const IDLE_SHARE = 0.9
const BUSY_PERIODS = 4

/** Less often under load, because that blocks the thread, and some of the pages are soon needed again. */
export function trimPeriodically(timers: Timers): void {
  let idleMs = timers.idleMs()
  let periods = 0
  timers.every(PERIOD_MS, () => {
    const isIdle = timers.idleMs() - idleMs >= IDLE_SHARE * PERIOD_MS
    if (isIdle || ++periods % BUSY_PERIODS === 0) returnFreedMemory()
    idleMs = timers.idleMs()
  })
}
