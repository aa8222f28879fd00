/** The real clock and the real random source. */
import { randomFillSync } from 'node:crypto'
import { openSync, readSync } from 'node:fs'
import type { Clock } from '../ports/clock.ts'
import type { Random } from '../ports/random.ts'

/** The global is a getter. */
const { performance } = globalThis

/** How far the wall clock is ahead of the monotonic one, in microseconds, as measured by `wallUs`. */
let ahead = Number.NEGATIVE_INFINITY

/**
 * Node has wall-clock time only in milliseconds; the monotonic clock has microseconds, but does not follow
 * when the wall clock is set. So the monotonic clock provides the microseconds within a millisecond of the
 * wall clock, and is adjusted whenever the two disagree about the millisecond.
 */
function wallUs(): number {
  const monotonic = performance.now() * 1000
  const from = Date.now() * 1000
  const us = Math.floor(monotonic + ahead)
  if (us >= from && us < from + 1000) return us
  const nearest = us < from ? from : from + 999
  ahead = nearest - monotonic
  return nearest
}

export const systemClock: Clock = {
  wallMs: () => Date.now(),
  wallUs,
  monotonicUs: () => performance.now() * 1000,
  cpuUs() {
    const { user, system } = process.threadCpuUsage()
    return user + system
  },
}

const POOL = Buffer.alloc(4096)
let at = POOL.length
/** Kept open as long as the process runs, because there may be no free descriptor later. */
const source = openSource()

/**
 * The kernel's random bytes. node:crypto has them too, but takes 10 ms and 3 MB to load. Null when the
 * process has no access to the device.
 */
function openSource(): number | null {
  try {
    return openSync('/dev/urandom', 'r')
  } catch {
    return null
  }
}

/** The offset of `count` fresh bytes in the pool. */
function take(count: number): number {
  if (at + count > POOL.length) {
    if (source === null || readSync(source, POOL) < POOL.length) randomFillSync(POOL)
    at = 0
  }
  at += count
  return at - count
}

const uint32 = (): number => POOL.readUInt32LE(take(4))

export const systemRandom: Random = {
  // For 2 ** 32 and a bound far below it the bias is negligible; for others 53 bits are used.
  below: bound =>
    bound <= 65536 || bound === 2 ** 32
      ? Math.floor((uint32() / 2 ** 32) * bound)
      : Math.floor(((uint32() * 2 ** 21 + (uint32() >>> 11)) / 2 ** 53) * bound),
  hex: count => {
    const from = take(Math.ceil(count / 2))
    return POOL.toString('hex', from, at).slice(0, count)
  },
}
