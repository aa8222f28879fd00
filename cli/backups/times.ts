/** Moments as people type and read them. */
import { secondsIn } from '../../server/config/directives/backup.ts'
import { trim, upperCase } from '../../shared/bytes/ascii.ts'
import { Mistake } from '../mistake.ts'

export const LATEST: number = Number.POSITIVE_INFINITY

const FORMS = '2026-03-01T14:30:00Z, 14:30, "10m ago", Unix seconds or latest'
const CLOCK = /^(?:(\d{4}-\d\d-\d\d)[T ])?(\d\d:\d\d(?::\d\d(?:\.\d{1,9})?)?) ?(Z|UTC|[+-]\d\d:?\d\d)?$/

/** In a form that `readTime` takes. */
export function timeText(ms: number): string {
  return new Date(ms).toISOString()
}

/** A time without a zone is local, and one without a date is today's. */
export function readTime(typed: string, nowMs = Date.now()): number {
  const text = trim(typed)
  if (text === 'latest') return LATEST
  const ms = parse(text, nowMs)
  if (!(ms >= 0)) {
    throw new Mistake(`${text.slice(0, 60)} is not a time; give one as ${FORMS}.`)
  }
  return ms
}

function parse(text: string, nowMs: number): number {
  if (/^\d{9,10}(\.\d+)?$/.test(text)) return Math.floor(1000 * Number(text))
  if (/^\d{13}$/.test(text)) return Number(text)
  const [, number, unit] =
    /^(\d+) ?(s|m|h|d|sec(?:ond)?s?|min(?:ute)?s?|hours?|days?)[ -]ago$/.exec(text) ?? []
  if (unit !== undefined) return nowMs - 1000 * secondsIn(`${number}${unit[0]}`)
  const [, given, clock, zone = ''] = CLOCK.exec(upperCase(text)) ?? []
  if (clock === undefined) return NaN
  const suffix = zone === 'UTC' ? 'Z' : zone
  const aheadMs =
    zone === '' ? -60_000 * new Date(nowMs).getTimezoneOffset() : -Date.parse(`1970-01-01T00:00${suffix}`)
  const day = given ?? new Date(nowMs + aheadMs).toJSON()?.slice(0, 10)
  // Date takes the 30th of February for a day in March.
  return new Date(day).toJSON()?.startsWith(day) ? Date.parse(`${day}T${clock}${suffix}`) : NaN
}
