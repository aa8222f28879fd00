/** One request to one shard, from when it is routed until its reply is used. */
import { copyBytes } from '../../../shared/bytes/copy.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { Notable } from '../notable.ts'

/**
 * Stands in place of a slot for a call that is meant for the shard it was sent to, whatever slots that has.
 */
export const THIS_SHARD = -2

const ERROR = 45

export function isErrorReply(reply: Uint8Array): boolean {
  return reply[0] === ERROR
}

/** The requests that go before a call and belong to it; see `whole-transaction.ts`. */
export interface Prelude {
  /** Their replies, followed by the first piece of the call's own. */
  repliesWith(piece: Uint8Array): Uint8Array
}

export class Call {
  /** A slot number, `ANY_SLOT` or `THIS_SHARD`. */
  slot: number
  /** While this call is in flight, its client has no call in flight at another shard. */
  isOrdered = true
  /** It waits for the calls at other shards, but later ones need not wait for it. */
  isRelease = false
  prelude: Prelude | null = null
  /** The call to whose prelude it belongs. */
  leadsTo: Call | null = null
  /** Its reply goes to the client unchanged. Otherwise it is for the proxy itself, usually for a task. */
  isForwarded = false
  /** It changes subscriptions, so it belongs on a side leg. */
  isSubscription = false
  isAnswered = false
  /** The parts of its reply that have arrived and have not been passed on; null if none was ever buffered. */
  pieces: Uint8Array[] | null = null
  /** The request, if its leg has handed it back to be routed again. */
  withdrawn: Args | null = null
  /** The ID of the shard that an ASK redirect has named for the next attempt, or ''. */
  askAt = ''
  /**
   * Set if the call only changes the state of the connection. If its shard is down, the leg applies the
   * change to its next connection instead of waiting for the reply.
   */
  change: Notable | null = null
  /** The call is given up once its shard has been unavailable for this long. */
  skipAfterMs: number = Number.POSITIVE_INFINITY
  onAnswer: (() => void) | null = null

  constructor(slot: number = THIS_SHARD) {
    this.slot = slot
  }

  /** Whether the reply is an error. This is valid only until a part of the reply has been passed on. */
  get hasFailed(): boolean {
    return this.pieces?.[0]?.[0] === ERROR
  }

  get reply(): Uint8Array {
    const pieces = this.pieces!
    return pieces.length === 1 ? pieces[0]! : Buffer.concat(pieces)
  }

  keep(buf: Uint8Array, from: number, to: number): void {
    // The copy comes from Node's buffer pool. An allocation for each small reply would double the cost of a
    // pipeline.
    const piece = Buffer.allocUnsafe(to - from)
    copyBytes(buf, from, piece, 0, piece.length)
    if (this.pieces === null) this.pieces = [piece]
    else this.pieces.push(piece)
  }
}
