/**
 * Whether the clocks of two servers differ. Expiry times are points in time, so a new primary whose clock is
 * ahead deletes keys early. INFO has the server's time, which was read between the question and the answer.
 * Only a difference that those spans cannot explain counts, so a delay never looks like one.
 * The observer's own wall clock plays no part.
 */
import type { Fields } from './fields.ts'
import { roughly } from './words.ts'

export const TOLERATED_MS = 2000

/** Bounds on how far a server's wall clock is ahead of the observer's monotonic one, ms; NaN if unknown. */
export type ClockOffset = readonly [least: number, most: number]

export const UNKNOWN_OFFSET: ClockOffset = [Number.NaN, Number.NaN]

export function clockOffset(usec: string | undefined, askedAt: number, answeredAt: number): ClockOffset {
  const ms = Number(usec) / 1000
  return [ms - answeredAt, ms - askedAt]
}

/** The seconds by which `a` is ahead of `b`; 0 if that is within the tolerance, or unknown. */
export function skewOf(a: ClockOffset, b: ClockOffset): number {
  const [least, most] = [a[0] - b[1], a[1] - b[0]]
  return least > TOLERATED_MS || most < -TOLERATED_MS ? Math.round((least + most) / 2000) : 0
}

/** An observer adds the offset to the fields of an INFO. It does so in place, since they are hundreds. */
export function withClock<T extends Fields>(info: T, offset: ClockOffset): T {
  return Object.assign(info, { observed_clock: offset.join(' ') })
}

function offsetIn(info: Fields | null): ClockOffset {
  const [least, most] = info?.observed_clock?.split(' ') ?? []
  return [Number(least), Number(most)]
}

export function skewBetween(replica: Fields | null, primary: Fields | null): number {
  return skewOf(offsetIn(replica), offsetIn(primary))
}

export function describeSkew(replica: string, primary: string, seconds: number): string {
  const [way, effect] = seconds > 0 ? ['ahead of', 'early'] : ['behind', 'late']
  return (
    `The clock of ${replica} is ${roughly(Math.abs(seconds))} ${way} that of the primary ${primary}, ` +
    `so keys expire that much too ${effect} there.`
  )
}
