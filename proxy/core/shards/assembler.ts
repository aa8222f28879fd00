/**
 * Streams a task's large reply: it joins the replies of the task's calls while they arrive, so that the proxy
 * never holds all of it. A session splits a reply only between lines or inside a bulk string, so each piece
 * can be scanned on its own.
 */
import type { ByteQueue } from '../../../shared/bytes/byte-queue.ts'
import { free } from '../../../shared/bytes/spare-buffers.ts'
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { ReplyFramer } from '../../../shared/resp/reply-framer.ts'
import type { Call } from './call.ts'

const NEWLINE = 10

/** A run of consecutive RESP values from one call's reply. */
export interface Segment {
  readonly call: Call
  readonly values: number
}

/** How a task's reply is composed of the replies to its calls. */
export interface ReplyLayout {
  readonly calls: readonly Call[]
  /**
   * For a reply that is an array made of the calls' arrays: where its elements come from, in order. It
   * returns null while that depends on replies that have not begun. If it is absent, the reply is that of the
   * only call.
   */
  readonly elements?: () => Segment[] | null
  /** Called before the first byte of the reply is passed on. */
  readonly begin?: () => void
}

export class Assembler {
  /** The header of the combined array, until it has been passed on. */
  private head: string
  private at = 0
  /** How many values of the current segment have been passed on. */
  private passed = 0
  /** The calls whose own array header is still to be skipped. */
  private readonly unopened: Set<Call>
  private readonly framer = new ReplyFramer()
  private readonly segments: readonly Segment[]
  /** Where the reply goes; null if the replies are read and discarded. */
  private readonly sink: ByteQueue | null

  /** @param elements see `ReplyLayout`; null passes the calls' replies on as they are */
  constructor(calls: readonly Call[], elements: readonly Segment[] | null, sink: ByteQueue | null) {
    this.head = elements === null ? '' : `*${elements.reduce((sum, { values }) => sum + values, 0)}\r\n`
    this.unopened = new Set(elements === null ? [] : calls)
    this.segments = elements?.filter(({ values }) => values > 0) ?? calls.map(call => ({ call, values: 1 }))
    this.sink = sink
  }

  /** The call whose reply has the next bytes; undefined at the end. */
  get awaited(): Call | undefined {
    return this.segments[this.at]?.call
  }

  /** Whether the next bytes are available. */
  get isReady(): boolean {
    return this.head !== '' || Boolean(this.awaited?.pieces?.length)
  }

  /**
   * The client already has the array's header, but the call that owes the next element has returned an error.
   */
  get isBroken(): boolean {
    const call = this.awaited
    return call !== undefined && this.unopened.has(call) && call.hasFailed
  }

  /**
   * Passes on up to about `most` of the bytes that have arrived. Returns how many buffered bytes that has
   * freed.
   */
  advance(most: number): number {
    if (this.head !== '') this.sink?.append(latin1Bytes(this.head), 0, this.head.length)
    this.head = ''
    let taken = 0
    while (taken < most && this.isReady && !this.isBroken) {
      const { call, values } = this.segments[this.at]!
      const pieces = call.pieces!
      const piece = pieces[0]!
      const from = this.unopened.delete(call) ? piece.indexOf(NEWLINE) + 1 : 0
      const end = Math.min(piece.length, from + most)
      let to = from
      while (to < end && this.passed < values) {
        to = this.framer.scan(piece, to, piece.length)
        if (this.framer.isComplete) this.passed++
      }
      this.sink?.append(piece, from, to)
      taken += to
      if (to < piece.length) pieces[0] = piece.subarray(to)
      else discard(pieces.shift()!)
      if (this.passed < values) continue
      this.passed = 0
      this.at++
    }
    return taken
  }
}

/** Frees a large piece at once, because the garbage collector would be late. Small ones share Node's pool. */
function discard(piece: Uint8Array): void {
  if (piece.buffer.byteLength > 2 * Buffer.poolSize) free(piece)
}
