/** V8's compiler works for minutes after a start and after a new load, and leaves freed memory behind. */
import type { Timers } from '../../ports/timers.ts'
import { returnFreedMemory } from '../libc.ts'

const PERIOD_MS = 30_000
const IDLE_SHARE = 0.9

/** Only at rest, because that blocks the thread, and a load would soon need the pages again. */
export function trimWhenIdle(timers: Timers): void {
  let idleMs = timers.idleMs()
  timers.every(PERIOD_MS, () => {
    if (timers.idleMs() - idleMs >= IDLE_SHARE * PERIOD_MS) returnFreedMemory()
    idleMs = timers.idleMs()
  })
}
