/* Shapes that are made of a grid's cells, whose relations follow from their sets of cells. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { SearchRoom } from '../../unit/commands/search/search-room.ts'

/** Columns that stand on one line, or with `isTurned` lie on their side. Many of their edges coincide. */
interface Skyline {
  readonly west: number
  readonly south: number
  readonly heights: readonly number[]
  readonly isTurned: boolean
}

const skyline = fc.record({
  west: fc.nat(4),
  south: fc.nat(4),
  heights: fc.array(fc.integer({ min: 1, max: 6 }), { minLength: 1, maxLength: 6 }),
  isTurned: fc.boolean(),
})

function cornersOf({ west, south, heights, isTurned }: Skyline): number[][] {
  const tops = heights.flatMap((height, n) => [n, n + 1].map(x => [west + x, south + height]))
  const corners = [[west, south], ...tops, [west + heights.length, south]]
  return isTurned ? corners.map(corner => corner.toReversed()) : corners
}

function cellsOf({ west, south, heights, isTurned }: Skyline): number[][] {
  const cells = heights.flatMap((height, n) =>
    Array.from({ length: height }, (_, y) => [west + n, south + y]),
  )
  return isTurned ? cells.map(cell => cell.toReversed()) : cells
}

const isNear = (a: number[], b: number[], most: number): boolean =>
  a.every((n, i) => Math.abs(n - b[i]!) <= most)
const isPart = (a: number[][], b: number[][]): boolean =>
  a.every(cell => b.some(each => isNear(cell, each, 0)))
const touch = (a: number[][], b: number[][]): boolean => a.some(cell => b.some(each => isNear(cell, each, 1)))
const MODEL: Record<string, typeof touch> = {
  WITHIN: isPart,
  CONTAINS: (a, b) => isPart(b, a),
  INTERSECTS: touch,
  DISJOINT: (a, b) => !touch(a, b),
}

/** Straight lines of the grid become great circles, here across the date line. */
function projected([x, y]: number[]): string {
  const [east, north] = [(x! - 5) / 7, (y! - 3) / 7]
  const degrees = (angle: number): number => (angle * 180) / Math.PI
  return `${180 + degrees(Math.atan(east))} ${degrees(Math.atan2(north, Math.hypot(1, east)))}`
}

test.each([
  ['FLAT', ([x, y]: number[]) => `${(x! - y!) / 10} ${(x! + 3 * y!) / 10}`],
  ['SPHERICAL', projected],
])('%s, through writes and deletions', async (system, place) => {
  const textOf = (shape: Skyline): string => `POLYGON((${cornersOf(shape).map(place)}))`
  const writes = fc.array(fc.tuple(fc.nat(99), fc.option(skyline)), { minLength: 150, maxLength: 200 })
  await fc.assert(
    fc.property(writes, fc.array(skyline, { minLength: 3, maxLength: 3 }), (all, queries) => {
      const room = new SearchRoom().load(`FT.CREATE i SCHEMA g GEOSHAPE ${system}`)
      for (const [key, shape] of all) room.load(shape ? [`HSET ${key} g`, textOf(shape)] : `DEL ${key}`)
      const documents = [...new Map(all)].flatMap(([key, shape]) => (shape ? [{ key, shape }] : []))
      for (const query of queries) {
        for (const [relation, holds] of Object.entries(MODEL)) {
          const keys = documents.filter(({ shape }) => holds(cellsOf(shape), cellsOf(query)))
          const found = room.found(`@g:[${relation} $s]`, 'PARAMS', '2', 's', textOf(query))
          expect(found, relation).toBe(
            keys
              .map(({ key }) => key)
              .sort()
              .join(' '),
          )
        }
      }
    }),
    { numRuns: 10 },
  )
})
