/** V8's compiler works for minutes after a start and after a new load, and leaves freed memory behind. */
import { freed } from '../../bytes/spare-buffers.ts'
import type { Timers } from '../../ports/timers.ts'
import { returnFreedMemory } from '../libc.ts'

const PERIOD_MS = 30_000
const IDLE_SHARE = 0.9
const BUSY_PERIODS = 4
/** When a burst of clients has freed this much, it is returned within two seconds. */
const BURST_BYTES = 32 << 20

/** Less often under load, because that blocks the thread, and some of the pages are soon needed again. */
export function trimPeriodically(timers: Timers): void {
  let idleMs = timers.idleMs()
  let periods = 0
  let returnedBytes = 0
  timers.every(2000, () => {
    if (freed.bytes - returnedBytes < BURST_BYTES) return
    returnedBytes = freed.bytes
    returnFreedMemory()
  })
  timers.every(PERIOD_MS, () => {
    const isIdle = timers.idleMs() - idleMs >= IDLE_SHARE * PERIOD_MS
    if (isIdle || ++periods % BUSY_PERIODS === 0) returnFreedMemory()
    idleMs = timers.idleMs()
  })
}
