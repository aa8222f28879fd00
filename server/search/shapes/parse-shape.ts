/**
 * Reads a POINT or POLYGON in Well-Known Text, and checks it. As in Redis, a ring may run either way round,
 * repeat a point and be left open, but not touch itself.
 */
import { upperCase } from '../../../shared/bytes/ascii.ts'
import { quoted, SearchError } from '../error.ts'
import { numberOf } from '../words.ts'
import { effort, Polygon, type Ring } from './polygon.ts'
import type { Shape } from './relations.ts'
import {
  between,
  cross,
  crosses,
  dot,
  isOnEdge,
  isSame,
  meets,
  minus,
  onSphere,
  unit,
  type Vector,
} from './vector.ts'

export const POINTS_MAX = 32_768
/** Products of two must stay finite. */
const COORDINATE_MAX = 1e100
/** The least sine of the angle between a point and the rim of its polygon's hemisphere. */
const RIM = 1e-4
const POLE_TRIES = 256
const UP: Vector = { x: 0, y: 0, z: 1 }
const TOKEN = /[\0- ]*([(),]|[^\0- (),]*)/y

/** The message of a SearchError names only the cause. */
export function parseShape(text: string, isSpherical: boolean): Shape {
  const reader = new Reader(text, isSpherical)
  const kind = upperCase(reader.take().slice(0, 8))
  if (kind !== 'POINT' && kind !== 'POLYGON') throw new SearchError("Should start with 'POLYGON' or 'POINT'")
  reader.expect('(')
  const found = kind === 'POINT' ? reader.point() : reader.rings()
  reader.expect(')')
  reader.expect('')
  return Array.isArray(found) ? polygonOf(found, isSpherical) : found
}

class Reader {
  private readonly text: string
  private readonly isSpherical: boolean
  private next = ''
  private at = 0
  private points = 0

  constructor(text: string, isSpherical: boolean) {
    this.text = text
    this.isSpherical = isSpherical
    this.take()
  }

  /** '' at the end. */
  take(): string {
    const token = this.next
    TOKEN.lastIndex = this.at
    this.next = TOKEN.exec(this.text)![1]!
    this.at = TOKEN.lastIndex
    return token
  }

  expect(mark: string): void {
    if (this.next !== mark) throw this.unexpected(mark === '' ? 'the end' : `'${mark}'`)
    this.take()
  }

  point(): Vector {
    if (++this.points > POINTS_MAX) throw new SearchError(`A shape may have at most ${POINTS_MAX} points`)
    const [x, y] = [this.number(), this.number()]
    if (!this.isSpherical) return { x, y, z: 1 }
    if (Math.abs(x) <= 360 && Math.abs(y) <= 90) return onSphere(x, y)
    throw new SearchError(`${x} ${y} is no longitude and latitude; other coordinates need a FLAT field`)
  }

  /** Redis takes them also without commas between. */
  rings(): Ring[] {
    const rings: Ring[] = []
    do rings.push(this.ring())
    while (this.skips(',') || this.next === '(')
    return rings
  }

  private ring(): Ring {
    const points: Vector[] = []
    this.expect('(')
    while (points.length === 0 ? this.next !== ')' : this.skips(',')) {
      const point = this.point()
      if (points.length === 0 || !isSame(point, points.at(-1)!)) points.push(point)
    }
    this.expect(')')
    if (points.length > 1 && isSame(points[0]!, points.at(-1)!)) points.pop()
    if (points.length < 3) throw invalid('too few points')
    return points
  }

  private skips(mark: string): boolean {
    return this.next === mark && this.take() === mark
  }

  private number(): number {
    const number = numberOf(this.next)
    if (!(Math.abs(number) <= COORDINATE_MAX)) throw this.unexpected(`a number of at most ${COORDINATE_MAX}`)
    this.take()
    return number
  }

  private unexpected(wanted: string): SearchError {
    return new SearchError(`Expected ${wanted} at ${this.next === '' ? 'the end' : quoted(this.next)}`)
  }
}

function invalid(what: string): SearchError {
  return new SearchError(`invalid geometry: Geometry has ${what}`)
}

function polygonOf(given: readonly Ring[], isSpherical: boolean): Polygon {
  const pole = isSpherical ? poleOf(given.flat()) : null
  const rings = given.map((ring, n) => (turnsLeft(ring, pole ?? UP) === (n === 0) ? ring : ring.toReversed()))
  const polygon = new Polygon(rings, pole)
  effort.steps = 0
  checkEdges(polygon)
  checkHoles(polygon)
  return polygon
}

/** Gilbert's algorithm, which approaches the point of the convex hull that is nearest to the centre. */
function poleOf(points: readonly Vector[]): Vector {
  let inner = points.reduce((mean, point, n) => between(mean, point, 1 / (n + 1)))
  for (let tries = 0; tries < POLE_TRIES; tries++) {
    const pole = unit(inner)
    const farthest = points.reduce((a, b) => (dot(a, pole) <= dot(b, pole) ? a : b))
    if (dot(farthest, pole) > RIM) return pole
    const way = minus(farthest, inner)
    inner = between(inner, farthest, -dot(inner, way) / dot(way, way))
  }
  throw new SearchError('A polygon on the sphere must lie inside one hemisphere')
}

/** By the sign of its area, as seen from the centre on the plane that touches the pole. */
function turnsLeft(ring: Ring, pole: Vector): boolean {
  const first = ring[0]!
  let area = 0
  for (let n = 2; n < ring.length; n++) {
    const [a, b] = [ring[n - 1]!, ring[n]!]
    area += dot(first, cross(minus(a, first), minus(b, first))) / (dot(a, pole) * dot(b, pole))
  }
  return area > 0
}

function checkEdges(polygon: Polygon): void {
  const { edges, rings } = polygon
  for (const { a, b, ring, number } of edges) {
    const c = rings[ring]![(number + 2) % rings[ring]!.length]!
    if (isOnEdge(a, b, c) || isOnEdge(b, c, a)) throw invalid('spikes')
  }
  for (const edge of edges) {
    for (const other of polygon.near(edge)) {
      const apart = Math.abs(edge.number - other.number)
      const isSameRing = edge.ring === other.ring
      if (isSameRing && (apart <= 1 || apart === rings[edge.ring]!.length - 1)) continue
      // Two rings may touch in a point.
      if ((isSameRing ? meets : crosses)(edge.a, edge.b, other.a, other.b))
        throw invalid('invalid self-intersections')
    }
  }
}

/** Each piece of a hole must be inside the outline, and outside the other holes. */
function checkHoles(polygon: Polygon): void {
  for (const edge of polygon.edges.values().filter(({ ring }) => ring > 0)) {
    const near = polygon.near(edge).filter(({ ring }) => ring !== edge.ring)
    for (const p of near.length === 0 && edge.number > 0 ? [] : polygon.pieces(edge, near)) {
      if (polygon.edgesAt(p).some(({ ring }) => ring !== edge.ring))
        throw invalid('invalid self-intersections')
      if (polygon.winding(p, edge.ring) === 1) continue
      const isInside = new Polygon(polygon.rings.slice(0, 1), polygon.pole).surrounds(p)
      throw invalid(isInside ? 'nested interior rings' : 'interior rings defined outside the outer boundary')
    }
  }
}
