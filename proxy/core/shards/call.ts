/** One request to one shard, from when it is routed until its reply is used. */
import { copyBytes } from '../../../shared/bytes/copy.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { Notable } from '../notable.ts'

/** In place of a slot: it is meant for the shard to which it was sent. */
export const THIS_SHARD = -2

const ERROR = 45

export function isErrorReply(reply: Uint8Array): boolean {
  return reply[0] === ERROR
}

export class Call {
  /** Or `ANY_SLOT`, or `THIS_SHARD`. */
  slot: number
  /** No request of its client runs at another shard at the same time. */
  isOrdered = true
  /** Its reply goes to the client as it is. */
  isShown = false
  isAnswered = false
  /** Those of its reply that are kept. */
  pieces: Uint8Array[] | null = null
  /** Set if it has not run, and has to be routed anew. */
  withdrawn: Args | null = null
  /** The shard that a server has then named with ASK, or ''. */
  askAt = ''
  /** Set if it only changes the connection, which the next connection can begin with instead. */
  change: Notable | null = null
  /** It is given up when its shard has been absent for so long. */
  patienceMs: number = Number.POSITIVE_INFINITY
  onAnswer: (() => void) | null = null

  constructor(slot: number = THIS_SHARD) {
    this.slot = slot
  }

  /** Only until a part of its reply has been passed on. */
  get hasFailed(): boolean {
    return this.pieces?.[0]?.[0] === ERROR
  }

  get reply(): Uint8Array {
    const pieces = this.pieces!
    return pieces.length === 1 ? pieces[0]! : Buffer.concat(pieces)
  }

  keep(buf: Uint8Array, from: number, to: number): void {
    // From Node's pool: memory of its own for each small reply would double the cost of a pipeline.
    const piece = Buffer.allocUnsafe(to - from)
    copyBytes(buf, from, piece, 0, piece.length)
    if (this.pieces === null) this.pieces = [piece]
    else this.pieces.push(piece)
  }
}
