/**
 * The replies that the running task has received. While they are small they are buffered, and the task builds
 * its reply when it has all of them, so an error from any shard can still become that reply. Once they are
 * large, an `Assembler` streams the reply instead, and only the shard that has its next bytes is read.
 */
import type { ByteQueue } from '../../../shared/bytes/byte-queue.ts'
import type { Budget } from '../budget.ts'
import { WINDOW } from '../flow.ts'
import { Assembler, type ReplyLayout } from './assembler.ts'
import type { Call } from './call.ts'
import type { Leg } from './leg.ts'
import type { Legs } from './legs.ts'
import { wholeRepliesMax } from './sizes.ts'

/**
 * When this many bytes of replies wait for an earlier reply, only the shard that owes the earlier one is
 * read.
 */
export const HELD_MAX: number = 4 * WINDOW
/** The most that is buffered before streaming begins, unless the budget is tight. */
const WHOLE_MAX = 8 << 20

/** What it needs of the client's `Output`. */
interface Outlet {
  readonly bytes: ByteQueue
  readonly muted: number
  isMidReply: boolean
  reply(reply: Uint8Array | string): void
}

export class TaskReplies {
  bytes = 0
  private layout: ReplyLayout | null = null
  private assembler: Assembler | null = null
  private readonly output: Outlet
  private readonly budget: Budget

  constructor(output: Outlet, budget: Budget) {
    this.output = output
    this.budget = budget
  }

  /**
   * Allows the reply to be streamed. A task calls this before it yields; otherwise its replies are buffered
   * whole.
   */
  allowStreaming(layout: ReplyLayout): void {
    this.layout = layout
  }

  /** Whether streaming has begun. Then the task must not write a reply, and only sees its calls through. */
  get isStreaming(): boolean {
    return this.assembler !== null
  }

  /** Whether `passOn` has something to do. */
  get isReady(): boolean {
    return this.assembler?.isReady === true
  }

  /** See `Assembler`. */
  get isBroken(): boolean {
    return this.assembler?.isBroken === true
  }

  private get isLarge(): boolean {
    return this.bytes > (this.budget.isTight ? WINDOW / 4 : WHOLE_MAX)
  }

  /** The call without which nothing can be passed on. */
  private get awaited(): Call | undefined {
    if (this.assembler !== null) return this.assembler.awaited
    return this.isLarge ? this.layout?.calls.find(({ pieces }) => pieces === null) : undefined
  }

  /** Counts bytes that a call has buffered, and begins streaming once the replies are large. */
  add(bytes: number): void {
    const { output, layout } = this
    this.bytes += bytes
    if (layout === null || this.assembler !== null || !this.isLarge) return
    const { calls } = layout
    const elements = layout.elements?.()
    const failed = calls.find(({ hasFailed }) => hasFailed)
    if (elements === null || calls.every(call => call.pieces === null || call.hasFailed)) return
    layout.begin?.()
    // After an error, which becomes the reply, or with replies switched off, the rest is read and discarded.
    const isForwarded = failed === undefined && output.muted === 0
    output.reply(failed?.reply ?? '')
    output.isMidReply = true
    this.assembler = isForwarded
      ? new Assembler(calls, elements ?? null, output.bytes)
      : new Assembler(calls, null, null)
  }

  /** Streams the next part of the reply. It is called only while the client keeps up. */
  passOn(): void {
    if (this.assembler === null) return
    this.bytes -= this.assembler.advance(HELD_MAX)
    this.output.isMidReply = this.assembler.awaited !== undefined
  }

  /**
   * Whether a leg must stop reading because the next bytes come from another. If the awaited call was
   * withdrawn, no leg stops: it is sent again only after all other calls have completed.
   */
  holdsBack({ calls }: Leg): boolean {
    const awaited = this.bytes > HELD_MAX ? this.awaited : undefined
    return awaited !== undefined && awaited.withdrawn === null && !calls.includes(awaited)
  }

  /**
   * Whether the buffered replies exceed the budget and backpressure cannot stop their growth. That is so if
   * they cannot be streamed, or if other replies must be read before the awaited one can arrive.
   */
  exceedsBudget(legs: Legs): boolean {
    const { budget, bytes, layout } = this
    if (bytes <= HELD_MAX || this.isReady) return false
    if (layout === null) return bytes > wholeRepliesMax(budget)
    if (!budget.isUsedUp) return false
    const { awaited } = this
    // Calls that are not part of the reply, such as ASKING, have small replies and may come first.
    const isNext = ({ calls }: Leg): boolean => calls.find(call => layout.calls.includes(call)) === awaited
    return awaited !== undefined && !legs.all().some(isNext)
  }

  /** The task has ended. */
  clear(): void {
    this.bytes = 0
    this.layout = this.assembler = null
  }
}
