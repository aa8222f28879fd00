/**
 * A run of samples in the order of their times: a block for its header, and one for its data. That is either
 * Gorilla's bits, or *plain*: two doubles for each sample.
 *
 * A chunk's `size` is what Redis would have allocated for it, and decides when it is full. So both make the
 * same chunks, and retention, which removes whole chunks, leaves the same samples. The block of data only
 * grows to that size as samples arrive.
 */

import type { Blocks } from '../paged/blocks.ts'
import { work } from '../work.ts'
import { Gorilla, SAMPLE_BYTES_MAX } from './gorilla.ts'
import { Samples } from './samples.ts'

/** The header in doubles, and then in words. */
const FIRST_TIME = 0
const LAST_TIME = 1
const INTERVAL = 2
const FIRST_LOW = 6
const FIRST_HIGH = 7
const LAST_LOW = 8
const LAST_HIGH = 9
const DATA = 10
const SIZE = 11
const COUNT = 12
const BITS = 13
const LEADING = 14
const TRAILING = 15
const HEADER_BYTES = 64

export const PLAIN_SAMPLE_BYTES = 16
const FIRST_DATA_BYTES = 32
/** By how much a full compressed chunk grows for a sample that belongs into it. */
const GROWTH_BYTES = 32
const NAN_HIGH = 0x7ff80000

/** Converts between a value and its halves. */
const one = new Samples()

/** A flyweight. Changes go to its fields, and `store` writes them to the header. */
export class Chunk {
  isPlain = false
  /** The number of the header's block, by which a series knows the chunk. */
  id = 0
  size = 0
  firstTime = 0
  firstHigh = 0
  firstLow = 0
  /** The state after the last sample. A plain chunk uses only the count, the time and the value. */
  readonly end: Gorilla = new Gorilla()
  /** The number of the block of data. */
  data = 0
  /** The state before the first sample that `read` returned. */
  private readonly mark = new Gorilla()
  private readonly cursor = new Gorilla()
  private readonly blocks: Blocks

  constructor(blocks: Blocks) {
    this.blocks = blocks
  }

  open(id: number): this {
    const { blocks, end } = this
    const w = blocks.read(id) >> 2
    const { words, doubles } = blocks
    this.id = id
    this.firstTime = doubles[(w >> 1) + FIRST_TIME]!
    end.time = doubles[(w >> 1) + LAST_TIME]!
    end.interval = doubles[(w >> 1) + INTERVAL]!
    this.firstLow = words[w + FIRST_LOW]!
    this.firstHigh = words[w + FIRST_HIGH]!
    end.low = words[w + LAST_LOW]!
    end.high = words[w + LAST_HIGH]!
    this.data = words[w + DATA]!
    this.size = words[w + SIZE]!
    end.count = words[w + COUNT]!
    end.bits = words[w + BITS]!
    end.leading = words[w + LEADING]!
    end.trailing = words[w + TRAILING]!
    return this
  }

  store(): void {
    const { blocks, end } = this
    const w = blocks.edit(this.id) >> 2
    const { words, doubles } = blocks
    doubles[(w >> 1) + FIRST_TIME] = this.firstTime
    doubles[(w >> 1) + LAST_TIME] = end.time
    doubles[(w >> 1) + INTERVAL] = end.interval
    words[w + FIRST_LOW] = this.firstLow
    words[w + FIRST_HIGH] = this.firstHigh
    words[w + LAST_LOW] = end.low
    words[w + LAST_HIGH] = end.high
    words[w + DATA] = this.data
    words[w + SIZE] = this.size
    words[w + COUNT] = end.count
    words[w + BITS] = end.bits
    words[w + LEADING] = end.leading
    words[w + TRAILING] = end.trailing
  }

  /** Opens a new, empty chunk. */
  create(size: number, dataBytes = FIRST_DATA_BYTES): this {
    this.id = this.blocks.add(HEADER_BYTES)
    this.data = this.blocks.add(Math.min(size, dataBytes))
    this.size = size
    this.empty()
    return this
  }

  destroy(): void {
    this.blocks.remove(this.id)
    this.blocks.remove(this.data)
  }

  /** 0 for an empty chunk, like `end.time`. */
  get lastValue(): number {
    one.halves[0] = this.end.low
    one.halves[1] = this.end.high
    return one.values[0]!
  }

  /** The bytes of data that hold samples. */
  get usedBytes(): number {
    return this.isPlain ? this.end.count * PLAIN_SAMPLE_BYTES : ((this.end.bits + 63) >> 6) << 3
  }

  /** Adds a sample after the others; false if the chunk is full. */
  append(time: number, value: number): boolean {
    const { end } = this
    one.values[0] = value
    const low = Number.isNaN(value) ? 0 : one.halves[0]!
    const high = Number.isNaN(value) ? NAN_HIGH : one.halves[1]!
    if (this.isPlain) {
      if (this.usedBytes + PLAIN_SAMPLE_BYTES > this.size) return false
      const at = this.editData(PLAIN_SAMPLE_BYTES) + this.usedBytes
      const { words, doubles } = this.blocks
      doubles[at >> 3] = end.time = time
      words[(at >> 2) + 2] = end.low = low
      words[(at >> 2) + 3] = end.high = high
      if (end.count++ > 0) return true
    } else if (end.count > 0) {
      const base = this.editData(SAMPLE_BYTES_MAX) >> 2
      return end.write(this.blocks.words, base, 8 * this.size, time, high, low)
    } else end.begin(time, high, low)
    this.firstTime = time
    this.firstHigh = high
    this.firstLow = low
    return true
  }

