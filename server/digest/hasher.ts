/**
 * The arithmetic of digests, which have 64 bits. They find accidents, and are no defence against a forger.
 */
import { copyBytes } from '../../shared/bytes/copy.ts'
import { viewedBuffer } from '../../shared/bytes/view.ts'
import { Xxh3 } from '../../shared/bytes/xxh3.ts'
import type { ItemWriter } from '../values/paged/paged-type.ts'
import type { Slice } from '../values/slice.ts'

/** Two int32. */
export interface Digest {
  readonly high: number
  readonly low: number
}

const BLOCK = 16 * 1024

export function digestText({ high, low }: Digest): string {
  return (high >>> 0).toString(16).padStart(8, '0') + (low >>> 0).toString(16).padStart(8, '0')
}

/** The digest of things whose order does not matter. */
export class Sum implements Digest {
  high = 0
  low = 0
  count = 0

  add({ high, low }: Digest): void {
    this.high = (this.high + high) | 0
    this.low = (this.low + low) | 0
    this.count++
  }

  clear(): void {
    this.high = this.low = this.count = 0
  }
}

/** The digest of a sequence of items: XXH3, chained over blocks. It ignores how a string is cut in pieces. */
export class Hasher implements ItemWriter {
  /** The bytes of all sequences so far: a measure of work. */
  taken = 0
  private readonly xxh3 = new Xxh3()
  private readonly block = viewedBuffer(BLOCK)
  private filled = 0
  /** The digest of the earlier blocks, and that of the last one. */
  private readonly chain = viewedBuffer(16)
  private isChained = false
  private readonly number = viewedBuffer(8)

  integer(n: number | bigint): void {
    const rounded = Number(n)
    this.double(rounded)
    if (typeof n === 'bigint' && BigInt(rounded) !== n) this.double(Number(n - BigInt(rounded)))
  }

  signed(n: number | bigint): void {
    this.integer(n)
  }

  /** Encodings differ in the sign of zero, and processors in the bits of NaN. */
  double(n: number): void {
    if (Number.isNaN(n)) this.number.fill(0xff)
    else this.number.view.setFloat64(0, n === 0 ? 0 : n, true)
    this.raw(this.number)
  }

  words(high: number, low: number): void {
    this.number.view.setInt32(0, low, true)
    this.number.view.setInt32(4, high, true)
    this.raw(this.number)
  }

  string(bytes: Uint8Array, off = 0, len: number = bytes.length - off): void {
    this.beginString(len)
    this.raw(bytes, off, len)
  }

  slice({ bytes, off, len }: Slice): void {
    this.string(bytes, off, len)
  }

  beginString(length: number): void {
    this.double(length)
  }

  raw(bytes: Uint8Array, off = 0, len: number = bytes.length - off): void {
    this.taken += len
    for (let at = off, end = off + len; at < end;) {
      const size = Math.min(end - at, BLOCK - this.filled)
      if (size === BLOCK) this.link(bytes, at, BLOCK)
      else {
        copyBytes(bytes, at, this.block, this.filled, size)
        this.filled += size
        if (this.filled === BLOCK) this.link(this.block, 0, BLOCK)
      }
      at += size
    }
  }

  /** Ends the sequence. The result is valid until the next item. */
  finish(): Digest {
    if (this.isChained) {
      this.link(this.block, 0, this.filled)
      this.chain.fill(0)
    } else this.xxh3.hash(this.block, 0, this.filled)
    this.filled = 0
    this.isChained = false
    return this.xxh3
  }

  private link(bytes: Uint8Array, off: number, len: number): void {
    this.hashInto(8, bytes, off, len)
    this.hashInto(0, this.chain, 0, this.chain.length)
    this.filled = 0
    this.isChained = true
  }

  private hashInto(at: number, bytes: Uint8Array, off: number, len: number): void {
    const { chain, xxh3 } = this
    xxh3.hash(bytes, off, len)
    chain.view.setInt32(at, xxh3.low, true)
    chain.view.setInt32(at + 4, xxh3.high, true)
  }
}
