/**
 * Points and edges, alike in the plane and on the sphere. A point is a vector: (x, y, 1) in the plane, and of
 * length 1 on the sphere, where an edge is the shorter arc of a great circle. In both, the determinant of
 * three points says whether they turn left. What differs only by rounding counts as equal, so that a point
 * such as (0.1, 0.1) lies on the edge on which its decimals put it.
 */

export interface Vector {
  readonly x: number
  readonly y: number
  readonly z: number
}

export const AXES = ['x', 'y', 'z'] as const
/** The error of a coordinate, relative to the largest one. On the earth it is 13 nanometres. */
const ROUNDING = 2e-15

export function dot(a: Vector, b: Vector): number {
  return a.x * b.x + a.y * b.y + a.z * b.z
}

export function cross(a: Vector, b: Vector): Vector {
  return { x: a.y * b.z - a.z * b.y, y: a.z * b.x - a.x * b.z, z: a.x * b.y - a.y * b.x }
}

export function minus(a: Vector, b: Vector): Vector {
  return { x: a.x - b.x, y: a.y - b.y, z: a.z - b.z }
}

/** The point that is `share` of the way from `a` to `b`. */
export function between(a: Vector, b: Vector, share: number): Vector {
  return { x: a.x + share * (b.x - a.x), y: a.y + share * (b.y - a.y), z: a.z + share * (b.z - a.z) }
}

export function unit({ x, y, z }: Vector): Vector {
  const length = Math.sqrt(x * x + y * y + z * z)
  return { x: x / length, y: y / length, z: z / length }
}

/** From degrees. */
export function onSphere(longitude: number, latitude: number): Vector {
  const [east, north] = [(longitude * Math.PI) / 180, (latitude * Math.PI) / 180]
  return { x: Math.cos(north) * Math.cos(east), y: Math.cos(north) * Math.sin(east), z: Math.sin(north) }
}

/** How far rounding may have moved a point. */
export function blurOf({ x, y }: Vector): number {
  return ROUNDING * Math.max(1, Math.abs(x), Math.abs(y))
}

function sizeOf({ x, y, z }: Vector): number {
  return Math.abs(x) + Math.abs(y) + Math.abs(z)
}

export function isSame(a: Vector, b: Vector): boolean {
  return sizeOf(minus(a, b)) <= blurOf(a)
}

/** 1 if `p` is to the left of the line from `a` to `b`, -1 to its right, and 0 on it. */
export function side(a: Vector, b: Vector, p: Vector): number {
  const edge = minus(b, a)
  const way = minus(p, a)
  const volume = dot(a, cross(edge, way))
  const blur = Math.max(blurOf(a), blurOf(b), blurOf(p)) * (sizeOf(edge) + sizeOf(way))
  return volume > blur ? 1 : volume < -blur ? -1 : 0
}

/** Its ends included. */
export function isOnEdge(a: Vector, b: Vector, p: Vector): boolean {
  return dot(minus(a, p), minus(b, p)) <= 0 ? side(a, b, p) === 0 : isSame(a, p) || isSame(b, p)
}

/** Whether the edges cross at a point that is no end of either. The signs rule out the sphere's far side. */
export function crosses(a: Vector, b: Vector, c: Vector, d: Vector): boolean {
  const turn = side(a, b, d)
  return turn !== 0 && side(a, b, c) === -turn && side(c, d, a) === turn && side(c, d, b) === -turn
}

export function meets(a: Vector, b: Vector, c: Vector, d: Vector): boolean {
  return (
    crosses(a, b, c, d) || isOnEdge(a, b, c) || isOnEdge(a, b, d) || isOnEdge(c, d, a) || isOnEdge(c, d, b)
  )
}
