/**
 * Unpacks a file that Valkey 9.2 has compressed as a whole: `VCS`, a version, a codec, a zero and a kind, and
 * then one frame of LZ4 or Zstandard. The checksums of the frame replace that of RDB.
 */
import { RdbError } from '../rdb-error.ts'
import { MAGIC_COMPRESSED } from '../rdb-format.ts'
import type { Frame, Unpacked } from './frame.ts'
import { lz4Frame } from './lz4-frame.ts'
import { zstdFrame } from './zstd-frame.ts'

const ENVELOPE_BYTES = 7
const CODECS = new Map([
  [`${MAGIC_COMPRESSED}\x01\x01\x00\x01`, lz4Frame],
  [`${MAGIC_COMPRESSED}\x01\x02\x00\x01`, zstdFrame],
])

export class Compressed {
  done = false
  /** Number of compressed bytes so far. */
  offset = 0
  private readonly frame: Frame
  /** What the frame has asked for, and how much of it has arrived. */
  private wanted = Buffer.alloc(0)
  private filled = 0

  constructor(take: Unpacked['take']) {
    this.frame = enveloped({
      take,
      fail: what => {
        throw new RdbError(`${what} in the compressed data`, this.offset)
      },
    })
  }

  /**
   * Returns how many of the bytes belong to the frame.
   * @throws RdbError
   */
  push(bytes: Uint8Array): number {
    let taken = 0
    while (!this.done) {
      const piece = bytes.subarray(taken, taken + this.wanted.length - this.filled)
      this.wanted.set(piece, this.filled)
      this.filled += piece.length
      this.offset += piece.length
      taken += piece.length
      if (this.filled < this.wanted.length) break
      const next = this.frame.next(this.wanted)
      this.done = next.done === true
      this.wanted = Buffer.allocUnsafe(next.done ? 0 : next.value)
      this.filled = 0
    }
    return taken
  }
}

function* enveloped(out: Unpacked): Frame {
  const envelope = yield ENVELOPE_BYTES
  const frame = CODECS.get(envelope.toString('latin1'))
  if (frame === undefined)
    throw new RdbError(
      `can't handle Valkey's compression with the header ${envelope.toString('hex')}`,
      0,
      'version',
    )
  yield* frame(out)
}
