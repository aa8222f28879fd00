/** XXH32 with the seed 0, of bytes that come in pieces: the checksum in frames of LZ4. */
const P1 = 0x9e3779b1
const P2 = 0x85ebca77
const P3 = 0xc2b2ae3d
const P4 = 0x27d4eb2f
const P5 = 0x165667b1
const STRIPE = 16

const rotate = (n: number, bits: number): number => (n << bits) | (n >>> (32 - bits))

export class Xxh32 {
  private readonly lanes = Int32Array.of(P1 + P2, P2, 0, -P1)
  /** The bytes after the last whole stripe. */
  private rest = Buffer.alloc(0)
  private length = 0

  add(piece: Uint8Array): this {
    const { lanes } = this
    const bytes = Buffer.concat([this.rest, piece])
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
    const end = bytes.length - (bytes.length % STRIPE)
    for (let p = 0; p < end; p += 4) {
      const lane = (p >>> 2) & 3
      lanes[lane] = Math.imul(rotate(lanes[lane]! + Math.imul(view.getInt32(p, true), P2), 13), P1)
    }
    this.rest = bytes.subarray(end)
    this.length += piece.length
    return this
  }

  value(): number {
    const { lanes, length, rest } = this
    const merged = [1, 7, 12, 18].reduce((sum, bits, lane) => sum + rotate(lanes[lane]!, bits), 0)
    let hash = (length < STRIPE ? P5 : merged) + length
    let p = 0
    for (; p + 4 <= rest.length; p += 4)
      hash = Math.imul(rotate(hash + Math.imul(rest.readInt32LE(p), P3), 17), P4)
    for (; p < rest.length; p++) hash = Math.imul(rotate(hash + Math.imul(rest[p]!, P5), 11), P1)
    hash = Math.imul(hash ^ (hash >>> 15), P2)
    hash = Math.imul(hash ^ (hash >>> 13), P3)
    return (hash ^ (hash >>> 16)) >>> 0
  }
}
