/** The library `string` (section 5.4 of the reference manual). */
import {
  badArgument,
  checkFunction,
  checkInt,
  checkLong,
  checkString,
  optionalLong,
  STACK_MAX,
} from '../../runtime/arguments.ts'
import { stringMeta } from '../../runtime/calls.ts'
import { failure } from '../../runtime/errors.ts'
import { many, spend } from '../../runtime/machine.ts'
import { allocateString } from '../../runtime/memory.ts'
import { overRange, STRETCH } from '../../runtime/stretches.ts'
import { partOf, TextBuilder } from '../../runtime/text-builder.ts'
import { type Argument, type Code, LuaFunction, type Result, type Value } from '../../runtime/values.ts'
import { library } from '../library.ts'
import { format } from './format.ts'
import { find, fromStart, gmatch, match } from './search.ts'
import { gsub } from './substitute.ts'

function sub(subject?: Argument, start?: Argument, end?: Argument): Result {
  const text = checkString(subject, 1)
  const from = Math.max(1, fromStart(checkLong(start, 2), text))
  const to = Math.min(text.length, fromStart(optionalLong(end, 3, -1), text))
  if (from > to) return ''
  if (from === to) return text[from - 1]!
  return partOf(text, from - 1, to)
}

function byte(subject?: Argument, start?: Argument, end?: Argument): Result {
  const text = checkString(subject, 1)
  const given = fromStart(optionalLong(start, 2, 1), text)
  const from = Math.max(1, given)
  const to = Math.min(text.length, fromStart(optionalLong(end, 3, given), text))
  if (from === to) return text.charCodeAt(from - 1)
  if (to - from + 4 > STACK_MAX) throw failure('stack overflow (string slice too long)')
  const codes: Value[] = []
  for (let i = from; i <= to; i++) codes.push(text.charCodeAt(i - 1))
  spend(codes.length)
  return many(codes)
}

function checkByte(argument: Argument, position: number): number {
  const code = checkInt(argument, position)
  if (code < 0 || code > 255) throw badArgument(position, 'invalid value')
  return code
}

function char(...codes: Value[]): Result {
  if (codes.length === 1) return String.fromCharCode(checkByte(codes[0], 1))
  const built = new TextBuilder()
  for (let i = 0; i < codes.length; i++) built.byte(checkByte(codes[i], i + 1))
  return built.finish()
}

function rep(subject?: Argument, times?: Argument): Result {
  const text = checkString(subject, 1)
  const count = checkInt(times, 2)
  if (count <= 0 || text === '') return ''
  allocateString(text.length * count)
  spend(text.length * count)
  // `repeat` is lazy; joining makes V8 take the memory now, while it is counted.
  return [text.repeat(count - 1), text].join('')
}

/** Adds the bytes `[from, to)` of what a function makes of a text. */
type Conversion = (built: TextBuilder, text: string, from: number, to: number) => void

function convertLong(convert: Conversion, built: TextBuilder, text: string): Result {
  return overRange(
    text.length,
    (from, to) => convert(built, text, from, to),
    () => built.finish(),
  )
}

function converting(convert: Conversion): Code {
  return (subject?: Argument) => {
    const text = checkString(subject, 1)
    const built = new TextBuilder()
    if (text.length > STRETCH) return convertLong(convert, built, text)
    convert(built, text, 0, text.length)
    return built.finish()
  }
}

/** Moves the 26 letters from the code `first` on by a distance. */
function recase(first: number, by: number): Conversion {
  return (built, text, from, to) => {
    for (let i = from; i < to; i++) {
      const code = text.charCodeAt(i)
      built.byte(code >= first && code < first + 26 ? code + by : code)
    }
  }
}

function reverse(built: TextBuilder, text: string, from: number, to: number): void {
  for (let i = from; i < to; i++) built.byte(text.charCodeAt(text.length - 1 - i))
}

/** There is no bytecode, and Redis loads none: this is only the signature that a dump begins with. */
function dump(subject?: Argument): Result {
  if (checkFunction(subject, 1).upvalues === null) throw failure('unable to dump given function')
  return '\x1bLuaQ\x00\x01\x04\x08\x04\x08\x00'
}

const matches = new LuaFunction(gmatch)

export const stringLibrary = library({
  byte,
  char,
  dump,
  find,
  format,
  gfind: matches,
  gmatch: matches,
  gsub,
  len: (text?: Argument) => checkString(text, 1).length,
  lower: converting(recase(65, 32)),
  match,
  rep,
  reverse: converting(reverse),
  sub,
  upper: converting(recase(97, -32)),
})

stringMeta.set('__index', stringLibrary)
stringMeta.readOnly = true
