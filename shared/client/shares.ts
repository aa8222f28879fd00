/**
 * A *share* is output that is stored once for many connections: a long message, or a large value that many
 * read. Transports keep a reference to it, so its bytes do not change until all have sent it.
 */
import { giveSpare, takeSpare } from '../bytes/spare-buffers.ts'

/** What a connection's reference to a share takes on the heap. */
export const REFERENCE_BYTES = 256

export interface Share {
  readonly bytes: Uint8Array
  readonly all: Shares
  /** The references that wait in connections. */
  holders: number
  /** Where a value was when it was copied; 0 for a message. */
  readonly place: number
  /** The buffer of a value, to be used again; null if somebody may refer to it without being a holder. */
  spare: Uint8Array | null
}

export class Shares {
  /** Those of the shares that wait in any connection. */
  bytes = 0
  private readonly values = new Map<number, Share>()

  ofMessage(message: Uint8Array): Share {
    const bytes = Buffer.allocUnsafeSlow(message.length)
    bytes.set(message)
    return { bytes, all: this, holders: 0, place: 0, spare: null }
  }

  /** The place only finds a candidate: the value may have changed there. The caller must hold the share. */
  ofValue(value: Uint8Array): Share {
    const place = value.byteOffset + value.length
    const known = this.values.get(place)
    if (known !== undefined && Buffer.compare(known.bytes, value) === 0) return known
    const spare = takeSpare(value.length)
    spare.set(value)
    return { bytes: spare.subarray(0, value.length), all: this, holders: 0, place, spare }
  }

  hold(share: Share): void {
    if (share.holders++ > 0) return
    this.bytes += share.bytes.length
    if (share.place > 0) this.values.set(share.place, share)
  }

  release(share: Share): void {
    if (--share.holders > 0) return
    this.bytes -= share.bytes.length
    if (this.values.get(share.place) === share) this.values.delete(share.place)
    if (share.spare !== null) giveSpare(share.spare)
  }
}

/** The shares in the output of one connection. An offset counts all bytes of that output. */
export class HeldShares {
  readonly references: { readonly share: Share; readonly end: number }[] = []
  private bytes = 0

  add(share: Share, end: number): void {
    share.all.hold(share)
    this.references.push({ share, end })
    this.bytes += share.bytes.length
  }

  /**
   * The output has left up to that offset. Returns how many bytes of shares follow it.
   * @param isSure false for a connection that is closing, whose transport may still be sending them
   */
  after(offset: number, isSure: boolean): number {
    const { references } = this
    while (references.length > 0) {
      const { share, end } = references[0]!
      if (end > offset) return this.bytes - Math.max(0, share.bytes.length - (end - offset))
      references.shift()
      this.bytes -= share.bytes.length
      if (!isSure) share.spare = null
      share.all.release(share)
    }
    return 0
  }
}
