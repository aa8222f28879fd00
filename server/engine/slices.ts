/**
 * Decides how long background work (saves, full syncs, freeing, expiry, large replies) may run before the
 * event loop takes requests again, and which share of the thread it gets. Numbers in, numbers out: the timers
 * are in `server/scheduler/background.ts`.
 *
 * While requests come, background work has a share of the time, which falls from `SHARE_MAX` to `SHARE_MIN`
 * as requests take more of the thread; `SHARE_MIN` guarantees that every save and every full sync ends. While
 * no requests come it may use all the time.
 */

/**
 * The usual slice, microseconds. A request may have to wait for the current slice and for the requests of
 * other sockets, and a busy machine's scheduler adds its own delay: half a millisecond keeps the sum below
 * five. A turn without requests costs some 20 us.
 */
export const SLICE_US = 500
/**
 * The longest slice, used when requests take more than nine tenths of the thread: background work then keeps
 * its least share as long as no turn takes longer than that.
 */
const SLICE_MAX_US = 2500
/** Highest share of the thread's time while requests come. */
const SHARE_MAX = 0.5
const SHARE_MIN = 0.2
/** Highest share for work that must end soon, whatever else waits. */
const SHARE_URGENT = 0.7

/** What the thread did since the last slice ended, in microseconds. */
interface Outside {
  /** All the time since then. */
  readonly elapsedUs: number
  /** The part of it spent waiting for events. */
  readonly idleUs: number
}

/** The new load, 0 to 1, after such an interval; an average over roughly the last thirty milliseconds. */
export function nextLoad(load: number, { elapsedUs, idleUs }: Outside): number {
  if (elapsedUs <= 0) return load
  const busy = Math.min(1, Math.max(0, 1 - idleUs / elapsedUs))
  return load + (busy - load) * Math.min(1, elapsedUs / 30_000)
}

/** The least share of time for background work; `urgency` is 0 to 1. */
function leastShare(urgency: number): number {
  return SHARE_MIN + (SHARE_URGENT - SHARE_MIN) * urgency
}

/** The share of time for background work while requests take `load` of it. */
export function backgroundShare(load: number, urgency: number): number {
  return Math.max(leastShare(urgency), SHARE_MAX * (1 - load))
}

/** The length of the next slice after such an interval, microseconds. */
export function sliceUs(load: number, urgency: number, { elapsedUs, idleUs }: Outside): number {
  const busyUs = Math.max(0, elapsedUs - idleUs)
  const owedUs = Math.min(SLICE_MAX_US, busyUs * perOutside(leastShare(urgency)))
  return Math.min(Math.max(SLICE_US, owedUs), elapsedUs * perOutside(backgroundShare(load, urgency)))
}

/** Converts a share of all time into a ratio to the time outside slices. */
function perOutside(share: number): number {
  return share / (1 - share)
}
