/** Long work of a library function in stretches, between which the script can be suspended. */
import { look, unwindThen } from './machine.ts'
import type { Result } from './values.ts'

/** So many bytes, or parts of a format, are handled without a chance to stop. */
export const STRETCH = 4096

/** Calls `stretch` as long as it returns true; then `finish` makes the result. */
export function inStretches(stretch: () => boolean, finish: () => Result): Result {
  while (stretch()) if (look()) return unwindThen(() => inStretches(stretch, finish))
  return finish()
}

/** Calls `each` with the offsets from 0 to `length`, a stretch at a time; then `finish` makes the result. */
export function overRange(
  length: number,
  each: (from: number, to: number) => void,
  finish: () => Result,
): Result {
  let at = 0
  return inStretches(() => {
    each(at, Math.min(length, at + STRETCH))
    at += STRETCH
    return at < length
  }, finish)
}
