/**
 * A look at every element in a range, before any of the reply is known: ARGREP and AROP. A long one runs in
 * pieces like a large reply, so other clients are served meanwhile. Where it must run at once (in MULTI, in a
 * script, or because a command is about to change the array), it gives up after a time.
 */
import type { Clock } from '../../../shared/ports/clock.ts'
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import type { ServerContext } from '../../engine/context.ts'
import type { Producer } from '../../engine/replies/large-replies.ts'
import type { Arrays } from '../../values/array/array.ts'
import type { Cursor } from '../../values/array/cursor.ts'
import type { Position } from '../../values/array/position.ts'
import type { ValueOwner } from '../../values/value-owner.ts'
import type { Values } from '../../values/values.ts'

/** The most work of a piece. A unit is a step of a regular expression, or at most about 20 ns. */
const PIECE_WORK = 65_536
const AT_ONCE_SECONDS = 5

export interface Inspector {
  /** True when it needs no more elements. */
  readonly isSatisfied: boolean
  /** An error that ends the survey, or null. */
  readonly failure: string | null
  /** Looks at the element at the cursor, and returns the work that it took. */
  inspect(element: Cursor): number
  /** Writes a piece of the reply; false when that is complete. */
  answer(arrays: Arrays, reply: ReplyWriter): boolean
}

/** Replies with what the inspector finds in the open array. Takes the positions over. */
export function survey(ctx: ServerContext, from: Position, to: Position, inspector: Inspector): void {
  const { values, db, reply } = ctx
  const running = new Survey(ctx.server.parts.clock, from, to, inspector)
  if (!running.step(values, db, reply)) return
  if (ctx.mayPause()) ctx.replyInPieces(running)
  else {
    running.detach(values, db)
    while (running.step(values, db, reply));
  }
}

class Survey implements Producer {
  private readonly clock: Clock
  private readonly from: Position
  private readonly to: Position
  private readonly inspector: Inspector
  private hasLooked = false
  private isLate = false

  constructor(clock: Clock, from: Position, to: Position, inspector: Inspector) {
    this.clock = clock
    this.from = from
    this.to = to
    this.inspector = inspector
  }

  step(values: Values, owner: ValueOwner, reply: ReplyWriter): boolean {
    const arrays = values.arrays.open(owner)
    if (!this.hasLooked) this.look(arrays)
    if (!this.hasLooked) return true
    const failure = this.isLate
      ? `ERR the search was stopped: it had kept other clients waiting for ${AT_ONCE_SECONDS} seconds`
      : this.inspector.failure
    if (failure === null) return this.inspector.answer(arrays, reply)
    reply.error(failure)
    return false
  }

  /** Looks at the rest now. The reply may still need the array. */
  detach(values: Values, owner: ValueOwner): false {
    const arrays = values.arrays.open(owner)
    const deadline = this.clock.monotonicUs() + AT_ONCE_SECONDS * 1e6
    while (!this.hasLooked) {
      this.isLate = this.clock.monotonicUs() > deadline
      if (this.isLate) this.hasLooked = true
      else this.look(arrays)
    }
    return false
  }

  private look({ cursor }: Arrays): void {
    const { inspector } = this
    cursor.open(this.from, this.to)
    let work = 0
    while (work < PIECE_WORK && !inspector.isSatisfied && cursor.next()) work += inspector.inspect(cursor)
    this.hasLooked = work < PIECE_WORK || inspector.isSatisfied || cursor.position.minus(this.to) === 0
    this.from.set(cursor.position).add(cursor.step)
  }
}
