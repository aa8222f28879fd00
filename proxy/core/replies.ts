/**
 * What a server sends for one client: tells replies from messages, matches them with the requests, and notes
 * what they have set. A reply goes to the client only when it is complete, unless there is no room.
 */
import { assert } from '../../shared/bytes/assert.ts'
import { ByteQueue } from '../../shared/bytes/byte-queue.ts'
import { giveSpare } from '../../shared/bytes/spare-buffers.ts'
import { latin1, latin1Bytes } from '../../shared/bytes/text.ts'
import type { Transport } from '../../shared/ports/transport.ts'
import { NOTES } from '../../shared/resp/proxy-messages.ts'
import {
  FAREWELL,
  MAY_WRITE,
  READS_AFTER,
  REDIRECT,
  WANTS_ACK,
  WROTE,
} from '../../shared/resp/proxy-protocol.ts'
import { ReplyFramer } from '../../shared/resp/reply-framer.ts'
import type { ClientState } from './client-state.ts'
import { Listener } from './listener.ts'
import { Muting } from './muting.ts'
import { type Notable, readsFromNow } from './notable.ts'
import { asksForNotices, setNotices } from './notices.ts'
import type { Requests } from './requests.ts'

const [ERROR, ARRAY, PUSH, AT] = Buffer.from('-*>@')
const HEAD_BYTES = 32
/** So much room is made at once for the rest of a long string. */
const RESERVED_MAX = 4 << 20
const MESSAGE = /^[*>][34]\r\n\$[78]\r\n[ps]?message\r/
const CONFIRMATION = /^>3\r\n\$\d+\r\n[ps]?(un)?subscribe\r/
/** As the reply to EXEC. A cluster's errors keep their first word. */
const ENDS_TRANSACTION = /^-(EXECABORT|CROSSSLOT|TRYAGAIN)/
const NOT_PRIMARY = /^-(READONLY You|LOADING |MASTERDOWN |UNBLOCKED force|NOREPLICAS No quorum)/

/**
 * Why the server's bytes were not read to their end.
 * - `farewell`: what it has not answered has not run
 * - `refusal`: a server without PROXY has not run the next request, and may have run later ones
 * - `interruption`: such a server has ended a wait, and only it knows where that began
 * - `gap`: messages may be missing
 * - `muted`: replies that the client has turned off can no longer be told from the rest
 */
type Stop = 'farewell' | 'refusal' | 'interruption' | 'gap' | 'muted' | 'quit'

export class Replies {
  readonly bytes: ByteQueue = new ByteQueue(true)
  /** See `Attachment`. */
  readonly lastWrite = { wroteIn: '', wroteTo: 0 }
  /** The replies after so many may be those of later writes. */
  notedTo: number = Number.POSITIVE_INFINITY
  readonly listener: Listener
  readonly muting: Muting = new Muting()
  /** So many of the next replies answer the proxy's own requests; they go to `own`. */
  awaitedOwn = 0
  own: string[] = []
  /** Whether errors are the only sign that the server is no longer the primary. */
  mindsErrors = false
  /** Whether EXEC has to refuse the open transaction, and the number of errors in it. */
  isDoomed = false
  private refusedInMulti = 0
  /** The server waits to hear how many have arrived. */
  isAckWanted = false
  /** The client has a part of a reply. */
  isTorn = false
  /** The error that the last farewell has named, or ''. */
  redirect = ''
  /** Counted from the first of `bytes`: what may leave, the start of the current value, what is scanned. */
  private ready = 0
  private valueAt = 0
  private scanned = 0
  /** The first bytes of the current value, if they have left. */
  private head: string | null = null
  private confirmed = 0
  /** The settings in the open transaction, by their places in the reply of EXEC. */
  private readonly queued = new Map<number, Notable>()
  private framer = new ReplyFramer()
  private readonly requests: Requests
  private readonly state: ClientState
  /** See `Relay`. */
  private readonly cuts: number[] | null

  constructor(requests: Requests, state: ClientState, cuts: number[] | null) {
    this.cuts = cuts
    this.requests = requests
    this.state = state
    this.listener = new Listener(requests, state)
  }

