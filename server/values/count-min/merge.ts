/** The weighted sum of count-min sketches of one shape, a page at a time: first checked, then written. */
import type { Blocks } from '../paged/blocks.ts'
import { field } from '../paged/fields.ts'
import { editWord, PAGE_WORDS } from '../paged/flat-array.ts'
import { COUNT_MAX, COUNTERS, DEPTH, setTotal, totalOf, WIDTH } from './count-min.ts'

export interface Term {
  readonly root: number
  readonly weight: bigint
}

const exactSums = new Float64Array(PAGE_WORDS)
const sums = new Int32Array(PAGE_WORDS)

/**
 * Replaces the sketch at the root `target`, which may be among the terms. False if a counter or the total
 * would leave its range, or the products for a counter come near 2^53: nothing has changed then.
 */
export function merge(blocks: Blocks, target: number, terms: readonly Term[]): boolean {
  const total = terms.reduce((sum, { root, weight }) => sum + totalOf(blocks.open(root)) * weight, 0n)
  if (total < 0n || total >= 2n ** 63n) return false
  const counters = field(blocks, WIDTH) * field(blocks, DEPTH)
  const pages = Math.ceil(counters / PAGE_WORDS)
  for (let page = 0; page < pages; page++) if (!fits(blocks, terms, COUNTERS + page)) return false
  for (let page = 0; page < pages; page++) {
    const length = blocks.size(COUNTERS + page) >> 2
    sums.fill(0, 0, length)
    eachTerm(blocks, terms, COUNTERS + page, addWrapping)
    const at = editWord(blocks.open(target), COUNTERS, page * PAGE_WORDS)
    blocks.words.set(sums.subarray(0, length), at)
  }
  setTotal(blocks, total)
  return true
}

/** Whether the sums of the block n are counts. Mostly a bound shows that, which costs less than the sums. */
function fits(blocks: Blocks, terms: readonly Term[], n: number): boolean {
  let bound = 0
  let subtracts = false
  eachTerm(blocks, terms, n, (counters, weight) => {
    bound += Math.abs(weight) * allBits(counters)
    subtracts ||= weight < 0
  })
  if (bound <= COUNT_MAX && !subtracts) return true
  if (bound > Number.MAX_SAFE_INTEGER) return false
  const length = blocks.size(n) >> 2
  exactSums.fill(0, 0, length)
  eachTerm(blocks, terms, n, addExactly)
  for (let i = 0; i < length; i++) if (exactSums[i]! < 0 || exactSums[i]! > COUNT_MAX) return false
  return true
}

/** Visits the block n of each term, unless it is blank. */
function eachTerm(
  blocks: Blocks,
  terms: readonly Term[],
  n: number,
  visit: (counters: Int32Array, weight: number) => void,
): void {
  for (const { root, weight } of terms) {
    if (blocks.open(root).isBlank(n)) continue
    const at = blocks.read(n) >> 2
    visit(blocks.words.subarray(at, at + (blocks.size(n) >> 2)), Number(weight))
  }
}

/** At least the greatest counter, and less than twice that. */
function allBits(counters: Int32Array): number {
  let bits = 0
  for (let i = 0; i < counters.length; i++) bits |= counters[i]!
  return bits >>> 0
}

function addExactly(counters: Int32Array, weight: number): void {
  for (let i = 0; i < counters.length; i++) exactSums[i]! += (counters[i]! >>> 0) * weight
}

/** Modulo 2^32, which is exact for sums that fit. */
function addWrapping(counters: Int32Array, weight: number): void {
  const factor = weight | 0
  for (let i = 0; i < counters.length; i++) sums[i]! += Math.imul(counters[i]!, factor)
}
