/**
 * The CRC32 of a file that grows, as it is written or loaded. It remembers the sum at the end of each block,
 * so that any range can be verified when it is read back.
 */
import { assert } from '../../../shared/bytes/assert.ts'
import { crc32 } from '../../../shared/bytes/crc32.ts'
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
  private readonly blocks = [0]

  add(bytes: Uint8Array): void {
    for (let from = 0; from < bytes.length; ) {
      const n = Math.min(bytes.length - from, BLOCK - (this.size % BLOCK))
      this.sum = crc32(n === bytes.length ? bytes : bytes.subarray(from, from + n), this.sum)
      this.size += n
      from += n
      if (this.size % BLOCK === 0) this.blocks.push(this.sum)
    }
  }

  cutTo({ size, sum }: Summed): void {
    assert(size <= this.size, 'a cut makes no file longer')
    this.size = size
    this.sum = sum
    this.cuts++
    this.blocks.length = 1 + Math.floor(size / BLOCK)
    if (this.durable.size > size) this.durable = { size, sum }
  }

  /** The nearest place with a known sum that is not after that position. */
  before(position: number): Summed {
    const block = Math.floor(position / BLOCK)
    return { size: block * BLOCK, sum: this.blocks[block]! }
  }

  /** The nearest that is not before it. */
  after(position: number): Summed {
    const end = Math.ceil(position / BLOCK) * BLOCK
    return end < this.size ? this.before(end) : { size: this.size, sum: this.sum }
  }
}
