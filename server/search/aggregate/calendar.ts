/** Unix times in seconds as dates of UTC, and the formats of C's strftime and strptime in the C locale. */
import { isSpace, lowerCase } from '../../../shared/bytes/ascii.ts'
import { notBuilt, SearchError } from '../error.ts'

const DAYS = 'Sunday Monday Tuesday Wednesday Thursday Friday Saturday'.split(' ')
const MONTHS = 'January February March April May June July August September October November December'.split(
  ' ',
)
const DAY_MS = 86_400_000

/** The conversions that stand for others. */
const SHORTHANDS: Readonly<Record<string, string>> = {
  c: '%a %b %e %H:%M:%S %Y',
  D: '%m/%d/%y',
  F: '%Y-%m-%d',
  h: '%b',
  n: '\n',
  r: '%I:%M:%S %p',
  R: '%H:%M',
  t: '\t',
  T: '%H:%M:%S',
  x: '%m/%d/%y',
  X: '%H:%M:%S',
}

/** Null beyond the years that JavaScript has. */
export function dateOf(seconds: number): Date | null {
  const date = new Date(Math.trunc(seconds) * 1000)
  return Number.isNaN(date.getTime()) ? null : date
}

/** 0 for the first of January. */
export function dayOfYear(date: Date): number {
  return Math.floor((date.getTime() - new Date(date).setUTCMonth(0, 1)) / DAY_MS)
}

/** The Thursday of a week decides its year and number in ISO 8601. */
function thursdayOf(date: Date): Date {
  return new Date(date.getTime() + (4 - (date.getUTCDay() || 7)) * DAY_MS)
}

function padded(number: number, width = 2, fill = '0'): string {
  return String(number).padStart(width, fill)
}

const PRINTERS: Readonly<Record<string, (date: Date) => string | number>> = {
  '%': () => '%',
  a: date => DAYS[date.getUTCDay()]!.slice(0, 3),
  A: date => DAYS[date.getUTCDay()]!,
  b: date => MONTHS[date.getUTCMonth()]!.slice(0, 3),
  B: date => MONTHS[date.getUTCMonth()]!,
  C: date => padded(Math.floor(date.getUTCFullYear() / 100)),
  d: date => padded(date.getUTCDate()),
  e: date => padded(date.getUTCDate(), 2, ' '),
  G: date => thursdayOf(date).getUTCFullYear(),
  H: date => padded(date.getUTCHours()),
  I: date => padded(date.getUTCHours() % 12 || 12),
  j: date => padded(dayOfYear(date) + 1, 3),
  m: date => padded(date.getUTCMonth() + 1),
  M: date => padded(date.getUTCMinutes()),
  p: date => (date.getUTCHours() < 12 ? 'AM' : 'PM'),
  s: date => date.getTime() / 1000,
  S: date => padded(date.getUTCSeconds()),
  u: date => date.getUTCDay() || 7,
  U: date => padded(Math.floor((dayOfYear(date) + 7 - date.getUTCDay()) / 7)),
  V: date => padded(Math.floor(dayOfYear(thursdayOf(date)) / 7) + 1),
  w: date => date.getUTCDay(),
  W: date => padded(Math.floor((dayOfYear(date) + 8 - (date.getUTCDay() || 7)) / 7)),
  y: date => padded(date.getUTCFullYear() % 100),
  Y: date => date.getUTCFullYear(),
  z: () => '+0000',
  Z: () => 'GMT',
}

const FORMAT_MAX = 256

function expanded(format: string): string {
  if (format.length > FORMAT_MAX)
    throw new SearchError(`A format of times may have at most ${FORMAT_MAX} characters`)
  return format.replace(/%(.)/gs, (whole, letter: string) => SHORTHANDS[letter] ?? whole)
}

function unsupported(letter: string): never {
  throw notBuilt(`The conversion %${letter} in a format of times`)
}

export function formatTime(date: Date, format: string): string {
  return expanded(format).replace(/%(.)/gs, (_, letter: string) =>
    String((PRINTERS[letter] ?? unsupported(letter))(date)),
  )
}

/** The numeric conversions that can be read, with their least and greatest values. */
const RANGES: Readonly<Record<string, readonly [number, number]>> = {
  d: [1, 31],
  e: [1, 31],
  H: [0, 23],
  I: [1, 12],
  j: [1, 366],
  m: [1, 12],
  M: [0, 59],
  s: [0, 999_999_999_999],
  S: [0, 61],
  y: [0, 99],
  Y: [0, 9999],
}
const NAMES: Readonly<Record<string, readonly string[]>> = {
  a: DAYS,
  A: DAYS,
  b: MONTHS,
  B: MONTHS,
  p: ['AM', 'PM'],
}
/** No conversion reads more. */
const PART_MAX = 16

/** The value of one conversion at the start of the text, and the number of characters that it takes. */
function readPart(letter: string, text: string): [value: number, length: number] | null {
  const names = NAMES[letter]
  if (names !== undefined) {
    const begins = (name: string): boolean => lowerCase(text).startsWith(lowerCase(name))
    const index = names.findIndex(name => begins(name.slice(0, 3)))
    return index < 0 ? null : [index, begins(names[index]!) ? names[index]!.length : 3]
  }
  if (letter === 'z') {
    const [whole, sign = '', hours = 0, minutes = 0] = /^(?:Z|([+-])(\d\d)(?::?(\d\d))?)/.exec(text) ?? []
    const seconds = Number(hours) * 3600 + Number(minutes) * 60
    return whole === undefined ? null : [sign === '-' ? -seconds : seconds, whole.length]
  }
  const [least, most] = RANGES[letter] ?? unsupported(letter)
  const [, blanks = '', digits = ''] = /^( *)(\d*)/.exec(text)!
  const taken = digits.slice(0, String(most).length)
  const value = Number(taken)
  return taken === '' || value < least || value > most ? null : [value, blanks.length + taken.length]
}

/** Null if the text does not begin as the format says. Parts that the format lacks are 0, as in C. */
export function parseTime(text: string, format: string): number | null {
  const parts: Record<string, number> = {}
  let at = 0
  for (const [token, letter] of expanded(format).matchAll(/%(.)|./gs)) {
    if (isSpace(token)) {
      while (isSpace(text[at])) at++
    } else if (letter === undefined || letter === '%') {
      if (text[at++] !== token[0]) return null
    } else {
      const part = readPart(letter, text.slice(at, at + PART_MAX))
      if (part === null) return null
      parts[letter] = part[0]
      at += part[1]
    }
  }
  const { b, B, d, e, H = 0, I, j, m = 1, M = 0, p = 0, s, S = 0, y, Y = 1900, z = 0 } = parts
  const year = y === undefined ? Y : y + (y < 69 ? 2000 : 1900)
  const dayMs = new Date(0).setUTCFullYear(year, b ?? B ?? m - 1, d ?? e ?? j ?? 0)
  const hour = I === undefined ? H : (I % 12) + 12 * p
  return s ?? dayMs / 1000 + hour * 3600 + M * 60 + S - z
}
