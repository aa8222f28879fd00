/**
 * A shape as doubles in a document's entry. Each vector takes three.
 *
 *   point    the vector
 *   polygon  its box | its pole, or zeros | for each ring the number of its points, and those
 */
import { numberAt } from '../storage/entry.ts'
import { type Box, boxOf } from './box.ts'
import { Polygon, type Ring } from './polygon.ts'
import type { Shape } from './relations.ts'
import type { Vector } from './vector.ts'

const VECTOR_WORDS = 6
const ZERO: Vector = { x: 0, y: 0, z: 0 }

export function boxAround(shape: Shape): Box {
  return shape instanceof Polygon ? shape.box : boxOf(shape, shape, false)
}

export function numbersOfShape(shape: Shape): number[] {
  const flat = (vectors: Ring): number[] => vectors.flatMap(({ x, y, z }) => [x, y, z])
  if (!(shape instanceof Polygon)) return flat([shape])
  const { min, max } = boxAround(shape)
  return flat([min, max, shape.pole ?? ZERO]).concat(
    shape.rings.flatMap(ring => [ring.length].concat(flat(ring))),
  )
}

function vectorAt(words: ArrayLike<number>, at: number): Vector {
  return { x: numberAt(words, at), y: numberAt(words, at + 2), z: numberAt(words, at + 4) }
}

/** This and the next read the words of a section that is not empty. */
export function boxIn(words: ArrayLike<number>, start: number, end: number): Box {
  const first = vectorAt(words, start)
  if (end - start === VECTOR_WORDS) return boxOf(first, first, false)
  return { min: first, max: vectorAt(words, start + VECTOR_WORDS) }
}

export function shapeIn(words: ArrayLike<number>, start: number, end: number, isSpherical: boolean): Shape {
  if (end - start === VECTOR_WORDS) return vectorAt(words, start)
  const rings: Ring[] = []
  for (let at = start + 3 * VECTOR_WORDS; at < end;) {
    const ring: Vector[] = []
    const count = numberAt(words, at)
    for (at += 2; ring.length < count; at += VECTOR_WORDS) ring.push(vectorAt(words, at))
    rings.push(ring)
  }
  return new Polygon(rings, isSpherical ? vectorAt(words, start + 2 * VECTOR_WORDS) : null)
}