  /** @param room the most bytes of an incomplete value that are held back */
  add(chunk: Uint8Array, n: number, room: number = Number.POSITIVE_INFINITY): Stop | null {
    const { bytes, framer, requests } = this
    bytes.append(chunk, 0, n)
    while (this.scanned < bytes.length) {
      if (requests.answered + 1 >= requests.opaqueFrom && requests.sent >= requests.opaqueFrom)
        return this.muting.count > 0 ? 'muted' : this.passAll()
      this.scanned = framer.scan(bytes.buf, bytes.start + this.scanned, bytes.end) - bytes.start
      if (!framer.isComplete) break
      const { answered } = requests
      const stop = this.take()
      if (stop !== null) return stop
      this.head = null
      this.valueAt = this.scanned
      if (this.confirmed > 0) continue
      if (this.cuts !== null && this.scanned > this.ready)
        this.cuts.push(requests.answered > answered ? this.scanned : -this.scanned)
      this.ready = this.scanned
      this.isTorn = false
    }
    if (this.head !== null || (this.scanned - this.valueAt > room && this.mayTear)) {
      this.head ??= this.text(HEAD_BYTES)
      if (this.isMuted) return this.remove()
      this.isTorn = true
      this.ready = this.valueAt = this.scanned
    } else if (framer.missingBytes > 0) bytes.reserve(Math.min(framer.missingBytes, room, RESERVED_MAX))
    return null
  }

  get areReady(): boolean {
    return this.ready > 0
  }

  /** Whether all that may leave has left, and it has ended with a whole value. */
  get isBetweenValues(): boolean {
    return this.ready === 0 && !this.isTorn && this.requests.count < this.requests.opaqueFrom
  }

  /** Whether the current value, whose `head` is known, is a reply that will be dropped. */
  private get isMuted(): boolean {
    return (
      this.muting.count > 0 && this.head![0] !== '>' && !(this.state.subscribed > 0 && !this.state.isResp3)
    )
  }

  /** A relay would take the beginning of a message for that of a reply. */
  private get mayTear(): boolean {
    const { buf, start } = this.bytes
    return this.cuts === null || (this.state.subscribed === 0 && buf[start + this.valueAt] !== PUSH)
  }

  /** Nothing is matched or held back any more, but lines for the proxy are still taken out. */
  private passAll(): Stop | null {
    const { bytes, framer } = this
    const last = bytes.end - FAREWELL.length
    if (last >= bytes.start + this.ready && latin1(bytes.buf, last, FAREWELL.length) === FAREWELL)
      bytes.end = last
    if (this.requests.isRaw || this.scanned > bytes.length) this.scanned = bytes.length
    while (this.scanned < bytes.length) {
      const isNote = this.head === null && bytes.buf[bytes.start + this.valueAt] === AT
      this.scanned = framer.scan(bytes.buf, bytes.start + this.scanned, bytes.end) - bytes.start
      if (!framer.isComplete) break
      if (isNote && this.text(HEAD_BYTES).startsWith(NOTES.gap)) return this.takeNote()
      if (isNote) this.remove()
      this.head = null
      this.valueAt = this.scanned
    }
    if (this.scanned > this.valueAt) this.head = ''
    this.ready = this.valueAt = this.scanned
    return null
  }

  /** The beginning of the current value. */
  private text(most: number): string {
    const { buf, start } = this.bytes
    return this.head ?? latin1(buf, start + this.valueAt, Math.min(most, this.scanned - this.valueAt))
  }

  private take(): Stop | null {
    const { bytes, requests, state } = this
    const type = this.head === null ? bytes.buf[bytes.start + this.valueAt] : this.head.charCodeAt(0)
    if (type === AT) return this.takeNote()
    const mayBeMessage = type === PUSH || (type === ARRAY && state.subscribed > 0 && !state.isResp3)
    if (mayBeMessage && MESSAGE.test(this.text(HEAD_BYTES))) {
      this.listener.count()
      return null
    }
    if (type === PUSH && !CONFIRMATION.test(this.text(HEAD_BYTES))) return null
    if (this.awaitedOwn > 0) return this.takeOwn()
    if (type === ERROR && this.mindsErrors && NOT_PRIMARY.test(this.text(HEAD_BYTES)))
      return requests.next !== undefined && readsFromNow(requests.next) ? 'interruption' : 'refusal'
    // Such as the error for a request that is too long, before its end.
    if (requests.answered === requests.sent) return this.loseTrack()
    const { next } = requests
    const hasSucceeded = type !== ERROR && requests.multi === 0
    if (type === ERROR && requests.multi > 0) {
      this.refusedInMulti++
      this.isDoomed ||= next?.name !== 'MULTI' && next?.name !== 'WATCH'
    }
    if (next !== undefined) {
      if (next.kind === 'subscription' && type !== ERROR && requests.multi === 0) {
        if (++this.confirmed < state.confirmations(next)) return null
        this.confirmed = 0
      }
      if (requests.multi > 0) this.noteInMulti(next, type === ERROR)
      else if (type !== ERROR && next.name === 'MULTI') requests.beginMulti()
      else if (type !== ERROR && next.kind === 'scan') state.holdings.noteScan(next, this.text(HEAD_BYTES))
      else if (next.name === 'CLIENT' && asksForNotices(next.words))
        this.replace(setNotices(state, next.words))
      else if (type !== ERROR) state.apply(next)
    }
    if ((next !== undefined || this.muting.count > 0) && this.muting.drops(next, hasSucceeded)) this.remove()
    requests.answer(next)
    if (next?.kind !== 'quit' || type === ERROR) return null
    this.ready = this.scanned
    return 'quit'
  }

