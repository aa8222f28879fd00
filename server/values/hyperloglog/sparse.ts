/**
 * Registers as runs of equal values, for HyperLogLogs in which most are zero:
 *
 *   00nnnnnn           n + 1 registers that are zero
 *   01nnnnnn nnnnnnnn  the same with 14 bits, up to all registers
 *   1vvvvvnn           n + 1 registers, up to four, of rank v + 1, up to 32
 *
 * Runs are split and joined as in Redis, so that the bytes are the same.
 */
import type { FewRegisters } from './few-registers.ts'
import { HEADER, REGISTERS } from './form.ts'

const LONG = 0x40
const RANKED = 0x80
const ZEROS_MAX = 64
const RANKED_MAX = 4
/** The highest rank that a run can have. */
const SPARSE_RANK_MAX = 32
/** How many runs after a change are examined for adjacent ones that can be joined. */
const JOINED_AT_MOST = 5

const MOVED_SINGLY_MAX = 32

/** Results in place of a rank or a number of bytes. */
const TOO_LARGE = -8
export const CORRUPT = -9

/** Writes the runs of an empty HyperLogLog; returns its total length. */
export function writeSparseEmpty(bytes: Uint8Array, at: number): number {
  return writeZeros(bytes, at + HEADER, REGISTERS) - at
}

/**
 * Writes the runs of a HyperLogLog with a few registers, none of them adjacent; -1 when a rank is too high
 * for a run.
 */
export function writeSparse(bytes: Uint8Array, at: number, { count, indexes, ranks }: FewRegisters): number {
  let i = at + HEADER
  let next = 0
  for (let k = 0; k < count; k++) {
    const index = indexes[k]!
    const rank = ranks[k]!
    if (rank > SPARSE_RANK_MAX) return -1
    if (index > next) i = writeZeros(bytes, i, index - next)
    bytes[i++] = rankedRun(rank, 1)
    next = index + 1
  }
  if (next < REGISTERS) i = writeZeros(bytes, i, REGISTERS - next)
  return i - at
}

function runLength(bytes: Uint8Array, i: number): number {
  const byte = bytes[i]!
  if ((byte & RANKED) !== 0) return (byte & 3) + 1
  return ((byte & LONG) !== 0 ? ((byte & 0x3f) << 8) | bytes[i + 1]! : byte & 0x3f) + 1
}

/** Size of a run in bytes. */
function runSize(byte: number): number {
  return (byte & (RANKED | LONG)) === LONG ? 2 : 1
}

/** Rank of a run; 0 for zeros. */
function runRank(byte: number): number {
  return (byte & RANKED) !== 0 ? ((byte >>> 2) & 0x1f) + 1 : 0
}

function rankedRun(rank: number, length: number): number {
  return RANKED | ((rank - 1) << 2) | (length - 1)
}

/** Writes a run of zeros; returns the position after it. */
function writeZeros(bytes: Uint8Array, i: number, length: number): number {
  if (length > ZEROS_MAX) bytes[i++] = LONG | ((length - 1) >>> 8)
  bytes[i++] = (length - 1) & 0xff
  return i
}

/**
 * Calls `run` for each run, which has `size` bytes at `i`; false when the runs do not cover exactly all
 * registers.
 */
export function eachRun(
  bytes: Uint8Array,
  at: number,
  length: number,
  run: (rank: number, count: number, first: number, size: number) => void,
): boolean {
  let first = 0
  const end = at + length
  for (let i = at + HEADER; i < end;) {
    const size = runSize(bytes[i]!)
    if (i + size > end) return false
    const count = runLength(bytes, i)
    if (first + count > REGISTERS) return false
    run(runRank(bytes[i]!), count, first, size)
    first += count
    i += size
  }
  return first === REGISTERS
}

/**
 * Result of `sparseSeek`: the position of the register's run, of the run before it (or 0), and the first
 * registers of both.
 */
let runAt = 0
let runBefore = 0
let runFirst = 0
let beforeFirst = 0
/** Result of `sparsePlan`: the `madeLength` bytes that will replace the run. */
const made = new Uint8Array(5)
let madeLength = 0

