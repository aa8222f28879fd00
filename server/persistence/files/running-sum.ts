/**
 * The CRC32 of a file that grows, as it is written or loaded. It remembers the sum about every 64 KiB,
 * so that any range can be verified when it is read back.
 */
import { assert } from '../../../shared/bytes/assert.ts'
import { crc32Within } from '../../../shared/bytes/crc32.ts'
import type { Summed } from '../../engine/damage.ts'

const BLOCK = 64 * 1024

export const NO_BYTES: Summed = { size: 0, sum: 0 }

export class RunningSum implements Summed {
  size = 0
  sum = 0
  /** What a sync has covered. */
  durable: Summed = NO_BYTES
  /** How often the file was shortened. */
  cuts = 0
  private readonly known = [NO_BYTES]

  add(bytes: Uint8Array, from = 0, to: number = bytes.length): void {
    this.extend(to - from, crc32Within(bytes, from, to, this.sum))
  }

  /** The file has grown by that many bytes, and has this sum now. */
  extend(bytes: number, sum: number): void {
    this.size += bytes
    this.sum = sum
    if (this.size - this.known.at(-1)!.size >= BLOCK) this.known.push({ size: this.size, sum })
  }

  cutTo({ size, sum }: Summed): void {
    assert(size <= this.size, 'a cut makes no file longer')
    this.size = size
    this.sum = sum
    this.cuts++
    this.known.length = this.countUpTo(size)
    if (this.durable.size > size) this.durable = { size, sum }
  }

  /** The nearest place with a known sum that is not after that position. */
  before(position: number): Summed {
    return this.known[this.countUpTo(position) - 1]!
  }

  /** The nearest that is not before it. */
  after(position: number): Summed {
    return this.known[this.countUpTo(position - 1)] ?? { size: this.size, sum: this.sum }
  }

  private countUpTo(position: number): number {
    return 1 + this.known.findLastIndex(({ size }) => size <= position)
  }
}
