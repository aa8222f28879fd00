/**
 * A count-min sketch (Cormode and Muthukrishnan): `depth` rows of `width` counters of 32 bits. An item has
 * one counter in each row, and its count is the least of them.
 *
 *   fields   width | depth | the upper and the lower 32 bits of the total
 *   array    the counters, row by row
 */
import type { Blocks } from '../paged/blocks.ts'
import { addFields, field, setField } from '../paged/fields.ts'
import { addArray, editWord, wordAt } from '../paged/flat-array.ts'
import { Rows } from './rows.ts'

export const WIDTH = 0
export const DEPTH = 1
const TOTAL_HIGH = 2
const TOTAL_LOW = 3
/** The first page of the counters. */
export const COUNTERS = 1

/** A counter stays at this value. */
export const COUNT_MAX: number = 2 ** 32 - 1

const rows = new Rows(COUNTERS, 1)

export function sketchBytes(width: number, depth: number): number {
  return 4 * width * depth
}

/** Makes an empty sketch of a value without blocks. */
export function createSketch(blocks: Blocks, width: number, depth: number): void {
  beginSketch(blocks, width, depth)
  addArray(blocks, sketchBytes(width, depth))
}

/** `createSketch` without the counters, which must be the next array. */
export function beginSketch(blocks: Blocks, width: number, depth: number): void {
  addFields(blocks, [width, depth, 0, 0])
}

export function countOf(blocks: Blocks, bytes: Uint8Array, off: number, len: number): number {
  const depth = field(blocks, DEPTH) | 0
  rows.locate(blocks, field(blocks, WIDTH) | 0, depth, bytes, off, len)
  let least = COUNT_MAX
  for (let row = 0; row < depth; row++) {
    least = Math.min(least, wordAt(blocks, COUNTERS, rows.cell(row)) >>> 0)
  }
  return least
}

/** Raises an item's counters, but not the total, and returns its new count. */
export function raise(blocks: Blocks, bytes: Uint8Array, off: number, len: number, amount: number): number {
  const depth = field(blocks, DEPTH) | 0
  rows.locate(blocks, field(blocks, WIDTH) | 0, depth, bytes, off, len)
  let least = COUNT_MAX
  for (let row = 0; row < depth; row++) {
    const at = editWord(blocks, COUNTERS, rows.cell(row))
    const { words } = blocks
    const count = Math.min((words[at]! >>> 0) + amount, COUNT_MAX)
    words[at] = count
    least = Math.min(least, count)
  }
  return least
}

/** `amount` is a safe integer. */
export function addToTotal(blocks: Blocks, amount: number): void {
  const low = field(blocks, TOTAL_LOW) + (amount >>> 0)
  setField(blocks, TOTAL_LOW, low >>> 0)
  const carried = Math.floor(amount / 2 ** 32) + Math.floor(low / 2 ** 32)
  if (carried > 0) setField(blocks, TOTAL_HIGH, (field(blocks, TOTAL_HIGH) + carried) >>> 0)
}

/** The sum of all increments, modulo 2^64. */
export function totalOf(blocks: Blocks): bigint {
  return (BigInt(field(blocks, TOTAL_HIGH)) << 32n) | BigInt(field(blocks, TOTAL_LOW))
}

export function setTotal(blocks: Blocks, total: bigint): void {
  setField(blocks, TOTAL_HIGH, Number(BigInt.asUintN(32, total >> 32n)))
  setField(blocks, TOTAL_LOW, Number(BigInt.asUintN(32, total)))
}
