/** INFO with the bounds on its server's clock. */
import { clockOffset, withClock } from '../../../shared/health/clocks.ts'
import type { Fields } from './fields.ts'

/** @param now the observer's monotonic clock, ms */
export async function timedInfo(ask: () => Promise<Fields>, now: () => number): Promise<Fields> {
  const askedAt = now()
  const info = await ask()
  return withClock(info, clockOffset(info.server_time_usec, askedAt, now()))
}
