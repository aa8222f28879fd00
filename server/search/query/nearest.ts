/** KNN: the nearest of the documents that match. */
import type { Neighbor } from '../../values/vectors/heap.ts'
import type { Steps } from '../steps.ts'
import type { Plan } from './plan.ts'
import type { Nearest } from './tree.ts'

/** A graph is not worth searching for so few candidates, nor with a test of more clauses: it cannot pause. */
const MEASURED_MAX = 4096
const GRAPH_CLAUSES_MAX = 64

/** The documents that a query admits. */
interface Admitted {
  readonly areAll: boolean
  has(id: number): boolean
  list(): Steps<number[]>
}

/** The nearest first. After a pause their numbers may be those of other documents. */
export function* nearestOf(plan: Plan, nearest: Nearest, admitted: Admitted): Steps<Neighbor[]> {
  const { index } = plan
  const { field, count, efRuntime } = nearest
  const vectors = index.store.vectorsOf(field)
  const query = {
    vector: plan.vectorOf(nearest),
    count,
    radius: Number.POSITIVE_INFINITY,
    ef: efRuntime,
    filter: null,
  }
  if (admitted.areAll) return yield* index.guarded(vectors.search(query))
  const isBroad = field.vector!.algorithm === 'HNSW' && plan.root.candidates.count > MEASURED_MAX
  if (isBroad && plan.clauses <= GRAPH_CLAUSES_MAX && !plan.measuresVectors) {
    return yield* index.guarded(vectors.search({ ...query, filter: admitted.has }))
  }
  return yield* index.guarded(vectors.scan(query, yield* admitted.list()))
}
