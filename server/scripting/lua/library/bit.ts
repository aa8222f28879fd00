/** The library `bit`: operations on 32 bits, with signed results. */
import { checkNumber } from '../runtime/arguments.ts'
import type { Argument, Result, Value } from '../runtime/values.ts'
import { library } from './library.ts'

/** Adding this rounds a number to the nearest whole one, whose low bits are then those of the double. */
const ROUNDER = 2 ** 52 + 2 ** 51
const bytes = new DataView(new ArrayBuffer(8))

function bits(argument: Argument, position: number): number {
  if (typeof argument === 'number' && (argument | 0) === argument) return argument | 0
  bytes.setFloat64(0, checkNumber(argument, position) + ROUNDER, true)
  return bytes.getInt32(0, true)
}

/** The arguments after the first are checked from the last one on. */
function fold(args: Value[], combine: (a: number, b: number) => number): number {
  let result = bits(args[0], 1)
  for (let i = args.length - 1; i > 0; i--) result = combine(result, bits(args[i], i + 1))
  return result
}

const and = (a: number, b: number): number => a & b
const or = (a: number, b: number): number => a | b
const xor = (a: number, b: number): number => a ^ b
const rotate = (n: number, left: number): number => (n << left) | (n >>> -left)

function tohex(value?: Argument, width?: Argument): Result {
  const digits = (bits(value, 1) >>> 0).toString(16).padStart(8, '0')
  const count = width === undefined ? 8 : bits(width, 2)
  const shown = digits.slice(8 - Math.min(8, Math.abs(count)))
  return count < 0 ? shown.replace(/[a-f]/g, c => String.fromCharCode(c.charCodeAt(0) - 32)) : shown
}

function bswap(value?: Argument): Result {
  bytes.setInt32(0, bits(value, 1), true)
  return bytes.getInt32(0)
}

export const bitLibrary = library({
  tobit: (n?: Argument) => bits(n, 1),
  bnot: (n?: Argument) => ~bits(n, 1),
  band: (...args: Value[]) => (args.length === 2 ? bits(args[0], 1) & bits(args[1], 2) : fold(args, and)),
  bor: (...args: Value[]) => (args.length === 2 ? bits(args[0], 1) | bits(args[1], 2) : fold(args, or)),
  bxor: (...args: Value[]) => (args.length === 2 ? bits(args[0], 1) ^ bits(args[1], 2) : fold(args, xor)),
  lshift: (n?: Argument, by?: Argument) => bits(n, 1) << bits(by, 2),
  rshift: (n?: Argument, by?: Argument) => (bits(n, 1) >>> bits(by, 2)) | 0,
  arshift: (n?: Argument, by?: Argument) => bits(n, 1) >> bits(by, 2),
  rol: (n?: Argument, by?: Argument) => rotate(bits(n, 1), bits(by, 2)),
  ror: (n?: Argument, by?: Argument) => rotate(bits(n, 1), -bits(by, 2)),
  bswap,
  tohex,
})
