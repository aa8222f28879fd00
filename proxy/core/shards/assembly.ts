/**
 * Makes an errand's large reply from those of its calls while they arrive, so that the proxy never holds it
 * whole. A session cuts a reply only between lines or inside a string, so each piece can be scanned alone.
 */
import type { ByteQueue } from '../../../shared/bytes/byte-queue.ts'
import { free } from '../../../shared/bytes/spare-buffers.ts'
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { ReplyFramer } from '../../../shared/resp/reply-framer.ts'
import type { Call } from './call.ts'

const NEWLINE = 10

/** The next so many values of a call's reply. */
export interface Stretch {
  readonly call: Call
  readonly values: number
}

/** How an errand's reply is made of the replies to its calls. */
export interface Recipe {
  readonly calls: readonly Call[]
  /**
   * The elements of the list that is the reply, each call's reply being a list too. Null while that cannot be
   * told before more replies have begun. Without it, the reply is that of the only call.
   */
  readonly elements?: () => Stretch[] | null
  /** Called before the first byte of the reply is passed on. */
  readonly begin?: () => void
}

export class Assembly {
  /** The first line, until it has left. */
  private head: string
  private at = 0
  /** The values of the current stretch that have left. */
  private passed = 0
  /** The lists whose own first line is still to be left out. */
  private readonly unopened: Set<Call>
  private readonly framer = new ReplyFramer()
  private readonly stretches: readonly Stretch[]
  /** Null if the replies are only read, and dropped. */
  private readonly sink: ByteQueue | null

  /** @param elements see `Recipe`; null for the replies of the calls as they are */
  constructor(calls: readonly Call[], elements: readonly Stretch[] | null, sink: ByteQueue | null) {
    this.head = elements === null ? '' : `*${elements.reduce((sum, { values }) => sum + values, 0)}\r\n`
    this.unopened = new Set(elements === null ? [] : calls)
    this.stretches = elements?.filter(({ values }) => values > 0) ?? calls.map(call => ({ call, values: 1 }))
    this.sink = sink
  }

  /** The call that has the next bytes; undefined at the end. */
  get awaited(): Call | undefined {
    return this.stretches[this.at]?.call
  }

  /** Whether these bytes have arrived. */
  get isReady(): boolean {
    return this.head !== '' || Boolean(this.awaited?.pieces?.length)
  }

  /** The next element should come from a call that has failed, and the reply has begun as a list. */
  get isBroken(): boolean {
    const call = this.awaited
    return call !== undefined && this.unopened.has(call) && call.hasFailed
  }

  /** Passes on what has arrived, up to about `most` bytes. Returns how many the calls have given up. */
  advance(most: number): number {
    if (this.head !== '') this.sink?.append(latin1Bytes(this.head), 0, this.head.length)
    this.head = ''
    let taken = 0
    while (taken < most && this.isReady && !this.isBroken) {
      const { call, values } = this.stretches[this.at]!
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

/** A small piece shares its memory with others. The garbage collector would find a large one late. */
function discard(piece: Uint8Array): void {
  if (piece.buffer.byteLength > 2 * Buffer.poolSize) free(piece)
}
