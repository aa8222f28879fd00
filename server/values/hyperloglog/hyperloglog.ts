/**
 * HyperLogLogs (Flajolet et al., 2007), byte for byte like Redis's. `load` copies one into this object, where
 * it is changed; the caller then stores `bytes[0, length)`.
 */
import { copyBytes } from '../../../shared/bytes/copy.ts'
import { Murmur } from '../../../shared/bytes/murmur.ts'
import { type Viewed, viewOf, withView } from '../../../shared/bytes/view.ts'
import { denseHistogram, denseMerge, densePut, densePutAll, denseRaise, ranksHistogram } from './dense.ts'
import { estimate } from './estimate.ts'
import type { FewRegisters } from './few-registers.ts'
import {
  copyHeader,
  DENSE,
  DENSE_LENGTH,
  encodingOf,
  forgetCardinality,
  INDEX_BITS,
  RANK_MAX,
  REGISTERS,
  SPARSE,
  writeHeader,
} from './form.ts'
import {
  CORRUPT,
  eachRun,
  fitsSparse,
  sparseEdit,
  sparsePlan,
  sparseSeek,
  writeSparse,
  writeSparseEmpty,
} from './sparse.ts'

const SEED = 0xadc83b19 | 0
const INDEX_MASK = REGISTERS - 1
/** A sparse HyperLogLog may grow by three bytes before it is found to be too large. */
const SPARE = 3

function room(bytes: number): Viewed {
  return withView(Buffer.alloc(bytes))
}

export class HyperLogLog {
  /** The current HyperLogLog. */
  bytes: Viewed
  length: number
  /** Results of `hash`. */
  index: number
  rank: number
  private spare: Viewed
  private readonly murmur: Murmur
  private readonly histogram: Int32Array

  constructor() {
    this.bytes = room(DENSE_LENGTH + SPARE)
    this.length = 0
    this.index = 0
    this.rank = 0
    this.spare = room(DENSE_LENGTH + SPARE)
    this.murmur = new Murmur()
    this.histogram = new Int32Array(64)
  }

  get isSparse(): boolean {
    return encodingOf(this.bytes, 0) === SPARSE
  }

  /** Creates an empty HyperLogLog. */
  create(): void {
    writeHeader(this.bytes, 0, SPARSE)
    this.length = writeSparseEmpty(this.bytes, 0)
  }

  /**
   * Creates a HyperLogLog with these registers. False when they must be raised one by one, in order of
   * arrival, or need more than `sparseMax` bytes.
   */
  createOf(registers: FewRegisters, sparseMax: number): boolean {
    if (registers.hasNeighbours) return false
    writeHeader(this.bytes, 0, SPARSE)
    this.length = writeSparse(this.bytes, 0, registers)
    return this.length >= 0 && this.length <= sparseMax
  }

  /** Loads a copy. */
  load(bytes: Uint8Array, at: number, length: number): void {
    if (this.bytes.length < length + SPARE) this.bytes = room(length + SPARE)
    copyBytes(bytes, at, this.bytes, 0, length)
    this.length = length
  }

  /** Computes the register of an element, `index`, and the rank for it, `rank`. */
  hash(bytes: Uint8Array, off: number, len: number): void {
    const { murmur } = this
    murmur.hash(bytes, off, len, SEED)
    const { high, low } = murmur
    // The bits above the index, followed by a one: the rank is the position of the lowest one bit.
    const restLow = (low >>> INDEX_BITS) | (high << (32 - INDEX_BITS))
    const restHigh = (high >>> INDEX_BITS) | (1 << (RANK_MAX - 1 - 32))
    const zeros = restLow !== 0 ? 31 - Math.clz32(restLow & -restLow) : 63 - Math.clz32(restHigh & -restHigh)
    this.index = low & INDEX_MASK
    this.rank = zeros + 1
  }