  /** `append`, for which a full chunk grows. */
  push(time: number, value: number): void {
    while (!this.append(time, value)) this.size += this.isPlain ? PLAIN_SAMPLE_BYTES : GROWTH_BYTES
  }

  /** Pushes the samples from index `from` on. */
  pushAll({ times, values, halves, count }: Samples, from: number): void {
    const { blocks, end } = this
    for (let i = from; i < count;) {
      this.push(times[i]!, values[i++]!)
      if (this.isPlain) continue
      // As many as fit into the block as it is.
      const base = blocks.edit(this.data) >> 2
      const { words } = blocks
      const bitsMax = 8 * blocks.size(this.data)
      while (i < count && end.write(words, base, bitsMax, times[i]!, halves[2 * i + 1]!, halves[2 * i]!)) i++
    }
  }

  /** Replaces the contents of `out` by the samples from time `from` to time `to`. */
  read(from: number, to: number, out: Samples): void {
    const { blocks, mark, cursor, end } = this
    out.clear(end.count)
    mark.count = 0
    if (end.count === 0) return
    if (this.isPlain) return this.readPlain(from, to, out)
    const base = blocks.read(this.data) >> 2
    cursor.begin(this.firstTime, this.firstHigh, this.firstLow)
    if (this.firstTime < from) {
      cursor.read(blocks.words, base, end.count, from - 1, out)
      mark.copy(cursor)
      out.count = 0
    } else if (this.firstTime <= to) {
      out.count = 1
      out.times[0] = this.firstTime
      out.halves[0] = this.firstLow
      out.halves[1] = this.firstHigh
    }
    cursor.read(blocks.words, base, end.count, to, out)
    work.steps += cursor.count >> 2
  }

  /** Removes the samples from the `from` of the last `read` on. */
  truncate(): void {
    const { blocks, mark, end, usedBytes } = this
    if (mark.count === 0) this.empty()
    else end.copy(mark)
    const at = blocks.edit(this.data)
    if (this.isPlain) blocks.bytes.fill(0, at + this.usedBytes, at + usedBytes)
    else if (end.bits < 8 * usedBytes) {
      blocks.bytes[at + (end.bits >> 3)]! &= ~(-1 << (end.bits & 7))
      blocks.bytes.fill(0, at + (end.bits >> 3) + 1, at + usedBytes)
    }
  }

  /** Gives up the size that the samples do not need, as far as Redis does after a split. */
  shrink(): void {
    const bytes = (this.end.bits + 7) >> 3
    if (this.isPlain) this.size = this.usedBytes
    else if (this.size - bytes > 1) this.size = ((bytes + 1) | 7) + 1
    if (this.blocks.size(this.data) > this.size) this.blocks.resize(this.data, this.size)
  }

  /**
   * For compressed data from outside, of which only the first sample, the count and the number of bits are
   * known: reads all samples, and completes `end`. False if the data does not agree with those numbers.
   */
  decodeAll(out: Samples): boolean {
    const { cursor, end } = this
    this.read(0, Number.POSITIVE_INFINITY, out)
    if (cursor.count !== end.count || cursor.bits !== end.bits) return false
    // Clears the bits after the last sample.
    this.mark.copy(cursor)
    this.truncate()
    return true
  }

  private empty(): void {
    this.firstTime = this.firstHigh = this.firstLow = 0
    this.end.begin(0, 0, 0)
    this.end.count = 0
  }

  private readPlain(from: number, to: number, out: Samples): void {
    const { blocks, mark } = this
    const { count } = this.end
    const base = blocks.read(this.data) >> 3
    const { doubles, words } = blocks
    let first = 0
    for (let last = count; first < last;) {
      const middle = (first + last) >> 1
      if (doubles[base + 2 * middle]! < from) first = middle + 1
      else last = middle
    }
    if (first > 0) {
      const before = base + 2 * first - 2
      mark.begin(doubles[before]!, words[2 * before + 3]!, words[2 * before + 2]!)
      mark.count = first
    }
    const { times, values } = out
    let n = 0
    for (let at = base + 2 * first; first + n < count && doubles[at]! <= to; at += 2, n++) {
      times[n] = doubles[at]!
      values[n] = doubles[at + 1]!
    }
    out.count = n
    work.steps += n >> 2
  }

  /** Edits the data, with room for `more` bytes as far as the size allows. */
  private editData(more: number): number {
    const { blocks, data, size } = this
    const room = blocks.size(data)
    if (room >= size || this.usedBytes + more <= room) return blocks.edit(data)
    return blocks.resize(data, Math.min(size, 2 * room + (room < FIRST_DATA_BYTES ? FIRST_DATA_BYTES : 0)))
  }
}
