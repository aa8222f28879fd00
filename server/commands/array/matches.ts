/** Collects the indexes of the elements that meet the conditions of an ARGREP, and replies with them. */
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import { PIECE_BYTES, PIECE_ELEMENTS } from '../../engine/replies/large-replies.ts'
import type { Arrays } from '../../values/array/array.ts'
import type { Cursor } from '../../values/array/cursor.ts'
import { Position } from '../../values/array/position.ts'
import type { Predicate } from '../../values/array/predicates.ts'
import { replyElement, replyPosition } from './open-array.ts'
import type { Inspector } from './survey.ts'

/** The test of one element cannot be interrupted, so its work is limited. */
const ELEMENT_WORK_MAX = 2 ** 28

export interface Query {
  readonly predicates: readonly Predicate[]
  readonly needsAll: boolean
  readonly withValues: boolean
  readonly limit: number
}

const position = new Position()

export class Matches implements Inspector {
  isSatisfied = false
  failure: string | null = null
  private readonly query: Query
  private readonly weight: number
  /** A slice and an offset for each match. */
  private found = new Float64Array(8)
  private count = 0
  private sent = 0

  constructor(query: Query) {
    this.query = query
    this.weight = query.predicates.reduce((sum, { weight }) => sum + weight, 0)
  }

  inspect(element: Cursor): number {
    const { predicates, needsAll } = this.query
    const text = element.text()
    const work = predicates.length + text.len * this.weight
    if (work > ELEMENT_WORK_MAX) {
      this.failure = `ERR the element at ${element.position.value} is too long for these predicates`
      this.isSatisfied = true
      return work
    }
    let agreeing = 0
    while (agreeing < predicates.length && predicates[agreeing]!.test(text) === needsAll) agreeing++
    if ((agreeing === predicates.length) === needsAll) this.add(element.position)
    return work
  }

  answer(arrays: Arrays, reply: ReplyWriter): boolean {
    const { found, count } = this
    if (this.sent === 0) reply.array(count)
    const end = Math.min(count, this.sent + PIECE_ELEMENTS)
    for (let bytes = 0; this.sent < end && bytes < PIECE_BYTES; this.sent++) {
      position.slice = found[2 * this.sent]!
      position.offset = found[2 * this.sent + 1]! | 0
      const text = this.query.withValues ? arrays.get(position) : null
      if (text !== null) reply.array(2)
      replyPosition(reply, position)
      if (text === null) continue
      replyElement(reply, text)
      bytes += text.len
    }
    return this.sent < count
  }

  private add({ slice, offset }: Position): void {
    if (2 * this.count === this.found.length) {
      const wider = new Float64Array(4 * this.count)
      wider.set(this.found)
      this.found = wider
    }
    this.found[2 * this.count] = slice
    this.found[2 * this.count + 1] = offset
    this.isSatisfied = ++this.count === this.query.limit
  }
}
