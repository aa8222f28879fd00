/**
 * The requests of one client, from their arrival until their replies. Their bytes go to the server unchanged
 * and as they come, so its limits and errors apply. A *place* is an offset into all that the client has sent.
 */
import { lowerCase } from '../../shared/bytes/ascii.ts'
import { assert } from '../../shared/bytes/assert.ts'
import { ByteQueue } from '../../shared/bytes/byte-queue.ts'
import { latin1 } from '../../shared/bytes/text.ts'
import { Args } from '../../shared/resp/args.ts'
import { ANY_COMMAND, REPLICATES } from '../../shared/resp/proxy-protocol.ts'
import { digestOf } from '../../shared/resp/proxy-resends.ts'
import { encodeRequest } from '../../shared/resp/request.ts'
import { BAD, REQUEST, RequestParser } from '../../shared/resp/request-parser.ts'
import type { ClientState } from './client-state.ts'
import { keepRepliesOn } from './muting.ts'
import { type Kind, kindOf, type Notable } from './notable.ts'

/**
 * Beyond this many bytes, what has been sent is not kept. To stop reading instead would hang a client that
 * writes its whole pipeline before it reads.
 */
const KEPT_MAX = 64 << 20
/** Beyond so many requests in flight, or bytes of notable ones, the connection becomes opaque. */
const IN_FLIGHT_MAX = 1 << 20
const NOTABLE_BYTES_MAX = 16 << 20
const DOUBTS_MAX = 128
/** Of so many requests that a client has given up on, a resend is recognised. */
const DIGESTS_MAX = 16_384
/** What a library, or a proxy before shards, sends beside settings before the application's first request. */
const HANDSHAKE = /^(PING|ECHO|INFO|ROLE|COMMAND|CONFIG|CLUSTER|SCRIPT|PROXY|ASKING)$/
const CONTAINERS = /^(acl|client|config|function|script|slowlog|memory|xinfo)$/

export class Requests {
  /** How many are complete, how many of those the server may have, and how many it has answered. */
  count = 0
  sent = 0
  answered = 0
  /** The number of the first one whose replies cannot be told apart. */
  opaqueFrom: number = Number.POSITIVE_INFINITY
  /** The last place between two requests that is known then; -1 if the bytes are no requests. */
  private lastGapAt: number = Number.POSITIVE_INFINITY
  /** Whether that one begins replication. */
  isRaw = false
  /** The number of the open MULTI, after which they are kept; 0 without one. */
  multi = 0
  /** The number of the last WAIT or WAITAOF. */
  lastWait = 0
  /** It has turned replies off at some time, so it may leave without waiting for them. */
  hasMuted = false
  /** The last one follows a MULTI. */
  private isQueueing = false
  /** The number of the first one after the handshake. */
  private firstOwn = 0
  readonly bytes: ByteQueue = new ByteQueue(true)
  /** The places of the first byte that is kept, is unsent, is unanswered, and follows MULTI. */
  private keptAt = 0
  private sentAt = 0
  private answeredAt = 0
  private multiAt = 0
  /** Whether the bytes so far, and those sent, end between two requests. */
  private isWhole = true
  isSentWhole = true
  /** The end of each request in flight, at its number modulo the length. */
  private ends = new Float64Array(8)
  readonly notables: Map<number, Notable> = new Map()
  private notableBytes = 0
  private readonly parser = new RequestParser()
  private readonly state: ClientState
  private readonly now: () => number

  constructor(state: ClientState, now: () => number) {
    this.now = now
    this.state = state
    this.parser.maxBulk = 2 ** 30
  }

  get heldBytes(): number {
    return this.bytes.length + this.parser.heldBytes()
  }

  /** How many will be kept when the argument that is arriving is complete. */
  get expectedBytes(): number {
    return this.bytes.length + this.parser.missingBytes()
  }

  get unsentBytes(): number {
    return this.keptAt + this.bytes.length - this.sentAt
  }

  /** How many of those are the beginning of a request. */
  get incompleteBytes(): number {
    if (this.isWhole || this.opaqueFrom !== Number.POSITIVE_INFINITY) return 0
    if (this.sent === this.count) return this.isSentWhole ? this.unsentBytes : 0
    return this.keptAt + this.bytes.length - this.ends[this.count & (this.ends.length - 1)]!
  }

  /** How many of those go before the proxy may say something itself; -1 if it may not yet. */
  get bytesBeforeGap(): number {
    if (this.isSentWhole) return 0
    if (this.sent === this.count || this.sent + 1 >= this.opaqueFrom) return -1
    return this.ends[(this.sent + 1) & (this.ends.length - 1)]! - this.sentAt
  }

  /** The same for its last chance to, on a connection that becomes opaque; else negative. */
  get bytesBeforeLastGap(): number {
    return this.lastGapAt === Number.POSITIVE_INFINITY ? -1 : this.lastGapAt - this.sentAt
  }

  /** The first one without a reply, if it is notable. */
  get next(): Notable | undefined {
    return this.notables.size === 0 ? undefined : this.notables.get(this.answered + 1)
  }

