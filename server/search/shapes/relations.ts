/** How two shapes lie to each other. As in Redis, nothing is within a point or within a border. */
import { type Edge, effort, Polygon } from './polygon.ts'
import { crosses, dot, isSame, meets, minus, type Vector } from './vector.ts'

export type Shape = Vector | Polygon

/** In the order of their numbers in Redis, which begin at 1. */
export const RELATIONS = ['CONTAINS', 'WITHIN', 'DISJOINT', 'INTERSECTS'] as const
export type Relation = (typeof RELATIONS)[number]

/** Whether `shape` contains `other`, is within it, and so on. @throws SearchError */
export function relates(shape: Shape, relation: Relation, other: Shape): boolean {
  effort.steps = 0
  if (relation === 'WITHIN') return isWithin(shape, other)
  if (relation === 'CONTAINS') return isWithin(other, shape)
  return intersect(shape, other) === (relation === 'INTERSECTS')
}

function covers(shape: Shape, p: Vector): boolean {
  return shape instanceof Polygon ? shape.edgesAt(p).length > 0 || shape.surrounds(p) : isSame(shape, p)
}

function intersect(one: Shape, other: Shape): boolean {
  if (!(one instanceof Polygon)) return covers(other, one)
  if (!(other instanceof Polygon)) return covers(one, other)
  if (covers(one, other.rings[0]![0]!) || covers(other, one.rings[0]![0]!)) return true
  return one.near(other.tree).some(edge => other.near(edge).some(({ a, b }) => meets(edge.a, edge.b, a, b)))
}

function isWithin(inner: Shape, outer: Shape): boolean {
  if (!(outer instanceof Polygon)) return false
  if (!(inner instanceof Polygon)) return outer.edgesAt(inner).length === 0 && outer.surrounds(inner)
  // The second condition finds a hole of the outer one that the inner one covers.
  return (
    inner.edges.every(edge => runsOn(edge, outer, 'inside')) &&
    outer.near(inner.box).every(edge => runsOn(edge, inner, 'outside'))
  )
}

/** Whether each piece of an edge is on that side of the polygon's border, or runs along it the same way. */
function runsOn(edge: Edge, polygon: Polygon, where: 'inside' | 'outside'): boolean {
  const near = polygon.near(edge)
  // Such an edge is on the side on which the one before it has ended.
  if (near.length === 0 && edge.number > 0 && where === 'inside') return true
  if (near.some(({ a, b }) => crosses(edge.a, edge.b, a, b))) return false
  const way = minus(edge.b, edge.a)
  return polygon.pieces(edge, near).every(p => {
    const [shared] = polygon.edgesAt(p)
    if (shared !== undefined) return dot(way, minus(shared.b, shared.a)) > 0
    return polygon.surrounds(p) === (where === 'inside')
  })
}
