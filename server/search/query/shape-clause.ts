/** The clause `@field:[WITHIN $shape]` and its relatives: how it is read, and how it finds documents. */
import { upperCase } from '../../../shared/bytes/ascii.ts'
import { SearchError } from '../error.ts'
import type { Store } from '../index/store.ts'
import type { Field } from '../schema/definition.ts'
import { overlap } from '../shapes/box.ts'
import { POINTS_MAX, parseShape } from '../shapes/parse-shape.ts'
import { effort, Polygon, STEPS_MAX } from '../shapes/polygon.ts'
import { RELATIONS, type Relation, relates } from '../shapes/relations.ts'
import { boxAround, boxIn, shapeIn } from '../shapes/stored-shape.ts'
import type { Pace } from '../steps.ts'
import type { Entry } from '../storage/entry.ts'
import { inRanges, intersectionOf } from './candidates.ts'
import { type Clause, Filter } from './clause.ts'
import type { Scanner } from './scanner.ts'
import type { ShapeNode } from './tree.ts'

const RELATION = new RegExp(`[\\0- ]*(${RELATIONS.join('|')})\\b`, 'iy')
/** On the heap, with its edge and its share of the tree. */
const POINT_BYTES = 640
/** In units of `Pace`. */
const STEPS_PER_UNIT = 4
/** To build a polygon takes about so many steps for each word of its entry. */
const STEPS_PER_WORD = 4
const EVERYWHERE = {
  min: { x: -Infinity, y: -Infinity, z: -Infinity },
  max: { x: Infinity, y: Infinity, z: Infinity },
}

/** Reads the shapes of one query. */
export class ShapeParser {
  private points = 0

  get bytes(): number {
    return this.points * POINT_BYTES
  }

  /** After `[`; null if no relation follows. */
  read(scanner: Scanner, fieldOf: () => Field): ShapeNode | null {
    const word = scanner.isFirstDialect ? null : scanner.match(RELATION)
    if (word === null) return null
    const field = fieldOf()
    if (scanner.skipBlanks().next !== '$') throw scanner.error()
    const text = scanner.value()
    scanner.expect(']')
    try {
      const shape = parseShape(text, field.isSpherical)
      this.points += shape instanceof Polygon ? shape.edges.length : 1
      if (this.points > POINTS_MAX)
        throw new SearchError(`The shapes of a query may have at most ${POINTS_MAX} points`)
      const relation = upperCase(word.replace(/[\0- ]/g, '')) as Relation
      return { is: 'shape', field, relation, shape, box: boxAround(shape), text }
    } catch (error) {
      if (!(error instanceof SearchError)) throw error
      throw new SearchError(`Error querying geoshape index: ${error.message.replace(/^ERR /, '')}`)
    }
  }
}

/** Nothing pauses while a document is tested, so all clauses of a query share one limit for it. */
export class ShapeWork {
  private id = -1
  private steps = 0

  /** @throws SearchError */
  add({ id }: Entry, steps: number): void {
    this.steps = id === this.id ? this.steps + steps : steps
    this.id = id
    if (this.steps > STEPS_MAX) throw new SearchError('ERR A large polygon is compared with too many shapes')
  }
}

export function shapeClause(
  { field, relation, shape, box }: ShapeNode,
  store: Store,
  pace: Pace,
  work: ShapeWork,
): Clause {
  const { number, isSpherical } = field
  const test = (entry: Entry): boolean => {
    const [start, end] = [entry.start(number), entry.end(number)]
    if (start === end) return false
    if (!overlap(box, boxIn(entry.words, start, end))) return relation === 'DISJOINT'
    const holds = relates(shapeIn(entry.words, start, end, isSpherical), relation, shape)
    pace.spend((end - start + effort.steps) / STEPS_PER_UNIT)
    work.add(entry, (end - start) * STEPS_PER_WORD + effort.steps)
    return holds
  }
  const ranges = store.boxesOf(field).ranges(relation === 'DISJOINT' ? EVERYWHERE : box)
  return new Filter(intersectionOf(ranges.slice(0, relation === 'DISJOINT' ? 1 : 3).map(inRanges)), test, 1)
}
