/**
 * A polygon with holes, whose inside is to the left of each edge. A tree of boxes over runs of edges finds
 * those near a place, so that work on usual shapes grows little faster than their points.
 */
import { SearchError } from '../error.ts'
import { around, type Box, boxOf, isCut, overlap } from './box.ts'
import { AXES, between, cross, dot, isOnEdge, isSame, minus, side, unit, type Vector } from './vector.ts'

/** Nothing pauses while a shape is checked or compared, so that may visit only so many boxes. */
export const STEPS_MAX = 2 ** 23
const RIGHT: Vector = { x: 1, y: 0, z: 0 }
const AHEAD: Vector = { x: 0, y: 1, z: 0 }
/** The six points at which the sphere reaches farthest along an axis. */
const SUMMITS = AXES.flatMap(axis => [1, -1].map((sign): Vector => ({ x: 0, y: 0, z: 0, [axis]: sign })))

/** The boxes that have been visited. Whoever begins a check or a comparison sets it to 0. */
export const effort = { steps: 0 }

/** Its last point is not the first again. */
export type Ring = readonly Vector[]

export interface Edge extends Box {
  readonly a: Vector
  readonly b: Vector
  /** The number of its ring, and its own in that. */
  readonly ring: number
  readonly number: number
}

type Tree = Edge | (Box & { readonly left: Tree; readonly right: Tree })

export class Polygon {
  /** The outline, and then the holes. */
  readonly rings: readonly Ring[]
  /** On the sphere, the middle of a hemisphere that has all points; null in the plane. */
  readonly pole: Vector | null
  readonly edges: readonly Edge[]
  readonly tree: Tree
  /** Rays go towards this point of the horizon. */
  private readonly horizon: Vector

  constructor(rings: readonly Ring[], pole: Vector | null) {
    this.rings = rings
    this.pole = pole
    this.edges = rings.flatMap((points, ring) =>
      points.map((a, number) => {
        const b = points[(number + 1) % points.length]!
        const { min, max } = boxOf(a, b, pole !== null)
        return { min, max, a, b, ring, number }
      }),
    )
    this.tree = treeOf(this.edges, 0, this.edges.length)
    this.horizon = pole === null ? RIGHT : unit(cross(pole, Math.abs(pole.x) < 0.5 ? RIGHT : AHEAD))
  }

  /** On the sphere, its inside may rise above all its edges. @throws SearchError, like all that follow */
  get box(): Box {
    const summits = this.pole === null ? [] : SUMMITS.filter(summit => this.surrounds(summit))
    return summits.reduce<Box>((box, summit) => around(box, boxOf(summit, summit, false)), this.tree)
  }

  /** The edges whose boxes overlap this one. */
  near(box: Box): Edge[] {
    return collect(this.tree, each => overlap(each, box), [])
  }

  /** The edges that have this point. */
  edgesAt(p: Vector): Edge[] {
    return this.near({ min: p, max: p }).filter(({ a, b }) => isOnEdge(a, b, p))
  }

  /** For a point on no edge. */
  surrounds(p: Vector): boolean {
    return this.winding(p, -1) !== 0
  }

  /** How often all rings but one go round a point that is on none of them, counted along a ray from it. */
  winding(p: Vector, skippedRing: number): number {
    if (this.pole !== null && dot(p, this.pole) <= 0) return 0
    const up = cross(p, this.horizon)
    const isAbove = (point: Vector): boolean => dot(up, minus(point, p)) > 0
    let winding = 0
    for (const { a, b, ring } of collect(this.tree, box => isCut(box, p, up), [])) {
      const rise = Number(isAbove(b)) - Number(isAbove(a))
      if (rise === 0 || ring === skippedRing) continue
      const turn = side(a, b, p)
      // An edge may lie along the ray, and rise only by rounding.
      if (turn === 0 ? dot(minus(a, p), cross(up, p)) > 0 : turn === rise) winding += rise
    }
    return winding
  }

  /** Cuts an edge where corners of `others` lie on it, and gives a point in each piece. */
  pieces({ a, b }: Edge, others: readonly Edge[]): Vector[] {
    const way = minus(b, a)
    const cuts = others.flatMap(other => [other.a, other.b]).filter(corner => isOnEdge(a, b, corner))
    const stops = [a, b, ...cuts].sort((p, q) => dot(minus(p, q), way))
    return stops.flatMap((p, at) => {
      if (at === 0 || isSame(p, stops[at - 1]!)) return []
      const middle = between(p, stops[at - 1]!, 0.5)
      return this.pole === null ? middle : unit(middle)
    })
  }
}

function treeOf(edges: readonly Edge[], from: number, to: number): Tree {
  if (to - from === 1) return edges[from]!
  const half = (from + to) >>> 1
  const [left, right] = [treeOf(edges, from, half), treeOf(edges, half, to)]
  const { min, max } = around(left, right)
  return { min, max, left, right }
}

function collect(tree: Tree, admits: (box: Box) => boolean, found: Edge[]): Edge[] {
  if (++effort.steps > STEPS_MAX)
    throw new SearchError('ERR A polygon is too intricate: too many of its edges lie near others')
  if (!admits(tree)) return found
  if ('left' in tree) return collect(tree.right, admits, collect(tree.left, admits, found))
  found.push(tree)
  return found
}
