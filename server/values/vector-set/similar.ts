/**
 * The search for the elements of a vector set that are nearest to a vector, in steps of about a millisecond.
 * The set must not change until it has ended, but each step may be given another flyweight.
 */
import { type Accepts, Beam } from '../vectors/beam.ts'
import { Heap, type Neighbor } from '../vectors/heap.ts'
import type { Filter } from './filter.ts'
import type { Quantized } from './quantization.ts'
import type { VectorSet } from './vector-set.ts'

export interface Question {
  readonly vector: Quantized
  readonly count: number
  /** At least `count`. */
  readonly ef: number
  readonly filter: Filter | null
  /** The most nodes whose links are followed. */
  readonly effort: number
  /** Compares with every element. */
  readonly isExact: boolean
}

/**
 * A step reads about so many bytes of vectors. A node counts as some more, and so does each byte of a filter.
 */
const STEP_BYTES = 8 * 2 ** 20
const NODE_BYTES = 512
const FILTER_BYTES = 16
/** It also ends when a filter has read so many bytes of attributes. */
const STEP_ATTRIBUTE_BYTES = 2 ** 20

/** A search that has not ended keeps its beam, and the next one makes another. */
let spare: Beam | null = null

export class Similar {
  private readonly question: Question
  /** Null for a comparison with every element. */
  private readonly beam: Beam | null = null
  private readonly found: Heap
  /** The number of nodes that were compared, or had their links followed. */
  private done = 0
  /** The filter's `bytesRead` at which this step ends. */
  private readsUntil = 0

  constructor(set: VectorSet, question: Question) {
    this.question = question
    // A search that would visit every node anyway is faster without the graph.
    if (!question.isExact && Math.min(question.ef, question.effort) < set.size) {
      this.beam = spare ?? new Beam()
      spare = null
      set.setQuery(question.vector)
      set.graph.begin(this.beam, question.ef)
    }
    this.found = this.beam?.found ?? new Heap()
  }

  /** The nearest nodes, the nearest first; null if further steps are needed. */
  step(set: VectorSet): Neighbor[] | null {
    const { beam } = this
    const { vector, filter, count } = this.question
    const nodes = STEP_BYTES / (vector.bytes.length + NODE_BYTES + FILTER_BYTES * (filter?.length ?? 0))
    const accepts = filter === null ? null : acceptsBy(set, filter)
    this.readsUntil = (filter?.bytesRead ?? 0) + STEP_ATTRIBUTE_BYTES
    set.setQuery(vector)
    if (!(beam === null ? this.scan(set, accepts, nodes) : this.follow(set, beam, accepts, nodes)))
      return null
    spare ??= beam
    return this.found.drain(count)
  }

  private follow({ graph, m }: VectorSet, beam: Beam, accepts: Accepts | null, nodes: number): boolean {
    const { effort } = this.question
    const end = Math.min(effort, this.done + Math.ceil(nodes / m))
    const stride = accepts === null ? end - this.done : 1
    while (this.done < end && !this.hasReadEnough) {
      this.done += stride
      if (graph.advance(beam, accepts, stride)) return true
    }
    return this.done === effort
  }

  private scan({ points, size }: VectorSet, accepts: Accepts | null, nodes: number): boolean {
    const end = Math.min(size, this.done + Math.ceil(nodes))
    let node = this.done
    for (; node < end && !this.hasReadEnough; node++)
      if (accepts === null || accepts(node))
        this.found.offer(node, points.distance(node), this.question.count)
    this.done = node
    return node === size
  }

  private get hasReadEnough(): boolean {
    const { filter } = this.question
    return filter !== null && filter.bytesRead >= this.readsUntil
  }
}

function acceptsBy(set: VectorSet, filter: Filter): Accepts {
  const { elements } = set
  return node => {
    const element = set.elementOf(node)
    const at = elements.attributesAt(element)
    return filter.accepts(elements.bytes, at, elements.attributesLength(element))
  }
}
