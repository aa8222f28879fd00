/** The library `struct`: packs numbers and strings as C lays them out on a 64-bit, little-endian machine. */
import { badArgument, checkNumber, checkString, optionalLong, STACK_MAX } from '../../runtime/arguments.ts'
import { failure } from '../../runtime/errors.ts'
import { many, spend } from '../../runtime/machine.ts'
import { toNumber, toUnsignedLong } from '../../runtime/number-parse.ts'
import { inStretches, STRETCH } from '../../runtime/stretches.ts'
import { beforeZero, partOf, TextBuilder } from '../../runtime/text-builder.ts'
import type { Argument, Result, Value } from '../../runtime/values.ts'
import { library } from '../library.ts'

const SIZES = new Map(Object.entries({ b: 1, B: 1, h: 2, H: 2, l: 8, L: 8, T: 8, f: 4, d: 8, x: 1 }))
const INTEGERS = 'bBhHlLTiI'
const INTEGER_MAX = 32
const ZEROS = /^0*/
const scratch = new DataView(new ArrayBuffer(8))

/** Reads a format, one option at a time. */
class Format {
  letter = ''
  size = 0
  isLittle = true
  private alignment = 1
  private readonly text: string
  private at = 0

  constructor(text: Argument) {
    this.text = beforeZero(checkString(text, 1))
  }

  /** Calls `option` after reading each one; then `finish` makes the result. */
  follow(option: () => void, finish: () => Result): Result {
    return inStretches(() => {
      const from = this.at
      while (this.at - from < STRETCH && this.next()) option()
      spend((this.at - from) * 4)
      return this.at < this.text.length
    }, finish)
  }

  /** Reads the next letter and its size; false at the end. */
  private next(): boolean {
    if (this.at === this.text.length) return false
    const letter = this.text[this.at++]!
    this.letter = letter
    if (letter === 'i' || letter === 'I') {
      this.size = this.number(4)
      if (this.size > INTEGER_MAX)
        throw failure(`integral size ${this.size} is larger than limit of ${INTEGER_MAX}`)
    } else this.size = letter === 'c' ? this.number(1) : (SIZES.get(letter) ?? 0)
    return true
  }

  private number(otherwise: number): number {
    const from = this.at
    if (this.text[from] === '0') this.at += ZEROS.exec(this.text.slice(from))![0].length
    let n = 0
    for (let c = this.text.charAt(this.at); c >= '0' && c <= '9'; c = this.text.charAt(++this.at)) {
      n = n * 10 + Number(c)
      if (n >= 2 ** 31) throw failure('integral size overflow')
    }
    return this.at === from ? otherwise : n
  }

  /** The bytes to leave out before the option, which would begin at an offset. */
  padding(offset: number): number {
    if (this.size === 0 || this.letter === 'c') return 0
    const unit = Math.min(this.size, this.alignment)
    return (unit - (offset & (unit - 1))) & (unit - 1)
  }

  /** Follows an option that stands for no data. */
  control(): void {
    const { letter } = this
    if (letter === '<' || letter === '>') this.isLittle = letter === '<'
    else if (letter === '!') {
      const n = this.number(8)
      if (n === 0 || (n & (n - 1)) !== 0) throw failure(`alignment ${n} is not a power of 2`)
      this.alignment = n
    } else if (letter !== ' ') throw badArgument(1, `invalid format option '${letter}'`)
  }
}

function packNumber(built: TextBuilder, { letter, size, isLittle }: Format, n: number): void {
  if (letter === 'f') scratch.setFloat32(0, n, true)
  else if (letter === 'd') scratch.setFloat64(0, n, true)
  else if (Number.isSafeInteger(n)) {
    scratch.setInt32(0, n, true)
    scratch.setInt32(4, Math.floor(n / 2 ** 32), true)
  } else scratch.setBigUint64(0, toUnsignedLong(n), true)
  for (let i = 0; i < size; i++) {
    const byte = isLittle ? i : size - 1 - i
    built.byte(byte < 8 ? scratch.getUint8(byte) : 0)
  }
}

