/**
 * The requests of a connection from a write on that waits until the proxy has the earlier replies. They are
 * parsed and kept here, because the proxy's word comes after them.
 */
import type { Args } from '../../../shared/resp/args.ts'

/** Beyond so many bytes nothing waits: the client may write its whole pipeline before it reads. */
const BYTES_MAX = 32 << 20
const OVERHEAD_BYTES = 512

export class HeldRequests {
  bytes = 0
  /** The number of replies that they wait for; 0 if they may run. */
  private awaited = 0
  /** A wait for so many was given up. There is none until the proxy has them. */
  private givenUp = 0
  private requests: Args[] = []
  /** The first ones, in reverse order. */
  private front: Args[] = []
  /** The last that `next` has returned. */
  private running: Args | null = null

  get mayWait(): boolean {
    return this.givenUp === 0
  }

  /** `args` is the first request after that many replies. */
  wait(args: Args, replies: number): void {
    this.awaited = replies
    this.front.push(args === this.running ? args : args.clone())
    this.bytes += sizeOf(args)
  }

  /** Keeps a request if earlier ones wait. */
  takes(args: Args): boolean {
    if (this.awaited === 0) return false
    this.requests.push(args.clone())
    this.bytes += sizeOf(args)
    if (this.bytes > BYTES_MAX) this.giveUp()
    return true
  }

  acknowledge(replies: number): void {
    if (replies >= this.awaited) this.awaited = 0
    if (replies >= this.givenUp) this.givenUp = 0
  }

  /** Returns whether any have waited. */
  giveUp(): boolean {
    if (this.awaited === 0) return false
    this.givenUp = this.awaited
    this.awaited = 0
    return true
  }

  /** The next one that may run, or null. */
  next(): Args | null {
    this.running = null
    if (this.bytes === 0 || this.awaited > 0) return null
    if (this.front.length === 0) [this.front, this.requests] = [this.requests.reverse(), []]
    this.running = this.front.pop()!
    this.bytes -= sizeOf(this.running)
    return this.running
  }
}

function sizeOf({ argc, len }: Args): number {
  let size = OVERHEAD_BYTES
  for (let i = 0; i < argc; i++) size += len[i]! + 8
  return size
}
