/** Boxes along the axes, which hold a point, an edge or a shape with all its rounding. */
import { blurOf, dot, minus, type Vector } from './vector.ts'

export interface Box {
  readonly min: Vector
  readonly max: Vector
}

/** For a point, give it twice. An arc bulges beyond its chord. */
export function boxOf(a: Vector, b: Vector, isArc: boolean): Box {
  const chord = minus(b, a)
  const bulge = isArc ? 1 - Math.sqrt(Math.max(0, 1 - dot(chord, chord) / 4)) : 0
  const room = bulge + 4 * Math.max(blurOf(a), blurOf(b))
  return {
    min: { x: Math.min(a.x, b.x) - room, y: Math.min(a.y, b.y) - room, z: Math.min(a.z, b.z) - room },
    max: { x: Math.max(a.x, b.x) + room, y: Math.max(a.y, b.y) + room, z: Math.max(a.z, b.z) + room },
  }
}

export function around(a: Box, b: Box): Box {
  return {
    min: { x: Math.min(a.min.x, b.min.x), y: Math.min(a.min.y, b.min.y), z: Math.min(a.min.z, b.min.z) },
    max: { x: Math.max(a.max.x, b.max.x), y: Math.max(a.max.y, b.max.y), z: Math.max(a.max.z, b.max.z) },
  }
}

export function overlap(a: Box, b: Box): boolean {
  return isBelow(a.min, b.max) && isBelow(b.min, a.max)
}

function isBelow(a: Vector, b: Vector): boolean {
  return a.x <= b.x && a.y <= b.y && a.z <= b.z
}

/** Whether the plane through `p` that is perpendicular to `normal` passes through the box. */
export function isCut({ min, max }: Box, p: Vector, normal: Vector): boolean {
  const corner = (a: Vector, b: Vector): Vector => ({
    x: (normal.x > 0 ? a : b).x,
    y: (normal.y > 0 ? a : b).y,
    z: (normal.z > 0 ? a : b).z,
  })
  return dot(normal, minus(corner(min, max), p)) <= 0 && dot(normal, minus(corner(max, min), p)) >= 0
}