  private takeNote(): Stop | null {
    const line = this.text(this.scanned)
    if (line.startsWith(WROTE)) {
      const colon = line.indexOf(':')
      if (colon > WROTE.length) this.lastWrite.wroteIn = line.slice(WROTE.length, colon)
      this.lastWrite.wroteTo = Number(line.slice(colon + 1, -2))
      this.notedTo = Number.POSITIVE_INFINITY
      return this.remove()
    }
    if (line === MAY_WRITE) {
      this.notedTo = this.requests.answered
      return this.remove()
    }
    if (line === WANTS_ACK) {
      this.isAckWanted = true
      return this.remove()
    }
    if (this.listener.takes(line)) return this.listener.gap === null ? this.remove() : 'gap'
    this.redirect = line.startsWith(REDIRECT) ? line.slice(REDIRECT.length, -2) : ''
    if (!line.startsWith(READS_AFTER)) return 'farewell'
    const { next } = this.requests
    if (next !== undefined) next.after = line.slice(READS_AFTER.length, -2).split(' ')
    return this.remove()
  }

  private takeOwn(): null {
    this.own.push(this.text(512))
    this.awaitedOwn--
    return this.remove()
  }

  /** The current value is not for the client. */
  private remove(): null {
    const { bytes } = this
    bytes.buf.copyWithin(bytes.start + this.valueAt, bytes.start + this.scanned, bytes.end)
    bytes.end -= this.scanned - this.valueAt
    this.scanned = this.valueAt
    return null
  }

  /** The current value is the server's error for a request that the proxy answers itself. */
  private replace(reply: string): void {
    this.remove()
    if (this.muting.count === 0) this.insert(latin1Bytes(reply))
  }

  private loseTrack(): null {
    this.requests.loseTrack()
    return null
  }

  private noteInMulti(request: Notable, isError: boolean): void {
    const { requests, state } = this
    const { kind, name, number } = request
    if (isError && !(name === 'EXEC' && ENDS_TRANSACTION.test(this.text(HEAD_BYTES)))) return
    if (name === 'EXEC' || name === 'DISCARD' || name === 'RESET') {
      if (name === 'RESET') state.apply(request)
      if (this.queued.size > 0) this.applyQueued()
      requests.multi = this.refusedInMulti = 0
      state.isWatching = this.isDoomed = false
    } else if (kind === 'setting') this.queued.set(number - requests.multi - 1 - this.refusedInMulti, request)
    // Its confirmations will not fit the length that the reply of EXEC states.
    else if (kind === 'subscription') this.loseTrack()
  }

  /** The current value has ended the transaction. */
  private applyQueued(): void {
    const { buf, start } = this.bytes
    const end = start + this.scanned
    const framer = new ReplyFramer()
    if (this.head !== null) return void this.loseTrack()
    for (let i = 0, at = buf.indexOf(10, start + this.valueAt) + 1; at < end; i++) {
      const request = this.queued.get(i)
      if (request !== undefined && buf[at] !== ERROR) this.state.apply(request)
      at = framer.scan(buf, at, end)
    }
    this.queued.clear()
  }

  /** Adds a push of the proxy's own, before whatever is incomplete. */
  insert(push: Uint8Array): void {
    const { bytes, ready } = this
    const end = bytes.extend(push.length)
    bytes.buf.copyWithin(bytes.start + ready + push.length, bytes.start + ready, end)
    bytes.buf.set(push, bytes.start + ready)
    this.ready += push.length
    this.cuts?.push(-this.ready)
    this.valueAt += push.length
    this.scanned += push.length
  }

  /** See `Requests.withdraw`. */
  forgetTransaction(): void {
    this.isDoomed = false
    this.refusedInMulti = 0
    this.queued.clear()
  }

  /** The server's connection has ended: forgets what is incomplete. */
  cut(): void {
    this.bytes.end = this.bytes.start + this.ready
    this.valueAt = this.scanned = this.ready
    this.confirmed = this.awaitedOwn = 0
    if (!this.isTorn) this.head = null
    this.own = []
    this.isAckWanted = false
    this.framer = new ReplyFramer()
  }

  sendTo(client: Transport): void {
    const { bytes, ready } = this
    assert(ready <= this.scanned && this.scanned <= bytes.length, 'only what has been looked at leaves')
    if (ready === 0) return
    const { buf } = bytes
    const isFree = client.send(buf, bytes.start, bytes.start + ready)
    bytes.drop(ready)
    if (isFree) bytes.release()
    else bytes.renew()
    if (!isFree && this.cuts === null) client.drained(() => giveSpare(buf))
    this.ready = 0
    this.valueAt -= ready
    this.scanned -= ready
  }
}
