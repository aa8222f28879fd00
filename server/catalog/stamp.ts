/**
 * The stamp of a change: wall-clock ms, a link (see `follows`) and a random number, in hexadecimal. Stamps
 * are compared as texts, and the greater wins.
 */
import { assert } from '../../shared/bytes/assert.ts'
import { matching, type Schema } from '../../shared/replication/schema.ts'

/** Of each half of a stamp. */
export const DIGITS = 12
const LINK_DIGITS = 4
const LAST_MS = 16 ** DIGITS - 1

/** A deletion is remembered for so long. A shard that was away for longer brings back what was deleted. */
export const DROP_MS: number = 30 * 86_400_000

/** What another server may send. It leaves room for later stamps. */
export const stamp: Schema<string> = matching(/^[0-7][0-9a-f]{23}$/)

/**
 * Later than what it replaces, whatever the clock says.
 * @param replaced a stamp, or ''
 */
export function stampOf(wallMs: number, random: { hex(digits: number): string }, replaced: string): string {
  const ms = Math.min(Math.max(Math.floor(wallMs), timeOf(replaced) + 1), LAST_MS)
  const made =
    ms.toString(16).padStart(DIGITS, '0') + linkTo(replaced) + random.hex(DIGITS).slice(LINK_DIGITS)
  assert(made > replaced || ms === LAST_MS, 'a change wins against what it replaces')
  return made
}

function linkTo(stamp: string): string {
  return stamp.slice(-LINK_DIGITS).padStart(LINK_DIGITS, '0')
}

/** Whether no other change lies between the two: a stamp repeats the end of the one that it replaces. */
export function follows(stamp: string, earlier: string): boolean {
  return stamp.startsWith(linkTo(earlier), DIGITS)
}

/** 0 for the empty stamp, which is lower than any other. */
export function timeOf(stamp: string): number {
  return Number.parseInt(stamp.slice(0, DIGITS) || '0', 16)
}
