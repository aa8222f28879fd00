/** The settings and counters of a paged value, as doubles in its block 0. Its type numbers them. */
import type { Blocks } from './blocks.ts'

const HEAD = 0

/** Appends fields; the first ones before any other block is added. */
export function addFields(blocks: Blocks, values: readonly number[]): void {
  const count = blocks.count === 0 ? 0 : fieldCount(blocks)
  if (count === 0) blocks.add(8 * values.length)
  const at = blocks.resize(HEAD, 8 * (count + values.length))
  blocks.doubles.set(values, (at >> 3) + count)
}

export function fieldCount(blocks: Blocks): number {
  return blocks.size(HEAD) >> 3
}

export function field(blocks: Blocks, i: number): number {
  const at = blocks.read(HEAD)
  return blocks.doubles[(at >> 3) + i]!
}

export function setField(blocks: Blocks, i: number, value: number): void {
  const at = blocks.edit(HEAD)
  blocks.doubles[(at >> 3) + i] = value
}

/** For counters. They stop at 2^53 - 1, because a load refuses more, and one may begin there. */
export function addToField(blocks: Blocks, i: number, amount: number): void {
  const at = blocks.edit(HEAD)
  const { doubles } = blocks
  doubles[(at >> 3) + i] = Math.min(doubles[(at >> 3) + i]! + amount, Number.MAX_SAFE_INTEGER)
}

/** Removes the last `count` fields, which are not all. */
export function removeFields(blocks: Blocks, count: number): void {
  blocks.resize(HEAD, blocks.size(HEAD) - 8 * count)
}
