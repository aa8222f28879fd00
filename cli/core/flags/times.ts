/** Moments as people type and read them. */
import { lowerCase, trim } from '../../../shared/bytes/ascii.ts'
import { Mistake } from '../errors/mistake.ts'
import { wallMs } from '../io/ports.ts'
import { readDuration } from './quantities.ts'

export const LATEST: number = Number.POSITIVE_INFINITY

const FORMS = '2026-03-01T14:30:00Z, 14:30, "yesterday 2:30pm", "10m ago", Unix seconds or latest'
const LONGEST = 80
const MONTHS = 'january february march april may june july august september october november december'
/** Only before a date: alone it would be taken for today. */
const WEEKDAY = /^(mon|tue|wed|thu|fri|sat|sun),? (?=\d{4}-|\d\d? [a-z]{3,} \d{4}|[a-z]{3} \d)/
const DAY = /(?:(.+?)(?:t|,? (?:at )?))?/
const CLOCK = /(\d\d?)(:\d\d(?::\d\d(?:\.\d{1,9})?)?)? ?(?:([ap])\.?m\.?)?/
const ZONE = /(z|utc|gmt|[+-]\d\d(?::?\d\d)?)?/
const MOMENT = new RegExp(`^${DAY.source}${CLOCK.source} ?${ZONE.source}$`)

/** In a form that `readTime` takes. */
export function timeText(ms: number): string {
  return new Date(ms).toISOString()
}

/** A time without a zone is local, and one without a date is today's. */
export function readTime(typed: string, nowMs = wallMs()): number {
  const text = trim(typed).replace(/[ \u00a0\u202f]+/g, ' ')
  const [ms = NaN, other] = text.length > LONGEST ? [] : readings(text, nowMs)
  if (!(ms >= 0)) throw new Mistake(`${text.slice(0, 60)} is not a time; give one as ${FORMS}.`)
  if (other === undefined) return ms
  throw new Mistake(`${text} may be ${timeText(ms)} or ${timeText(other)}; give one of these.`)
}

function readings(typed: string, nowMs: number): number[] {
  const text = lowerCase(typed)
  if (text === 'latest') return [LATEST]
  if (text === 'now') return [nowMs]
  if (/^@?\d{9,10}(\.\d+)?$/.test(text)) return [Math.floor(1000 * Number(text.replace('@', '')))]
  if (/^\d{13}$/.test(text)) return [Number(text)]
  const span = typed.replace(/[ -]ago$|^(now ?)?-/i, '')
  if (span !== typed) return [Math.floor(nowMs - readDuration(span))]
  // `date` and git print the year after the clock.
  const dayFirst = text
    .replace(WEEKDAY, '')
    .replace(/^([a-z]+ \d\d?) (\d\d:.+?) (\d{4})\b/, '$1 $3 $2')
    .replace(/^(.+) (today|yesterday)$/, '$2 $1')
  return clockReadings(dayFirst.replace(/\bnoon\b/, '12pm'), nowMs)
}

function clockReadings(text: string, nowMs: number): number[] {
  const [, date = 'today', digits = '', rest, half, zone = ''] = MOMENT.exec(text) ?? []
  const hour = Number(digits)
  if (half === undefined ? rest === undefined : hour < 1 || hour > 12) return []
  const timeZone = zone === '' ? Temporal.Now.timeZoneId() : zone.replace(/^[a-z]+$/, 'UTC')
  // When the clocks change, a local time comes twice or never.
  const at = (hours: number): number[] => {
    try {
      const today = Temporal.Instant.fromEpochMilliseconds(nowMs).toZonedDateTimeISO(timeZone).toPlainDate()
      const wall = Temporal.PlainDateTime.from(`${dayOf(date, today)}T${twoDigits(hours)}${rest ?? ':00'}`)
      const moments = (['earlier', 'later'] as const)
        .map(disambiguation => wall.toZonedDateTime(timeZone, { disambiguation }))
        .filter(moment => moment.toPlainDateTime().equals(wall))
      return [...new Set(moments.map(moment => moment.epochMilliseconds))]
    } catch {
      // There is no such day, time or zone.
      return []
    }
  }
  if (half !== undefined) return at((hour % 12) + (half === 'p' ? 12 : 0))
  const mayBeAfternoon = /^[1-9]$/.test(digits) && !/^\d{4}/.test(date)
  return [...at(hour), ...(mayBeAfternoon ? at(hour + 12).filter(ms => ms <= nowMs) : [])]
}

/** As 2026-03-01. 03/01/2026 is none, because it is another day in Europe than in America. */
function dayOf(text: string, today: Temporal.PlainDate): string | undefined {
  const back = ['today', 'yesterday'].indexOf(text)
  if (back >= 0) return today.subtract({ days: back }).toString()
  const ordered = text
    .replace(/^([a-z]+) (\d+),?/, '$2 $1')
    .replace(
      /^(\d\d?) ([a-z]{3,})(?: (\d{4}))?$/,
      (_, day, name, year = today.year) =>
        `${year}-${MONTHS.split(' ').findIndex(each => each.startsWith(name)) + 1}-${day}`,
    )
  return /^(\d{4})[-/](\d\d?)[-/](\d\d?)$/.exec(ordered)?.slice(1).map(twoDigits).join('-')
}

function twoDigits(number: number | string): string {
  return `${number}`.padStart(2, '0')
}
