/**
 * The part of an accepted connection that stores what is sent while its barrier holds it back, and keeps
 * everything that follows in order. Sockets, I/O threads and the simulation supply the rest.
 */
import { copyBytes } from '../bytes/copy.ts'
import { giveSpare, SPARE_MIN, takeSpare } from '../bytes/spare-buffers.ts'
import type { Keeper, ReplyBarrier } from '../ports/transport.ts'

/** See `Transport.unread`: what a turn's replies may add up to before they count, in bytes. */
export const IN_TRANSIT_BYTES: number = 32 * 1024

/** A long copy, at the start of a spare buffer. */
type Borrowed = { readonly spare: Uint8Array; readonly length: number }

export abstract class HoldingConnection implements Keeper {
  /** May delay what is sent; null: nothing does. */
  barrier: ReplyBarrier | null = null
  /** Chunks that were sent but have to wait, their size in bytes, and what to do when they have left. */
  private readonly kept: (Uint8Array | Borrowed)[] = []
  protected keptBytes = 0
  private afterKept: (() => void)[] = []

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

  share(bytes: Uint8Array): void {
    if (!this.keeps && !this.barrier?.holds()) this.pass(bytes)
    else if (this.writable) this.keep(bytes)
  }

  send(buf: Uint8Array, start: number, end: number): boolean {
    if (!this.keeps && !this.barrier?.holds()) return this.sendNow(buf, start, end)
    if (!this.writable) return true
    const length = end - start
    const spare = length < SPARE_MIN ? null : takeSpare(length)
    const copy = spare ?? Buffer.allocUnsafe(length)
    copyBytes(buf, start, copy, 0, length)
    this.keep(spare === null ? copy : { spare, length })
    return true
  }

  drained(callback: () => void): void {
    this.whenReleased(() => this.whenSent(callback))
  }

  end(linger = false): void {
    if (!linger) this.stopReading()
    this.whenReleased(() => this.endNow(linger))
  }

  protected whenReleased(act: () => void): void {
    if (this.keeps) this.afterKept.push(() => this.whenReleased(act))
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
    if (bytes instanceof Uint8Array) this.pass(bytes)
    else if (this.sendNow(bytes.spare, 0, bytes.length)) giveSpare(bytes.spare)
    if (this.keeps || this.afterKept.length === 0) return
    const { afterKept } = this
    this.afterKept = []
    for (const act of afterKept) act()
  }
}
