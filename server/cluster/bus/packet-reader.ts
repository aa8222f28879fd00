/** Cuts the bytes of one link into packets. It holds only what has arrived, whatever length is announced. */
import { packetLength } from './decode.ts'
import { PREFIX_BYTES } from './packet.ts'

export class PacketReader {
  /** See `packetLength`. */
  publicationMax = 0
  /** Number of bytes of an incomplete packet. */
  held = 0
  private pieces: Buffer[] = []
  /** Length of that packet; 0 until its prefix is complete. */
  private length = 0;

  /**
   * The packets that `chunk` completes. Each is valid as long as `chunk` is.
   * @throws MalformedPacket
   */
  *read(chunk: Buffer): Generator<Buffer> {
    let rest = chunk
    for (;;) {
      const available = this.held + rest.length
      if (this.length === 0 && available >= PREFIX_BYTES) {
        const prefix = this.held === 0 ? rest : Buffer.concat([...this.pieces, rest], PREFIX_BYTES)
        this.length = packetLength(prefix, this.publicationMax)
      }
      if (this.length === 0 || available < this.length) break
      const last = rest.subarray(0, this.length - this.held)
      const packet = this.held === 0 ? last : Buffer.concat([...this.pieces, last])
      rest = rest.subarray(last.length)
      this.pieces = []
      this.held = 0
      this.length = 0
      yield packet
    }
    if (rest.length > 0) this.pieces.push(Buffer.from(rest))
    this.held += rest.length
  }
}
