// Time in the lab: one monotonic clock that all processes of the machine share, and waiting for conditions.
import { setTimeout as sleep } from 'node:timers/promises'

/** CLOCK_MONOTONIC in milliseconds; Python's `time.monotonic()` reads the same clock. */
export function now(): number {
  return Number(process.hrtime.bigint()) / 1e6
}

/** @param missing says what is not yet as it should be, or returns undefined */
export async function until(
  missing: () => string | undefined | Promise<string | undefined>,
  patienceMs = 60_000,
): Promise<void> {
  const deadline = now() + patienceMs
  for (let what = await missing(); what !== undefined; what = await missing()) {
    if (now() > deadline) throw new Error(`after ${patienceMs / 1000} s, ${what}`)
    await sleep(50)
  }
}