function pack(...args: Value[]): Result {
  const format = new Format(args[0])
  const built = new TextBuilder()
  let taken = 1
  // Redis has a nil after the arguments.
  const take = (): Argument => (taken++ === args.length ? null : args[taken - 1])
  const option = (): void => {
    const { letter, size } = format
    for (let n = format.padding(built.before + built.at); n > 0; n--) built.byte(0)
    if (letter === 'x') built.byte(0)
    else if (letter === 'c' || letter === 's') {
      const text = checkString(take(), taken)
      if (text.length < size) throw badArgument(taken + 1, 'string too short')
      built.part(text, 0, size === 0 ? text.length : size)
      if (letter === 's') built.byte(0)
    } else if (`${INTEGERS}fd`.includes(letter)) packNumber(built, format, checkNumber(take(), taken))
    else format.control()
  }
  return format.follow(option, () => built.finish())
}

function unpackNumber({ letter, size, isLittle }: Format, data: string, at: number): number {
  for (let i = 0; i < 8; i++)
    scratch.setUint8(i, i < size ? data.charCodeAt(at + (isLittle ? i : size - 1 - i)) : 0)
  if (letter === 'f') return scratch.getFloat32(0, true)
  if (letter === 'd') return scratch.getFloat64(0, true)
  const n = scratch.getUint32(4, true) * 2 ** 32 + scratch.getUint32(0, true)
  if (letter < 'a' || size === 0) return n
  if (size <= 6) return n < 2 ** (8 * size - 1) ? n : n - 2 ** (8 * size)
  // Beyond eight bytes, the sign is looked for where a shift of 64 bits leads.
  const signs = -1n << BigInt((8 * size - 1) % 64)
  const bits = scratch.getBigInt64(0, true)
  return Number((bits & signs) === 0n ? bits : bits | signs)
}

function unpack(template?: Argument, subject?: Argument, start?: Argument): Result {
  const format = new Format(template)
  const data = checkString(subject, 2)
  let at = optionalLong(start, 3, 1) - 1
  if (at === -1) throw badArgument(3, 'offset must be 1 or greater')
  const values: Value[] = []
  const need = (size: number): void => {
    if (at < 0 || size < 0 || at + size > data.length) throw badArgument(2, 'data string too short')
  }
  const option = (): void => {
    const { letter } = format
    let { size } = format
    at += format.padding(at)
    need(size)
    if (values.length + 4 > STACK_MAX) throw failure('stack overflow (too many results)')
    if (letter === 'c') {
      if (size === 0) {
        const given = toNumber(values.pop())
        if (given === null) throw failure("format 'c0' needs a previous size")
        size = Number(toUnsignedLong(given))
        need(size)
      }
      values.push(partOf(data, at, at + size))
    } else if (letter === 's') {
      size = data.indexOf('\0', at) + 1 - at
      if (size <= 0) throw failure('unfinished string in data')
      values.push(partOf(data, at, at + size - 1))
    } else if (`${INTEGERS}fd`.includes(letter)) values.push(unpackNumber(format, data, at))
    else if (letter !== 'x') format.control()
    at += size
  }
  return format.follow(option, () => many([...values, at + 1]))
}

function size(template?: Argument): Result {
  const format = new Format(template)
  let total = 0
  const option = (): void => {
    const { letter } = format
    total += format.padding(total) + format.size
    if (letter === 's' || (letter === 'c' && format.size === 0)) {
      throw badArgument(1, `option '${letter === 's' ? 's' : 'c0'}' has no fixed size`)
    }
    if (!/[A-Za-z\d]/.test(letter)) format.control()
  }
  return format.follow(option, () => total)
}

export const structLibrary = library({ pack, unpack, size })
