/** The part of an accepted connection that stores what is sent while its barrier holds it back. */
import type { Keeper, ReplyBarrier } from '../../ports/transport.ts'

export abstract class HoldingConnection implements Keeper {
  /** May delay what is sent; null: nothing does. */
  barrier: ReplyBarrier | null = null
  /** Chunks that were sent but have to wait, their size in bytes, and what to do when they have left. */
  private readonly kept: Uint8Array[] = []
  protected keptBytes = 0
  protected afterKept: (() => void)[] = []

  abstract destroy(): void

  /** Sends a chunk that has waited. */
  protected abstract pass(bytes: Uint8Array): void

  /** Whether anything that was sent has to wait. */
  get keeps(): boolean {
    return this.kept.length > 0
  }

  /** Stores a copy, which waits. */
  protected keep(buf: Uint8Array, start: number, end: number): void {
    const copy = Buffer.allocUnsafe(end - start)
    copy.set(buf.subarray(start, end))
    this.kept.push(copy)
    this.keptBytes += copy.length
    this.barrier!.keep(this)
  }

  release(): void {
    const bytes = this.kept.shift()
    if (bytes === undefined) return
    this.keptBytes -= bytes.length
    this.pass(bytes)
    if (this.keeps) return
    const { afterKept } = this
    this.afterKept = []
    for (const act of afterKept) act()
  }
}