  /** Whether all are kept that another server may need. */
  get areKept(): boolean {
    return this.neededAt >= this.keptAt
  }

  /** Whether its client has had no reply about data. */
  get isFresh(): boolean {
    return this.firstOwn === 0 || (this.multi || this.answered + 1) <= this.firstOwn
  }

  /** Whether the first one without a reply has its name in lower case. */
  get isLowerCase(): boolean {
    if (!this.areKept) return false
    const at = this.bytes.start + this.answeredAt - this.keptAt
    return /^\*\d+\r\n\$\d+\r\n[a-z]/.test(latin1(this.bytes.buf, at, Math.min(20, this.bytes.end - at)))
  }

  private get neededAt(): number {
    return this.multi > 0 ? this.multiAt : this.answeredAt
  }

  add(chunk: Uint8Array, n: number): void {
    const { bytes, parser } = this
    bytes.append(chunk, 0, n)
    this.isWhole = false
    if (this.lastGapAt !== Number.POSITIVE_INFINITY) return
    const end = this.keptAt + bytes.length
    parser.feed(chunk, n)
    while (this.lastGapAt === Number.POSITIVE_INFINITY) {
      const found = parser.next()
      if (found === BAD) {
        this.opaqueFrom = Math.min(this.opaqueFrom, ++this.count)
        this.lastGapAt = -1
      }
      if (found !== REQUEST) break
      this.state.redisson.heard(parser.args)
      this.complete(parser.args, end - parser.unparsed())
      if (this.count >= this.opaqueFrom) this.lastGapAt = end - parser.unparsed()
    }
    parser.retain()
    this.isWhole = parser.heldBytes() === 0
  }

  /** In place of `add`, for an owner that parses the client's bytes itself. */
  addWhole(args: Args): void {
    const { bytes } = this
    if (args.end > args.start) bytes.append(args.buf, args.start, args.end)
    else {
      const encoded = encodeRequest(Array.from({ length: args.argc }, (_, i) => args.view(i)))
      bytes.append(encoded, 0, encoded.length)
    }
    this.complete(args, this.keptAt + bytes.length)
  }

  private complete(args: Args, end: number): void {
    if (this.count - this.answered === this.ends.length) this.grow()
    this.ends[++this.count & (this.ends.length - 1)] = end
    const kind = kindOf(args)
    if (this.firstOwn === 0 && kind !== 'setting' && kind !== 'muting' && !HANDSHAKE.test(args.keyword(0)))
      this.firstOwn = this.count
    if (kind !== undefined && this.opaqueFrom > 0) this.note(kind === 'muting' ? this.mute(end) : kind, args)
  }

  /** The request that ends there turns replies off. In a transaction only the server can do that. */
  private mute(end: number): Kind {
    const at = this.bytes.start - this.keptAt
    this.hasMuted = true
    return !this.isQueueing && keepRepliesOn(this.bytes, at + this.sentAt, at + end) ? 'setting' : 'opaque'
  }

  /** The replies can no longer be told apart. */
  loseTrack(): void {
    this.opaqueFrom = 0
    if (this.isWhole) this.lastGapAt = Math.min(this.lastGapAt, this.keptAt + this.bytes.length)
  }

  private grow(): void {
    const ends = new Float64Array(2 * this.ends.length)
    ends.set(this.ends)
    ends.set(this.ends, this.ends.length)
    this.ends = ends
    if (ends.length > IN_FLIGHT_MAX) this.opaqueFrom &&= this.count + 1
  }

  private note(kind: Kind, args: Args): void {
    if (kind === 'script') return this.state.noteScript(args)
    if (kind === 'opaque' || this.notableBytes + args.extent() > NOTABLE_BYTES_MAX) {
      this.opaqueFrom = this.count
      this.isRaw = REPLICATES.test(args.keyword(0))
      return
    }
    if (kind === 'transaction' && !args.keyword(0).endsWith('WATCH')) this.isQueueing = args.is(0, 'MULTI')
    if (args.is(0, 'WAIT') || args.is(0, 'WAITAOF')) this.lastWait = this.count
    const words: string[] = []
    if (kind !== 'transaction') for (let i = 0; i < args.argc; i++) words.push(args.text(i))
    for (const word of words) this.notableBytes += word.length + 8
    const at = kind === 'subscription' ? this.now() : 0
    this.notables.set(this.count, { number: this.count, kind, name: args.keyword(0), words, at })
  }

  /** The last `unsentBytes` have gone to the server, with or without the `incompleteBytes`. */
  markSent(withheld: number): void {
    this.sentAt = this.keptAt + this.bytes.length - withheld
    this.sent = this.count
    this.isSentWhole = this.isWhole || withheld > 0
    if (this.bytes.length > KEPT_MAX || this.sent >= this.opaqueFrom) this.dropTo(this.sentAt)
  }

  /** The next one, which is about to be answered, has begun a transaction. */
  beginMulti(): void {
    this.multi = this.answered + 1
    this.multiAt = this.ends[this.multi & (this.ends.length - 1)]!
  }