/**
 * Finds the run of a register in the sparse HyperLogLog `bytes[at, at + length)`; returns the register's
 * rank, or CORRUPT when there is no such run. `resumes`: the last search was for a lower register of the same
 * HyperLogLog. This one then starts at the run before that one's, whose beginning no edit has moved.
 */
export function sparseSeek(
  bytes: Uint8Array,
  at: number,
  length: number,
  index: number,
  resumes = false,
): number {
  const end = at + length
  const skips = resumes && runBefore !== 0
  let first = skips ? beforeFirst : 0
  let before = at
  for (let i = at + (skips ? runBefore : HEADER); i < end;) {
    const byte = bytes[i]!
    let size = 1
    let count = (byte & 3) + 1
    if ((byte & RANKED) === 0) {
      size = runSize(byte)
      if (i + size > end) return CORRUPT
      count = runLength(bytes, i)
    }
    if (index < first + count) {
      // The runs were joined, and the one before them is not known.
      if (skips && before === at) return sparseSeek(bytes, at, length, index)
      beforeFirst = before === at ? 0 : first - runLength(bytes, before)
      runAt = i - at
      runBefore = before - at
      runFirst = first
      return runRank(byte)
    }
    before = i
    first += count
    i += size
  }
  return CORRUPT
}

/**
 * Prepares the replacement for the run that `sparseSeek` found, for a higher rank of the register. Returns by
 * how many bytes the HyperLogLog grows, or TOO_LARGE when no run can have that rank.
 */
export function sparsePlan(bytes: Uint8Array, at: number, index: number, rank: number): number {
  if (rank > SPARSE_RANK_MAX) return TOO_LARGE
  const i = at + runAt
  const old = runRank(bytes[i]!)
  const count = runLength(bytes, i)
  const last = runFirst + count - 1
  let n = 0
  if (index > runFirst) n = writeRun(n, old, index - runFirst)
  made[n++] = rankedRun(rank, 1)
  if (index < last) n = writeRun(n, old, last - index)
  madeLength = n
  return n - runSize(bytes[i]!)
}

/** Whether a HyperLogLog of `length` bytes may stay sparse after growing as planned. */
export function fitsSparse(length: number, growth: number, most: number): boolean {
  return growth !== TOO_LARGE && (growth <= 0 || length + growth <= most)
}

/**
 * Applies the prepared change to the same HyperLogLog, which may have moved and must have room to grow.
 * Returns its new length.
 */
export function sparseEdit(bytes: Uint8Array, at: number, length: number): number {
  const i = at + runAt
  const size = runSize(bytes[i]!)
  move(bytes, i + madeLength, i + size, at + length)
  for (let k = 0; k < madeLength; k++) bytes[i + k] = made[k]!
  const end = at + length + madeLength - size
  return join(bytes, at + (runBefore === 0 ? HEADER : runBefore), end) - at
}

/** Moves `bytes[from, end)` to `to`: usually so few bytes that a loop is fastest. */
function move(bytes: Uint8Array, to: number, from: number, end: number): void {
  if (end - from > MOVED_SINGLY_MAX) bytes.copyWithin(to, from, end)
  else if (to < from) for (let k = from; k < end; k++) bytes[k - from + to] = bytes[k]!
  else for (let k = end - 1; k >= from; k--) bytes[k - from + to] = bytes[k]!
}

/** Writes a run to `made`; returns the position after it. */
function writeRun(n: number, rank: number, length: number): number {
  if (rank === 0) return writeZeros(made, n, length)
  made[n] = rankedRun(rank, length)
  return n + 1
}

/**
 * Joins adjacent runs of equal rank near a change; `end` is the end of the HyperLogLog. Returns its new end.
 */
function join(bytes: Uint8Array, from: number, end: number): number {
  let i = from
  for (let left = JOINED_AT_MOST; i < end && left > 0; left--) {
    const byte = bytes[i]!
    const next = bytes[i + 1]!
    const same =
      (byte & RANKED) !== 0 && i + 1 < end && (next & RANKED) !== 0 && runRank(byte) === runRank(next)
    const sum = (byte & 3) + (next & 3) + 2
    if (!same || sum > RANKED_MAX) {
      i += runSize(byte)
      continue
    }
    bytes[i + 1] = rankedRun(runRank(byte), sum)
    move(bytes, i, i + 1, end)
    end--
  }
  return end
}
