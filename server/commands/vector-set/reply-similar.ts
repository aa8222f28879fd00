/** VSIM: reads the query, and searches in steps. */
import type { Args } from '../../../shared/resp/args.ts'
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import type { ServerContext } from '../../engine/context.ts'
import type { Producer } from '../../engine/replies/large-replies.ts'
import type { ValueOwner } from '../../values/value-owner.ts'
import type { Values } from '../../values/values.ts'
import { NO_ELEMENT } from '../../values/vector-set/elements.ts'
import { Filter } from '../../values/vector-set/filter.ts'
import { EF_MAX, FILTER_BYTES_MAX, VectorSetError } from '../../values/vector-set/limits.ts'
import type { Quantized } from '../../values/vector-set/quantization.ts'
import { type Question, Similar } from '../../values/vector-set/similar.ts'
import type { VectorSet } from '../../values/vector-set/vector-set.ts'
import type { Neighbor } from '../../values/vectors/heap.ts'
import { checkFinite, dimensionMismatch, inputMismatch, optionAt, vectorAt } from './arguments.ts'
import { elementAt, readSet } from './lookup.ts'
import { Items, produce, replyAttributes, replyName } from './reply-elements.ts'

const COUNT_DEFAULT = 10
const EF_DEFAULT = 100
/** FILTER-EF by default, for each element that is asked for. */
const EFFORT_PER_RESULT = 100

export function replySimilar(ctx: ServerContext, args: Args): void {
  const set = readSet(ctx, args)
  if (set === null) return ctx.reply.array(0)
  const { vector, next } = readQuery(ctx, set, args)
  produce(ctx, set, new Answer(set, readRequest(args, next, vector)))
}

interface Request extends Question {
  readonly withScores: boolean
  readonly withAttributes: boolean
  /** The most by which a score may be below 1. */
  readonly epsilon: number
}

function readQuery(ctx: ServerContext, set: VectorSet, args: Args): { vector: Quantized; next: number } {
  const { quantization, projection, dimensions, inputs } = set
  if (args.is(2, 'ELE')) {
    const element = elementAt(set, args, 3)
    if (element === NO_ELEMENT) throw new VectorSetError('ERR element not found in set')
    return { vector: quantization.encode(set.vector(element)), next: 4 }
  }
  const { vector: given, next } = vectorAt(args, 2)
  // A vector with the dimensions of the set counts as projected already, unless the projection keeps them.
  const isProjected = projection !== null && given.length === inputs
  if (!isProjected && given.length !== dimensions)
    throw projection === null
      ? dimensionMismatch(given.length, dimensions)
      : inputMismatch(given.length, inputs)
  const vector = quantization.encode(isProjected ? projection.apply(given) : given)
  checkFinite(ctx, vector)
  return { vector, next }
}

function readRequest(args: Args, from: number, vector: Quantized): Request {
  let [withScores, withAttributes, isExact] = [false, false, false]
  let [count, ef, epsilon, effort] = [COUNT_DEFAULT, EF_DEFAULT, 1, 0]
  let filter: Filter | null = null
  for (let i = from; i < args.argc; i++) {
    const word = args.keyword(i)
    const hasValue = i + 1 < args.argc
    if (word === 'WITHSCORES') withScores = true
    else if (word === 'WITHATTRIBS') withAttributes = true
    else if (word === 'TRUTH') isExact = true
    else if (word === 'COUNT' && hasValue) count = optionAt(args, ++i, 1)
    else if (word === 'EF' && hasValue) ef = optionAt(args, ++i, 1, EF_MAX)
    else if (word === 'FILTER-EF' && hasValue) effort = optionAt(args, ++i, 1)
    else if (word === 'FILTER' && hasValue) filter = filterAt(args, ++i)
    else if (word === 'EPSILON' && hasValue) {
      epsilon = args.double(++i)
      if (!(epsilon > 0)) throw new VectorSetError('ERR invalid EPSILON')
    } else if (word !== 'NOTHREAD') throw new VectorSetError('ERR syntax error in VSIM command')
  }
  effort = filter === null ? Number.POSITIVE_INFINITY : effort || EFFORT_PER_RESULT * count
  return {
    vector,
    count,
    ef: Math.max(ef, count),
    filter,
    effort,
    isExact,
    withScores,
    withAttributes,
    epsilon,
  }
}

function filterAt(args: Args, i: number): Filter {
  if (args.len[i]! > FILTER_BYTES_MAX)
    throw new VectorSetError(`ERR a FILTER expression may have at most ${FILTER_BYTES_MAX} bytes`)
  return new Filter(args.text(i))
}

/** A reply whose first pieces are empty: they are the steps of the search. So a long one stalls nobody. */
class Answer implements Producer {
  private readonly request: Request
  private readonly search: Similar
  private items: Items<Neighbor> | null = null

  constructor(set: VectorSet, request: Request) {
    this.request = request
    this.search = new Similar(set, request)
  }

  step(values: Values, owner: ValueOwner, reply: ReplyWriter): boolean {
    if (this.items === null) {
      const set = values.vectorSets.open(owner)
      let found: Neighbor[] | null
      try {
        found = this.search.step(set)
      } catch (error) {
        // A later step runs outside the command.
        if (!(error instanceof VectorSetError)) throw error
        reply.error(error.message)
        return false
      }
      if (found === null) return true
      const near = found.filter(({ distance }) => 1 - set.similarity(distance) <= this.request.epsilon)
      const extras = Number(this.request.withScores) + Number(this.request.withAttributes)
      if (reply.resp3 && extras > 0) reply.map(near.length)
      else reply.array(near.length * (1 + extras))
      this.items = new Items(near, (...parts) => this.write(...parts))
    }
    return this.items.step(values, owner, reply)
  }

  private write(reply: ReplyWriter, set: VectorSet, { id, distance }: Neighbor): number {
    const { withScores, withAttributes } = this.request
    const element = set.elementOf(id)
    const bytes = replyName(reply, set, element)
    if (reply.resp3 && withScores && withAttributes) reply.array(2)
    if (withScores) reply.double(set.similarity(distance))
    return withAttributes ? bytes + replyAttributes(reply, set, element) : bytes
  }
}