  answer(notable: Notable | undefined): void {
    assert(this.answered < this.sent && this.sent <= this.count, 'a reply has a request that was sent')
    this.answeredAt = this.ends[++this.answered & (this.ends.length - 1)]!
    if (this.multi === 0) this.dropTo(this.answeredAt)
    if (notable === undefined) return
    this.notables.delete(notable.number)
    for (const word of notable.words) this.notableBytes -= word.length + 8
  }

  private dropTo(place: number): void {
    if (place <= this.keptAt) return
    this.bytes.drop(place - this.keptAt)
    this.bytes.release()
    this.keptAt = place
  }

  /** Those without a reply have not run, or may run again. */
  rewind(): void {
    this.sent = this.answered
    this.sentAt = this.answeredAt
    this.isSentWhole = true
  }

  /** After `rewind`: returns those without a reply, and forgets them and an open transaction. */
  withdraw(): Args[] {
    assert(this.sent === this.answered && this.isWhole, 'only whole requests that have not run are withdrawn')
    const withdrawn = this.unanswered()
    this.bytes.drop(this.bytes.length)
    this.keptAt = this.answeredAt
    this.count = this.answered
    if (this.isFresh) this.firstOwn = 0
    this.lastWait = Math.min(this.lastWait, this.answered)
    this.multi = this.notableBytes = 0
    this.notables.clear()
    return withdrawn
  }

  /** The complete ones without a reply, as the client has sent them. */
  unanswered(): Args[] {
    const all = this.parsed(this.between(this.answeredAt, this.keptAt + this.bytes.length))
    // See `mute`.
    for (const { kind, name, number, words } of this.hasMuted ? this.notables.values() : [])
      if (kind === 'setting' && name === 'CLIENT') all[number - this.answered - 1] = Args.ofList(words)
    return all
  }

  /** The bytes after the last complete one. */
  incomplete(): Uint8Array {
    const end =
      this.count === this.answered ? this.answeredAt : this.ends[this.count & (this.ends.length - 1)]!
    return this.between(end, this.keptAt + this.bytes.length)
  }

  parsed(bytes: Uint8Array): Args[] {
    const parser = new RequestParser()
    const all: Args[] = []
    parser.maxBulk = this.parser.maxBulk
    parser.feed(bytes, bytes.length)
    while (parser.next() === REQUEST) all.push(parser.args.clone())
    return all
  }

  /** After `rewind`: the first one has been sent in other words. */
  skip(): void {
    assert(this.sent === this.answered && this.sent < this.count, 'only the first request is reworded')
    this.sentAt = this.ends[++this.sent & (this.ends.length - 1)]!
  }

  /** The answered requests after MULTI. */
  openTransaction(): Uint8Array {
    return this.between(this.neededAt, this.answeredAt)
  }

  private between(from: number, to: number): Uint8Array {
    const { buf, start } = this.bytes
    assert(this.keptAt <= from && from <= to, 'what is sent again has been kept')
    return buf.subarray(start + from - this.keptAt, start + to - this.keptAt)
  }

  /** See `Attachment`. The commands of an open transaction may have run with an EXEC that is in flight. */
  doubts(): Record<string, number> {
    if (this.sent === this.answered) return {}
    if (!this.areKept) return { [ANY_COMMAND]: this.sent }
    const found = new Map<string, number>()
    for (const [number, args] of this.inDoubt()) {
      const name = lowerCase(args.text(0, 64))
      const sub = args.argc > 1 && CONTAINERS.test(name) ? `|${lowerCase(args.text(1, 16))}` : ''
      const fits = found.size < DOUBTS_MAX && /^[\w.|-]{1,63}$/.test(name + sub)
      found.set(fits ? name + sub : ANY_COMMAND, Math.max(number, this.answered + 1))
    }
    return Object.fromEntries(found)
  }

  /** See `Abandonment`. */
  digests(): [number, string][] {
    const found: [number, string][] = []
    let { db } = this.state
    let queue: Args[] | null = this.multi > 0 ? [] : null
    for (const [number, args] of this.areKept ? this.inDoubt() : []) {
      const name = args.keyword(0)
      queue?.push(args.clone())
      if (name === 'SELECT' && args.argc === 2) db = args.integer(1)
      if (name === 'MULTI') queue ??= []
      else if (name === 'DISCARD') queue = null
      else if (queue === null || name === 'EXEC') {
        if (found.push([number, digestOf(db, this.state.isResp3, queue ?? [args])]) === DIGESTS_MAX) break
        queue = null
      }
    }
    return found
  }

  /** Those that were sent and may have run without a reply, with their numbers. */
  private *inDoubt(): Generator<[number, Args]> {
    const parser = new RequestParser()
    const bytes = this.between(this.neededAt, this.sentAt)
    parser.feed(bytes, bytes.length)
    for (let number = (this.multi || this.answered) + 1; parser.next() === REQUEST; number++)
      yield [number, parser.args]
  }
}
