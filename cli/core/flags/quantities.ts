/**
 * Sizes and durations as people type them, for all flags and for the values of directives. The servers
 * themselves read only what Redis reads.
 */
import { lowerCase, trim } from '../../../shared/bytes/ascii.ts'

export const SIZE_FORMS = 'a size such as 512mb, 1.5gb, "4 GB" or 2Gi, without commas'
export const DURATION_FORMS = 'a time such as 90s, "15 min", 1h30m or "7 days", with a unit after each number'

const LONGEST = 100
const SIZE = /^(\d*\.?\d+) *(?:b|bytes?|([kmgt])(b|ib?)?|(kilo|mega|giga|tera|kibi|mebi|gibi|tebi)bytes?)?$/

/** In bytes; NaN if it is none. As in redis.conf, only a single letter is a power of 1000. */
export function readSize(typed: string): number {
  const [, number, letter, binary, word] =
    (typed.length <= LONGEST && SIZE.exec(lowerCase(trim(typed)))) || []
  const power = ' kmgt'.indexOf((letter ?? word ?? ' ')[0]!)
  const exact = Number(number) * ((binary ?? word) ? 1024 : 1000) ** power
  // 0 often means no limit, so nothing is rounded to it.
  const bytes = power > 0 && exact >= 1 ? Math.round(exact) : exact
  return Number.isSafeInteger(bytes) ? bytes : NaN
}

/** Months and years have no fixed length, and a capital M may be a month. */
const UNITS: readonly [names: RegExp, microseconds: number][] = [
  [/^(us|usecs?|microseconds?)$/i, 1],
  [/^(ms|msecs?|milliseconds?)$/i, 1e3],
  [/^(s|secs?|seconds?)$/i, 1e6],
  [/^(m|[mM]in(ute)?s?|MIN(UTE)?S?)$/, 60e6],
  [/^(h|hrs?|hours?)$/i, 3600e6],
  [/^(d|days?)$/i, 86_400e6],
  [/^(w|wks?|weeks?)$/i, 604_800e6],
]

/** In milliseconds; NaN if it is none, as is a number without a unit. Larger units come first. */
export function readDuration(typed: string): number {
  if (typed.length > LONGEST) return NaN
  const text = trim(typed)
    .replace(/^half an? /i, '0.5 ')
    .replace(/^(an?|one) /i, '1 ')
  let total = 0
  let previous = Number.POSITIVE_INFINITY
  for (const part of text.split(/(?<=[a-z]),? *(?:and +)?(?=\d)/i)) {
    const [, number, name = ''] = /^(\d*\.?\d+) *([a-z]+)$/i.exec(part) ?? []
    const unit = UNITS.find(([names]) => names.test(name))?.[1]
    if (unit === undefined || unit >= previous) return NaN
    total += Number(number) * unit
    previous = unit
  }
  return Math.round(total) / 1000
}
