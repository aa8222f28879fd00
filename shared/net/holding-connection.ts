/**
 * The part of an accepted connection that stores what is sent while its barrier holds it back, and keeps
 * everything that follows in order. Sockets, I/O threads and the simulation supply the rest.
 *
 * A transport that would copy a share, as TLS does, is fed a piece at a time.
 */
import { copyBytes } from '../bytes/copy.ts'
import { giveSpare, SPARE_MIN, takeSpare } from '../bytes/spare-buffers.ts'
import type { Keeper, ReplyBarrier } from '../ports/transport.ts'

/** See `Transport.unread`: what a turn's replies may add up to before they count, in bytes. */
export const IN_TRANSIT_BYTES: number = 32 * 1024

const PIECE_BYTES = 64 * 1024

/** A long copy, at the start of a spare buffer. */
type Borrowed = { readonly spare: Uint8Array; readonly length: number }

export abstract class HoldingConnection implements Keeper {
  /** May delay what is sent; null: nothing does. */
  barrier: ReplyBarrier | null = null
  /** Chunks that were sent but have to wait, their size in bytes, and what to do when they have left. */
  private readonly kept: (Uint8Array | Borrowed)[] = []
  protected keptBytes = 0
  private afterKept: (() => void)[] = []
  /** The rest of the share that is being fed, and what has followed it. They count in `keptBytes`. */
  private readonly unfed: Uint8Array[] = []

  abstract destroy(): void
  abstract pending(): number

  /** Whether bytes that are sent can still leave. */
  protected abstract readonly writable: boolean
  /** `Transport.send`, `drained` and `end`, when nothing is stored. */
  protected abstract sendNow(buf: Uint8Array, start: number, end: number): boolean
  protected abstract whenSent(callback: () => void): void
  protected abstract endNow(linger: boolean): void
  protected abstract stopReading(): void
  /** Sends a chunk that has waited, which need not be copied. */
  protected abstract pass(bytes: Uint8Array): void

  /** Whether anything that was sent has to wait. */
  get keeps(): boolean {
    return this.kept.length > 0
  }

  get isBlocked(): boolean {
    return this.pending() > this.keptBytes
  }

  /** Whether `pass` keeps only a reference to what has to wait. */
  protected get refers(): boolean {
    return false
  }

  share(bytes: Uint8Array): void {
    if (!this.keeps && !this.barrier?.holds()) this.passInOrder(bytes)
    else if (this.writable) this.keep(bytes)
  }

  send(buf: Uint8Array, start: number, end: number): boolean {
    if (!this.keeps && !this.barrier?.holds()) return this.sendInOrder(buf, start, end)
    if (!this.writable) return true
    const length = end - start
    const spare = length < SPARE_MIN ? null : takeSpare(length)
    const copy = spare ?? Buffer.allocUnsafe(length)
    copyBytes(buf, start, copy, 0, length)
    this.keep(spare === null ? copy : { spare, length })
    return true
  }

  private sendInOrder(buf: Uint8Array, start: number, end: number): boolean {
    if (this.unfed.length === 0) return this.sendNow(buf, start, end)
    this.passInOrder(Buffer.copyBytesFrom(buf, start, end - start))
    return true
  }

  private passInOrder(bytes: Uint8Array): void {
    if (this.unfed.length === 0 && (bytes.length < SPARE_MIN || this.refers)) return this.pass(bytes)
    if (!this.writable) return
    this.keptBytes += bytes.length
    if (this.unfed.push(bytes) === 1) this.feed()
  }

  private feed(): void {
    const { unfed } = this
    while (unfed.length > 0) {
      if (this.pending() - this.keptBytes >= PIECE_BYTES) return this.whenSent(() => this.feed())
      const bytes = unfed[0]!
      const piece = bytes.subarray(0, PIECE_BYTES)
      if (piece.length === bytes.length) unfed.shift()
      else unfed[0] = bytes.subarray(PIECE_BYTES)
      this.keptBytes -= piece.length
      this.pass(piece)
    }
    this.actIfReleased()
  }

  drained(callback: () => void): void {
    this.whenReleased(() => this.whenSent(callback))
  }

  end(linger = false): void {
    if (!linger) this.stopReading()
    this.whenReleased(() => this.endNow(linger))
  }

  protected whenReleased(act: () => void): void {
    if (this.keeps || this.unfed.length > 0) this.afterKept.push(() => this.whenReleased(act))
    else act()
  }

  private keep(bytes: Uint8Array | Borrowed): void {
    this.kept.push(bytes)
    this.keptBytes += bytes.length
    this.barrier!.keep(this)
  }

  release(): void {
    const bytes = this.kept.shift()
    if (bytes === undefined) return
    this.keptBytes -= bytes.length
    if (bytes instanceof Uint8Array) this.passInOrder(bytes)
    else if (this.sendInOrder(bytes.spare, 0, bytes.length)) giveSpare(bytes.spare)
    this.actIfReleased()
  }

  private actIfReleased(): void {
    if (this.keeps || this.afterKept.length === 0) return
    const { afterKept } = this
    this.afterKept = []
    for (const act of afterKept) act()
  }
}
