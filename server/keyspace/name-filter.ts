/**
 * A set of keys' names in bounded memory: Bloom filters of growing sizes, of which the last takes new names.
 * It never misses a name that was added. Of the others it claims fewer than one in a million up to 600,000
 * names, one in 2,000 at two million, and one in 40 at four million. Snapshots store the bits, so the hashes
 * and sizes are fixed.
 */
import { murmur32 } from '../../shared/bytes/murmur.ts'

/** In bytes. */
const SIZES = [2 ** 10, 2 ** 13, 2 ** 16, 2 ** 19, 2 ** 22]
const PROBES = 8

function bitOf(hash: number, bits: Uint8Array): number {
  return (Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d) >>> 7) & (8 * bits.length - 1)
}

export class NameFilter {
  private readonly layers: Buffer[] = []
  /** How many more bits of the last layer may be set: an eighth of all. */
  private room = 0

  /** From the result of `text`; null for anything else. */
  static parse(text: string): NameFilter | null {
    const filter = new NameFilter()
    let at = text.indexOf(' ') + 1
    filter.room = Number.parseInt(text, 10)
    for (const size of SIZES)
      if (at < text.length) filter.layers.push(Buffer.from(text.slice(at, (at += size)), 'latin1'))
    return at === text.length && filter.room <= (filter.layers.at(-1)?.length ?? 0) ? filter : null
  }

  text(): string {
    return `${this.room} ${this.layers.map(bits => bits.latin1Slice()).join('')}`
  }

  add(db: number, bytes: Uint8Array, off: number, len: number): void {
    const { layers } = this
    if (this.room <= 0 && layers.length < SIZES.length)
      layers.push(Buffer.alloc((this.room = SIZES[layers.length]!)))
    const bits = layers[layers.length - 1]!
    const first = murmur32(bytes, off, len, Math.imul(db, 0x9e3779b1))
    const step = murmur32(bytes, off, len, first) | 1
    for (let i = 0; i < PROBES; i++) {
      const bit = bitOf((first + Math.imul(i, step)) | 0, bits)
      this.room -= ~(bits[bit >>> 3]! >>> (bit & 7)) & 1
      bits[bit >>> 3]! |= 1 << (bit & 7)
    }
  }

  mayHave(db: number, bytes: Uint8Array, off: number, len: number): boolean {
    const first = murmur32(bytes, off, len, Math.imul(db, 0x9e3779b1))
    const step = murmur32(bytes, off, len, first) | 1
    return this.layers.some(bits => {
      for (let i = 0; i < PROBES; i++) {
        const bit = bitOf((first + Math.imul(i, step)) | 0, bits)
        if ((bits[bit >>> 3]! & (1 << (bit & 7))) === 0) return false
      }
      return true
    })
  }
}
