/** Reads the clauses about vectors, and keeps the names of their distances. */
import { vectorBytes } from '../../values/vectors/space.ts'
import { quoted, SearchError } from '../error.ts'
import { type Definition, type Field, fieldNamed } from '../schema/definition.ts'
import { EF_MAX } from '../schema/parse-field.ts'
import { Attributes } from './attributes.ts'
import type { Scanner } from './scanner.ts'
import type { Nearest, WithinNode } from './tree.ts'

/** The most results of a search, as in Redis. */
export const RESULTS_MAX = 1_000_000
const KNN = /[\0- ]*KNN\b/iy
const UNFIT = 'Error parsing vector similarity query: '

export class VectorParser {
  readonly distances: string[] = []
  private readonly named: { slot: number }[] = []
  private readonly scanner: Scanner
  private readonly definition: Definition

  constructor(scanner: Scanner, definition: Definition) {
    this.scanner = scanner
    this.definition = definition
  }

  /** After `[VECTOR_RANGE`. */
  within(field: Field): WithinNode {
    const { scanner } = this
    const radius = scanner.number()
    if (radius < 0) throw new SearchError(`${UNFIT}negative radius (${radius}) given in a range query`)
    const vector = this.vector(field)
    scanner.expect(']')
    const attributes = new Attributes().read(scanner)
    // The search of a graph widens by itself.
    if (field.vector!.algorithm === 'HNSW') attributes.number('epsilon', 0)
    // A distance is no part of a score.
    attributes.number('weight', 0)
    const name = attributes.text('yield_distance_as')
    attributes.end()
    const node = {
      is: 'within' as const,
      field,
      vector,
      radius,
      slot: name === undefined ? -1 : this.slotOf(name),
    }
    if (name !== undefined) this.named.push(node)
    return node
  }

  /** After `=>[`. `readField` reads `@name`. */
  nearest(readField: () => Field): Nearest {
    const { scanner } = this
    if (scanner.match(KNN) === null)
      throw scanner.error(scanner.at, 'Syntax error: Expecting Vector Similarity command')
    const count = scanner.number()
    if (count > RESULTS_MAX)
      throw new SearchError(`${UNFIT}query KNN K parameter is too large, must not exceed ${RESULTS_MAX}`)
    if (!Number.isInteger(count) || count < 0)
      throw new SearchError(`Invalid numeric value (${count}) for KNN`)
    const field = readField()
    const vector = this.vector(field)
    const attributes = new Attributes()
    while (!scanner.skipBlanks().take(']')) attributes.readValue(scanner.word(), scanner)
    attributes.read(scanner)
    const isGraph = field.vector!.algorithm === 'HNSW'
    const efRuntime =
      (isGraph ? attributes.number('ef_runtime', 1, EF_MAX) : undefined) ?? field.vector!.efRuntime
    const name = attributes.text('as') ?? attributes.text('yield_distance_as') ?? `__${field.name}_score`
    // Hints for how Redis should find the same neighbours.
    for (const hint of ['hybrid_policy', 'batch_size', 'shard_k_ratio']) attributes.text(hint)
    attributes.end()
    // Replies have this distance before those of ranges.
    this.distances.unshift(...this.distances.splice(this.slotOf(name)))
    for (const range of this.named) range.slot++
    return { field, vector, count, efRuntime: Math.floor(efRuntime), slot: 0 }
  }

  private vector(field: Field): string {
    const { scanner } = this
    if (scanner.skipBlanks().next !== '$') throw scanner.error()
    const vector = scanner.value()
    const expected = vectorBytes(field.vector!.elementType, field.vector!.dimensions)
    if (vector.length === expected) return vector
    throw new SearchError(
      `${UNFIT}query vector blob size (${vector.length}) does not match index's expected size (${expected}).`,
    )
  }

  private slotOf(name: string): number {
    if (this.distances.includes(name))
      throw new SearchError(`Property ${quoted(name)} specified more than once`)
    if (fieldNamed(this.definition, name) !== undefined)
      throw new SearchError(`Property ${quoted(name)} already exists in schema`)
    return this.distances.push(name) - 1
  }
}