  /**
   * Raises a register; returns whether that changed it, or null when the bytes are not a valid HyperLogLog. A
   * sparse one that would exceed `sparseMax` bytes becomes dense. See `sparseSeek` for `resumes`.
   */
  raise(index: number, rank: number, sparseMax: number, resumes = false): boolean | null {
    if (!this.isSparse) return denseRaise(this.bytes, 0, index, rank)
    const old = sparseSeek(this.bytes, 0, this.length, index, resumes)
    if (old === CORRUPT) return null
    if (old >= rank) return false
    const growth = sparsePlan(this.bytes, 0, index, rank)
    if (!fitsSparse(this.length, growth, sparseMax)) {
      return this.makeDense() ? denseRaise(this.bytes, 0, index, rank) : null
    }
    this.length = sparseEdit(this.bytes, 0, this.length)
    if (this.bytes.length < this.length + SPARE) this.enlarge()
    return true
  }

  /** Raises the registers in order to `ranks`, of which none is lower; false when the bytes are invalid. */
  raiseAll(ranks: Uint8Array, sparseMax: number): boolean {
    const view = viewOf(ranks)
    let resumes = false
    for (let i = 0; i < REGISTERS && this.isSparse; i++) {
      while (i < REGISTERS - 8 && (view.getInt32(i, true) | view.getInt32(i + 4, true)) === 0) i += 8
      if (ranks[i] === 0) continue
      if (this.raise(i, ranks[i]!, sparseMax, resumes) === null) return false
      resumes = true
    }
    if (!this.isSparse) densePutAll(this.bytes, 0, ranks)
    return true
  }

  private enlarge(): void {
    const { bytes } = this
    this.bytes = room(2 * bytes.length)
    this.bytes.set(bytes)
  }

  /** Marks the cached cardinality as out of date. */
  forgetCardinality(): void {
    forgetCardinality(this.bytes, 0)
  }

  /** Converts a sparse HyperLogLog to a dense one; false, and unchanged, when its bytes are invalid. */
  makeDense(): boolean {
    const { bytes, spare } = this
    copyHeader(bytes, 0, spare, 0, DENSE)
    spare.fill(0, 16)
    const whole = eachRun(bytes, 0, this.length, (rank, count, first) => {
      if (rank > 0) for (let i = first; i < first + count; i++) densePut(spare, 0, i, rank)
    })
    if (!whole) return false
    this.bytes = spare
    this.spare = bytes.length === spare.length ? bytes : room(DENSE_LENGTH + SPARE)
    this.length = DENSE_LENGTH
    return true
  }

  /**
   * Computes the cardinality of the HyperLogLog at `bytes[at, at + length)`; -1 when its bytes are invalid.
   */
  count(bytes: Uint8Array, at: number, length: number): number {
    const { histogram } = this
    histogram.fill(0)
    if (encodingOf(bytes, at) === DENSE) denseHistogram(bytes, at, histogram)
    else {
      const whole = eachRun(bytes, at, length, (rank, count) => {
        histogram[rank]! += count
      })
      if (!whole) return -1
    }
    return estimate(histogram)
  }

  /** Computes the cardinality for registers of one byte each. */
  countRanks(ranks: Uint8Array): number {
    const { histogram } = this
    histogram.fill(0)
    ranksHistogram(ranks, histogram)
    return estimate(histogram)
  }

  /**
   * Raises each entry of `ranks`, a byte per register, to the registers in `bytes[at, at + length)`; false
   * when these bytes are invalid.
   */
  merge(bytes: Uint8Array, at: number, length: number, ranks: Uint8Array): boolean {
    if (encodingOf(bytes, at) === DENSE) {
      denseMerge(bytes, at, ranks)
      return true
    }
    return eachRun(bytes, at, length, (rank, count, first) => {
      if (rank > 0) for (let i = first; i < first + count; i++) if (rank > ranks[i]!) ranks[i] = rank
    })
  }

  /** The runs of a sparse HyperLogLog as text, `Z:100 v:3,2 z:5` (PFDEBUG DECODE), whether valid or not. */
  describe(): string {
    const words: string[] = []
    eachRun(this.bytes, 0, this.length, (rank, count, _, size) => {
      words.push(rank > 0 ? `v:${rank},${count}` : `${size === 2 ? 'Z' : 'z'}:${count}`)
    })
    return words.join(' ')
  }
}
