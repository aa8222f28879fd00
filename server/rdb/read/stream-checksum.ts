/** The CRC64 of the bytes that pass through a cursor, compared with the one at the end of the stream. */
import { Crc64 } from '../../../shared/bytes/crc64.ts'
import type { RdbCursor } from './rdb-cursor.ts'

const CHECKSUM_LENGTH = 8

export class StreamChecksum {
  private readonly cursor: RdbCursor
  /** When false, nothing is computed and any checksum is accepted. */
  private readonly isOn: boolean
  private readonly crc = new Crc64()
  /** The checksum covers the stream up to this offset. */
  private summed = 0
  /** All entries were read; only the checksum is left, which is not part of itself. */
  private ending = false

  constructor(cursor: RdbCursor, isOn: boolean) {
    this.cursor = cursor
    this.isOn = isOn
  }

  /** Adds the bytes before window position `to`. */
  addUpTo(to: number): void {
    const { cursor } = this
    const from = this.summed - cursor.base
    if (to <= from) return
    if (this.isOn) this.crc.update(cursor.buf, from, to - from)
    this.summed = cursor.base + to
  }

  /** The bytes so far were not those of the stream. */
  restart(): void {
    this.crc.set(0, 0)
    this.summed = 0
  }

  /** Takes the known checksum of everything that has arrived. */
  adopt({ low, high }: Crc64): void {
    if (this.ending) return
    this.crc.set(low, high)
    this.summed = this.cursor.base + this.cursor.end
  }

  /**
   * Reads the checksum that follows the EOF opcode.
   * @throws RdbError
   */
  compare(): void {
    const { cursor } = this
    this.addUpTo(cursor.pos)
    this.ending = true
    cursor.require(CHECKSUM_LENGTH)
    const { buf, pos } = cursor
    const given = buf.subarray(pos, pos + CHECKSUM_LENGTH)
    // Eight zeros mean that the writer did not compute a checksum.
    if (this.isOn && given.some(b => b !== 0) && !this.crc.matches(buf, pos)) {
      const expected = this.crc.text()
      const got = Buffer.from(given).readBigUInt64LE().toString(16)
      const words = `Wrong RDB checksum expected: (${expected}) but got (${got}). Aborting now.`
      cursor.fail('wrong RDB checksum', cursor.offset(), words, 'checksum')
    }
    cursor.pos += CHECKSUM_LENGTH
  }
}
