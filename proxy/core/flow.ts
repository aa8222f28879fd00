/** Moves one session's bytes to its two peers, and stops reading either while the other falls behind. */
import { assert } from '../../shared/bytes/assert.ts'
import { FREE_INPUT } from '../../shared/net/intake.ts'
import type { Transport } from '../../shared/ports/transport.ts'
import { RECORDED_REPLY_MAX } from '../../shared/resp/proxy-protocol.ts'
import type { Budget, Holder } from './budget.ts'
import type { Replies } from './replies.ts'
import type { Requests } from './requests.ts'
import type { Upstream } from './upstream.ts'

/** With so many bytes waiting for one side, the other is not read. */
export const WINDOW: number = 256 * 1024
/** To keep fewer bytes of replies costs a server less than to read an acknowledgement. */
const ACK_BYTES = 64
/** So many are acknowledged at once, even without a request. */
const PROMPT_ACK_BYTES = 1 << 20

interface Owner {
  readonly willAnswer: boolean
  readonly patience: { served(): void }
  flushSoon(): void
}

/**
 * A session's client. One that `isFull` takes no more replies until it is `drained`, whatever is `pending`.
 */
export interface Peer extends Transport {
  readonly isFull?: boolean
}

export class Flow implements Holder {
  /** The bytes of its requests and replies. */
  counted = 0
  blockedS = 0
  /** What has arrived since the server was last told so. */
  unackedBytes = 0
  private isClientPaused = false
  private pausedServer: Upstream | null = null
  /** The replies at the last `tick`, if others were due then; and whether bytes have gone since. */
  private stalledAt = -1
  private hasSent = false
  /** The replies at the last look for quiet, and the last time that it was. */
  private quietAt = -1
  private acked = 0
  private progress = -1
  /** Its client waits for a permit of the intake. */
  private isInLine = false
  private readonly budget: Budget
  private readonly owner: Owner
  private readonly client: Peer
  private readonly requests: Requests
  private readonly replies: Replies

  constructor(owner: Owner, client: Peer, requests: Requests, replies: Replies, budget: Budget) {
    this.owner = owner
    this.budget = budget
    this.client = client
    this.requests = requests
    this.replies = replies
  }

  /** The most bytes of a reply that are held back until it is whole. */
  get room(): number {
    return this.budget.isTight ? WINDOW / 4 : RECORDED_REPLY_MAX
  }

  private count(bytes = this.requests.heldBytes + this.replies.bytes.length + this.client.pending()): void {
    this.budget.bytes += bytes - this.counted
    this.counted = bytes
  }

  /** Every second, and more often without a server. */
  tidy(isLive: boolean): void {
    this.requests.bytes.shrink()
    this.replies.bytes.shrink()
    this.count()
    if (!isLive || this.pausedServer === null) return
    const progress = this.client.progress?.() ?? this.client.pending()
    this.blockedS = progress === this.progress ? this.blockedS + 1 : 0
    this.progress = progress
  }

  /** After a read from the client. A transaction frees nothing before its end, so it keeps its permit. */
  fromClient(hasCompleted: boolean): void {
    const { expectedBytes } = this.requests
    if (expectedBytes <= FREE_INPUT) return
    const { incompleteBytes, multi, notables } = this.requests
    this.count()
    const mayYield = hasCompleted && incompleteBytes > 0 && multi === 0 && notables.size === 0
    this.budget.intake.received(this, expectedBytes, mayYield)
  }

  private returnPermit(): void {
    const { answered, count, expectedBytes } = this.requests
    if (expectedBytes <= FREE_INPUT) this.budget.intake.remove(this)
    else if (this.isInLine && answered === count) this.budget.intake.served(this)
  }

  get isDelayed(): boolean {
    return this.pausedServer === null && (this.isClientPaused || this.owner.willAnswer)
  }

  pauseForIntake(paused: boolean): void {
    this.isInLine = paused
    if (!this.isClientPaused) this.client.pause(paused)
    if (paused) return
    this.owner.patience.served()
    this.owner.flushSoon()
  }

