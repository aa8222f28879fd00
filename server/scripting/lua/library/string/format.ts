/** `string.format`. */
import { upperCase } from '../../../../../shared/bytes/ascii.ts'
import { badArgument, checkLong, checkNumber, checkString } from '../../runtime/arguments.ts'
import { failure } from '../../runtime/errors.ts'
import { mustStop, unwindThen } from '../../runtime/machine.ts'
import { toInt, toUnsignedLong } from '../../runtime/number-parse.ts'
import { fixed, general, isNegative, scientific } from '../../runtime/number-text.ts'
import { overRange, STRETCH } from '../../runtime/stretches.ts'
import { beforeZero, TextBuilder } from '../../runtime/text-builder.ts'
import type { Result, Value } from '../../runtime/values.ts'

/** What stands between `%` and the letter. */
interface Options {
  readonly flags: string
  readonly width: number
  /** -1 if none is given. */
  readonly precision: number
}

const PLAIN: Options = { flags: '', width: 0, precision: -1 }
const OPTIONS = /([-+ #0]*)(\d{0,2})(?:\.(\d{0,2}))?/y
const FLAGS_MAX = 5
/** A string of this length is added as it is, with any zero bytes, unless a precision cuts it. */
const WHOLE_FROM = 100
const QUOTED = new Map([
  ['"', '\\"'],
  ['\\', '\\\\'],
  ['\n', '\\\n'],
  ['\r', '\\r'],
  ['\0', '\\000'],
])

/** Fills the width; zeros go between the prefix and the digits. */
function padded({ flags, width }: Options, prefix: string, digits: string, mayUseZeros: boolean): string {
  if (flags.includes('-')) return (prefix + digits).padEnd(width)
  if (mayUseZeros && flags.includes('0')) return prefix + digits.padStart(width - prefix.length, '0')
  return (prefix + digits).padStart(width)
}

function signOf({ flags }: Options, negative: boolean): string {
  return negative ? '-' : flags.includes('+') ? '+' : flags.includes(' ') ? ' ' : ''
}

function toPrecision(digits: string, { precision }: Options): string {
  return precision === 0 && digits === '0' ? '' : digits.padStart(precision, '0')
}

function signed(n: number, options: Options): string {
  const isSafe = Number.isSafeInteger(n)
  if (isSafe && options === PLAIN) return `${n}`
  const digits = toPrecision(String(isSafe ? Math.abs(n) : BigInt(Math.abs(n))), options)
  return padded(options, signOf(options, n < 0), digits, options.precision < 0)
}

function unsigned(n: number, letter: string, options: Options): string {
  const value = n >= 0 && n < 2 ** 31 ? n | 0 : toUnsignedLong(n)
  const isAlternate = options.flags.includes('#')
  let digits = toPrecision(value.toString(letter === 'o' ? 8 : letter === 'u' ? 10 : 16), options)
  if (isAlternate && letter === 'o' && digits[0] !== '0') digits = `0${digits}`
  const prefix = isAlternate && (letter === 'x' || letter === 'X') && value > 0 ? '0x' : ''
  const text = padded(options, prefix, digits, options.precision < 0)
  return letter === 'X' ? upperCase(text) : text
}

function floating(n: number, letter: string, options: Options): string {
  const precision = options.precision < 0 ? 6 : options.precision
  const isAlternate = options.flags.includes('#')
  const size = Math.abs(n)
  let digits: string
  if (!Number.isFinite(n)) digits = Number.isNaN(n) ? 'nan' : 'inf'
  else if (letter === 'f') digits = fixed(size, precision) + (isAlternate && precision === 0 ? '.' : '')
  else if (letter === 'e' || letter === 'E') digits = scientific(size, precision, isAlternate)
  else digits = general(size, Math.max(1, precision), isAlternate)
  const text = padded(options, signOf(options, isNegative(n)), digits, Number.isFinite(n))
  return letter === 'E' || letter === 'G' ? upperCase(text) : text
}

function string(text: string, options: Options): string {
  const { precision } = options
  if (precision < 0 && text.length >= WHOLE_FROM) return text
  const shown = beforeZero(precision < 0 ? text : text.slice(0, precision))
  return options === PLAIN ? shown : padded(options, '', shown, false)
}

function convert(letter: string, options: Options, value: Value, position: number): string {
  switch (letter) {
    case 'd':
    case 'i':
      return signed(checkLong(value, position), options)
    case 's':
      return string(checkString(value, position), options)
    case 'o':
    case 'u':
    case 'x':
    case 'X':
      return unsigned(checkNumber(value, position), letter, options)
    case 'e':
    case 'E':
    case 'f':
    case 'g':
    case 'G':
      return floating(checkNumber(value, position), letter, options)
    case 'c':
      return beforeZero(
        padded(options, '', String.fromCharCode(toInt(checkNumber(value, position)) & 255), false),
      )
    default:
      throw failure(`invalid option '%${beforeZero(letter)}' to 'format'`)
  }
}

/** Reads the options at an offset; `OPTIONS.lastIndex` is then that of the letter. */
function readOptions(template: string, at: number): Options {
  OPTIONS.lastIndex = at
  const [, flags, width, precision] = OPTIONS.exec(template)!
  if (flags!.length > FLAGS_MAX) throw failure('invalid format (repeated flags)')
  if (/\d/.test(template.charAt(OPTIONS.lastIndex)))
    throw failure('invalid format (width or precision too long)')
  return { flags: flags!, width: Number(width), precision: precision === undefined ? -1 : Number(precision) }
}

/** How far a call has come: the offset in its template, and the last argument that it has used. */
interface Progress {
  readonly args: readonly Value[]
  readonly template: string
  readonly built: TextBuilder
  readonly at: number
  readonly position: number
}

function later(progress: Progress): Result {
  return unwindThen(() => formatFrom(progress))
}

function quote(built: TextBuilder, text: string, from: number, to: number): void {
  if (from === 0) built.text('"')
  for (let i = from; i < to; i++) built.text(QUOTED.get(text[i]!) ?? text[i]!)
  if (to === text.length) built.text('"')
}

/** Goes on from an empty stack, which many such texts would fill. */
function quoteLong(text: string, progress: Progress): Result {
  return overRange(
    text.length,
    (from, to) => quote(progress.built, text, from, to),
    () => later(progress),
  )
}

function formatFrom({ args, template, built, at, position }: Progress): Result {
  for (let percent = template.indexOf('%', at); percent >= 0; percent = template.indexOf('%', at)) {
    built.part(template, at, percent)
    at = percent + 1
    if (template.charAt(at) === '%') {
      built.text('%')
      at++
    } else {
      if (++position > args.length) throw badArgument(position, 'no value')
      let options = PLAIN
      if (template.charAt(at) <= '9') {
        options = readOptions(template, at)
        at = OPTIONS.lastIndex
      }
      const letter = template.charAt(at++)
      const value = args[position - 1] as Value
      if (letter === 'q') {
        const text = checkString(value, position)
        if (text.length > STRETCH) return quoteLong(text, { args, template, built, at, position })
        quote(built, text, 0, text.length)
      } else built.text(convert(letter, options, value, position))
    }
    if (mustStop(1)) return later({ args, template, built, at, position })
  }
  built.part(template, at, template.length)
  return built.finish()
}

export function format(...args: Value[]): Result {
  return formatFrom({ args, template: checkString(args[0], 1), built: new TextBuilder(), at: 0, position: 1 })
}
