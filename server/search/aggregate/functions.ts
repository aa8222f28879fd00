/** The functions of APPLY and FILTER, except `exists` and `case`, which do not evaluate all arguments. */
import { lowerCase, upperCase } from '../../../shared/bytes/ascii.ts'
import { distance } from '../../values/geo/distance.ts'
import { SearchError } from '../error.ts'
import { dateOf, dayOfYear, formatTime, parseTime } from './calendar.ts'
import { formatNumber, isList, partOf, plain, toNumber, type Value } from './value.ts'

interface Builtin {
  /** The least and the greatest number of arguments. */
  readonly arity: readonly [number, number]
  call(args: readonly Value[], name: string): Value
}

/** Of a text that `format` makes, and of the parts that `split` makes. Both run in one step. */
const FORMATTED_MAX = 2 ** 20
const PARTS_MAX = 1024
/** What `contains` looks for. In the worst case it is compared at every position. */
const SOUGHT_MAX = 1024

function textAt(args: readonly Value[], i: number, name: string): string {
  const value = args[i]
  if (typeof value === 'string') return value
  throw new SearchError(`Invalid type for argument ${i + 1} of function '${name}': it needs a string`)
}

function numberAt(args: readonly Value[], i: number, name: string): number {
  const value = toNumber(args[i])
  if (value !== undefined) return value
  throw new SearchError(`Invalid type for argument ${i + 1} of function '${name}': it needs a number`)
}

function ofNumber(compute: (x: number) => number): Builtin {
  return { arity: [1, 1], call: ([x]) => compute(toNumber(x) ?? Number.NaN) }
}

function ofText(compute: (text: string) => string): Builtin {
  return { arity: [1, 1], call: ([text]) => (typeof text === 'string' ? compute(text) : null) }
}

function ofTexts(compute: (first: string, second: string) => Value): Builtin {
  return { arity: [2, 2], call: (args, name) => compute(textAt(args, 0, name), textAt(args, 1, name)) }
}

/** As in Redis, times before 1970 give null. */
function ofDate(compute: (date: Date) => number): Builtin {
  return {
    arity: [1, 1],
    call([value]) {
      const seconds = toNumber(value) ?? -1
      const date = seconds < 0 ? null : dateOf(seconds)
      return date && compute(date)
    },
  }
}

function roundedDown(seconds: number): Builtin {
  return ofDate(date => Math.floor(date.getTime() / 1000 / seconds) * seconds)
}

function printed(given: Value): string {
  const value = plain(given)
  if (isList(value)) throw new SearchError('An array cannot be converted to a string')
  return typeof value === 'number' ? formatNumber(value) : (value ?? '(null)')
}

function occurrences(text: string, part: string): number {
  if (part === '') return text.length + 1
  if (part.length > SOUGHT_MAX) throw new SearchError(`contains() looks for at most ${SOUGHT_MAX} bytes`)
  let count = 0
  for (let at = text.indexOf(part); at >= 0; at = text.indexOf(part, at + 1)) count++
  return count
}

/** A negative offset counts from the end; a negative length leaves out so many characters at the end. */
function substr(args: readonly Value[], name: string): Value {
  const text = textAt(args, 0, name)
  const [offset, length] = [Math.trunc(numberAt(args, 1, name)), Math.trunc(numberAt(args, 2, name))]
  const from = offset < 0 ? text.length + offset : offset
  if (from < 0) return ''
  return partOf(text, from, Math.max(from, length < 0 ? text.length + length : from + length))
}

function format(args: readonly Value[], name: string): Value {
  const pattern = textAt(args, 0, name)
  let next = 1
  let length = pattern.length
  const counted = (text: string): string => {
    length += text.length
    if (length <= FORMATTED_MAX) return text
    throw new SearchError(`format() makes at most ${FORMATTED_MAX} bytes`)
  }
  return pattern.replace(/%(.?)/gs, (_, letter: string) => {
    if (letter === '%') return counted('%')
    if (letter !== 's') throw new SearchError('Unknown format specifier passed')
    if (next === args.length) throw new SearchError('Not enough arguments for format')
    return counted(printed(args[next++]!))
  })
}

/** `split(text, separators = ',', stripped = ' ')`; empty parts are left out. */
function split(args: readonly Value[], name: string): Value {
  const text = textAt(args, 0, name)
  const separators = new Set(args.length > 1 ? textAt(args, 1, name) : ',')
  const stripped = new Set(args.length > 2 ? textAt(args, 2, name) : ' ')
  const parts: string[] = []
  for (let from = 0, at = 0; at <= text.length; at++) {
    if (at < text.length && !separators.has(text[at]!)) continue
    let to = at
    while (from < to && stripped.has(text[from]!)) from++
    while (from < to && stripped.has(text[to - 1]!)) to--
    if (from < to && parts.push(partOf(text, from, to)) > PARTS_MAX)
      throw new SearchError(`split() makes at most ${PARTS_MAX} parts`)
    from = at + 1
  }
  return parts
}

function timefmt(args: readonly Value[], name: string): Value {
  const pattern = args.length > 1 ? textAt(args, 1, name) : '%FT%TZ'
  const date = dateOf(toNumber(args[0]) ?? Number.NaN)
  return (date && formatTime(date, pattern)) || null
}

/** Metres between two points, each given as "longitude,latitude" or as two numbers. */
function geodistance(args: readonly Value[]): Value {
  const parts = args.flatMap((each): Value[] =>
    typeof each === 'string' ? each.split(/ *[, ] */, 3) : [each],
  )
  if (parts.length !== 4) return Number.NaN
  const at = (i: number): number => toNumber(parts[i] === '' ? null : parts[i]) ?? Number.NaN
  return Math.round(distance(at(0), at(1), at(2), at(3)) * 100) / 100
}

export const FUNCTIONS: ReadonlyMap<string, Builtin> = new Map(
  Object.entries<Builtin>({
    abs: ofNumber(Math.abs),
    ceil: ofNumber(Math.ceil),
    exp: ofNumber(Math.exp),
    floor: ofNumber(Math.floor),
    log: ofNumber(Math.log),
    log2: ofNumber(Math.log2),
    sqrt: ofNumber(Math.sqrt),

    contains: ofTexts(occurrences),
    format: { arity: [1, Infinity], call: format },
    lower: ofText(lowerCase),
    split: { arity: [1, 3], call: split },
    startswith: ofTexts((text, start) => Number(text.startsWith(start))),
    strlen: { arity: [1, 1], call: (args, name) => textAt(args, 0, name).length },
    substr: { arity: [3, 3], call: substr },
    to_number: { arity: [1, 1], call: (args, name) => numberAt(args, 0, name) },
    to_str: { arity: [1, 1], call: ([value]) => printed(value!) },
    upper: ofText(upperCase),

    day: roundedDown(86_400),
    dayofmonth: ofDate(date => date.getUTCDate()),
    dayofweek: ofDate(date => date.getUTCDay()),
    dayofyear: ofDate(dayOfYear),
    hour: roundedDown(3600),
    minute: roundedDown(60),
    month: ofDate(date => Date.UTC(date.getUTCFullYear(), date.getUTCMonth()) / 1000),
    monthofyear: ofDate(date => date.getUTCMonth()),
    parsetime: ofTexts(parseTime),
    timefmt: { arity: [1, 2], call: timefmt },
    year: ofDate(date => date.getUTCFullYear()),

    geodistance: { arity: [2, 4], call: geodistance },
  }),
)