  /** @param source null unless the session is live */
  toClient(source: Upstream | null): void {
    const { client } = this
    if (this.replies.areReady) this.owner.patience.served()
    this.replies.sendTo(client)
    this.count()
    if (!this.budget.intake.isIdle) this.returnPermit()
    const most = this.budget.isTight ? 0 : WINDOW
    if (source === null || source === this.pausedServer || !(client.isFull ?? client.pending() > most)) return
    const isAwaited = this.pausedServer !== null
    this.pausedServer = source
    source.pause(true)
    if (isAwaited) return
    client.drained(() => {
      const paused = this.pausedServer!
      this.pausedServer = null
      this.blockedS = 0
      if (this.counted > 0) this.count()
      paused.pause(false)
    })
  }

  /** Ends the records if the connection becomes opaque: the server would wait for acknowledgements. */
  toServer(upstream: Upstream, outcomes: { resumeToken: string }): void {
    const isRecorded = outcomes.resumeToken !== ''
    const { replies, requests } = this
    const { transport } = upstream
    const { buf, start } = requests.bytes
    const from = requests.bytes.end - requests.unsentBytes
    // In the middle of a request, nothing could be acknowledged.
    const { incompleteBytes } = requests
    const mayAck = isRecorded && requests.count > requests.answered && incompleteBytes <= WINDOW
    const withheld = mayAck || this.isInLine ? incompleteBytes : 0
    const end = requests.bytes.end - withheld
    const isAckDue = replies.isAckWanted || this.unackedBytes >= (from < end ? ACK_BYTES : PROMPT_ACK_BYTES)
    const before = isRecorded && isAckDue ? requests.bytesBeforeGap : -1
    assert(from >= start, 'unsent bytes are kept')
    if (isRecorded && requests.bytesBeforeLastGap >= 0) {
      const gap = from + requests.bytesBeforeLastGap
      if (from < gap) transport.send(buf, from, gap)
      upstream.ask([['PROXY', 'END']], buf.subarray(gap, end))
      outcomes.resumeToken = ''
    } else if (before >= 0) {
      this.unackedBytes = 0
      replies.isAckWanted = false
      if (before > 0) transport.send(buf, from, from + before)
      upstream.sendWithAck(requests.answered, buf, from + before, end)
    } else if (from < end) transport.send(buf, from, end)
    if (from === end) return
    requests.markSent(withheld)
    if (replies.isAckWanted && requests.isSentWhole) this.toServer(upstream, outcomes)
    this.hasSent = true
    if (this.isClientPaused || transport.pending() <= WINDOW) return
    this.pauseClient(true)
    transport.drained(() => this.pauseClient(false))
  }

  /**
   * Every second, while a server records. False if only a new connection can end its wait for an
   * acknowledgement, because the client has stopped in the middle of a large request.
   */
  tick(upstream: Upstream): boolean {
    const { replies, requests } = this
    const isWaiting = requests.sent > requests.answered
    const isStalled = isWaiting && requests.answered === this.stalledAt
    const hasStopped = isStalled && !this.hasSent
    this.stalledAt = isWaiting ? requests.answered : -1
    this.hasSent = false
    if (!requests.isSentWhole) return !(hasStopped && replies.isAckWanted)
    // The writes of a client that reads no replies must run all the same.
    if (isStalled && this.pausedServer === upstream && upstream.knowsProxies) upstream.ask([['PROXY', 'GO']])
    return true
  }

  /** Ten times a second, while a server records. A server takes a write without this for one in doubt. */
  acknowledgeIfQuiet(upstream: Upstream): void {
    const { answered, isSentWhole, sent } = this.requests
    const isQuiet = answered === this.quietAt && answered === sent && isSentWhole
    this.quietAt = answered
    if (!isQuiet || answered === this.acked) return
    this.unackedBytes = 0
    this.acked = answered
    upstream.ask([['PROXY', String(answered)]])
  }

  pauseClient(paused: boolean): void {
    if (paused !== this.isClientPaused && !this.isInLine) this.client.pause(paused)
    if (this.isClientPaused && !paused) this.owner.patience.served()
    this.isClientPaused = paused
  }

  /** Unread bytes would make the system reset the connection, and lose the last replies. */
  end(): void {
    this.budget.intake.remove(this)
    this.pauseClient(false)
    this.count(0)
  }
}
