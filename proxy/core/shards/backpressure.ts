/**
 * Backpressure and memory accounting for one client in front of a cluster.
 *
 * While the client is behind with reading its replies, its requests are not routed. They are still read,
 * because a client may write a whole pipeline before it reads anything, and both sides would wait for ever.
 * If it reads nothing for a second, its requests run anyway, as on a server, until the budget is used up and
 * the client is closed.
 */
import { FREE_INPUT } from '../../../shared/net/intake.ts'
import type { Transport } from '../../../shared/ports/transport.ts'
import type { Budget, Holder } from '../budget.ts'
import { WINDOW } from '../flow.ts'
import type { Input } from './input.ts'
import type { Output } from './output.ts'

interface Owner {
  readonly input: Input
  readonly output: Output
  /** The bytes that an open transaction has queued. */
  readonly queuedBytes: number
  /** Whether it waits for a server. */
  readonly isBusy: boolean
  readonly patience: { served(): void }
  flushSoon(): void
}

export class Backpressure implements Holder {
  counted = 0
  blockedS = 0
  /** The bytes of replies that the client's socket has not taken yet. */
  private pending = 0
  private progress = -1
  private isPaused = false
  /** The client is paused until `Intake` permits its large request to be read. */
  private isInLine = false
  private isDrainAwaited = false
  private readonly owner: Owner
  private readonly client: Transport
  private readonly budget: Budget

  constructor(owner: Owner, client: Transport, budget: Budget) {
    this.owner = owner
    this.client = client
    this.budget = budget
  }

  private get isBehind(): boolean {
    return this.pending > (this.budget.isTight ? 0 : WINDOW)
  }

  /** Whether routing, and reading from the shards, must pause until the client has read more. */
  get isThrottled(): boolean {
    if (this.pending === 0 || !this.isBehind) return false
    return this.blockedS === 0 || this.budget.isTight || !(this.owner.isBusy || this.owner.input.hasMore)
  }

  get isDelayed(): boolean {
    return this.owner.isBusy && !this.isBehind
  }

  /**
   * Asks for a permit if a large request is arriving.
   * @param hasCompleted the last read has completed a request
   */
  received(hasCompleted: boolean): void {
    const expected = this.owner.input.arrivingBytes
    if (expected > FREE_INPUT && !this.owner.input.hasMore)
      this.budget.intake.received(this, expected, hasCompleted && this.owner.queuedBytes === 0)
  }

  pauseForIntake(paused: boolean): void {
    this.isInLine = paused
    if (!paused) this.owner.patience.served()
    if (!this.isPaused) this.client.pause(paused)
  }

  /** Updates the client's share of the budget, and pauses or resumes reading from it. */
  adjust(): void {
    const { budget, client, owner } = this
    const { input, output } = owner
    this.pending = client.pending()
    this.count(input.bytes + owner.queuedBytes + output.heldBytes + output.taskReplies.bytes + this.pending)
    if (this.pending === 0) this.blockedS = 0
    else this.awaitDrain()
    const mayWriteAhead = this.isBehind && (!budget.isTight || this.blockedS > 0)
    this.pause(input.hasMore && input.bytes > WINDOW && !mayWriteAhead)
    if (budget.intake.isIdle || owner.isBusy) return
    if (input.bytes + input.parser.missingBytes() <= FREE_INPUT) budget.intake.remove(this)
    else if (this.isInLine) budget.intake.served(this)
  }

  private awaitDrain(): void {
    if (this.isDrainAwaited) return
    this.isDrainAwaited = true
    this.client.drained(() => {
      this.isDrainAwaited = false
      this.pending = 0
      this.owner.flushSoon()
    })
  }

  /** Every second. */
  review(): void {
    const progress = this.client.progress?.() ?? this.client.pending()
    this.blockedS = this.pending > 0 && progress === this.progress ? this.blockedS + 1 : 0
    this.progress = progress
    if (this.pending > 0) this.owner.flushSoon()
  }

  private count(bytes: number): void {
    this.budget.bytes += bytes - this.counted
    this.counted = bytes
  }

  private pause(paused: boolean): void {
    if (paused !== this.isPaused && !this.isInLine) this.client.pause(paused)
    if (this.isPaused && !paused) this.owner.patience.served()
    this.isPaused = paused
  }

  /**
   * Releases the client's share. Reading resumes, because closing a socket with unread bytes resets the
   * connection, and the client would lose its last replies.
   */
  end(): void {
    this.budget.intake.remove(this)
    this.pause(false)
    this.count(0)
  }
}
