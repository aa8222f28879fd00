/**
 * Searches in a large sorted set skip parts of the grid; they must find the same members as a check of every
 * member.
 */
import { expect, it } from 'vitest'
import { FoundMembers } from '../../../server/commands/geo/found-members.ts'
import { Keyspace } from '../../../server/keyspace/keyspace.ts'
import { areasOf } from '../../../server/values/geo/areas.ts'
import { distance } from '../../../server/values/geo/distance.ts'
import { LATITUDE_MAX, Position, scoreOf } from '../../../server/values/geo/position.ts'
import { Box, Circle, Polygon, type Shape } from '../../../server/values/geo/shape.ts'
import { LP_EMPTY } from '../../../server/values/packed/listpack.ts'
import type { SortedSets } from '../../../server/values/sorted-set/sorted-set.ts'
import { type } from '../../../server/values/type-numbers.ts'
import { Dice } from '../../property/keyspace/world.ts'

const dice = new Dice(1)

/** Anywhere, or close together: at the date line, near a pole, in a small square. */
function place(): [longitude: number, latitude: number] {
  const fraction = () => dice.below(1_000_000) / 1_000_000
  const where = dice.below(5)
  if (where === 0) return [dice.below(2) === 0 ? 180 - fraction() : -180 + fraction(), fraction() * 160 - 80]
  if (where === 1) return [fraction() * 360 - 180, LATITUDE_MAX - fraction() * 3]
  if (where === 2) return [10 + fraction(), 49 + fraction()]
  return [fraction() * 360 - 180, fraction() * 170 - 85]
}

function filled(members: number): { zsets: SortedSets; scores: number[] } {
  const { detached, values } = new Keyspace(1, dice)
  const { zsets } = values
  const key = Buffer.from('places')
  detached.begin(type.zset, key, 0, key.length, -1, LP_EMPTY)
  zsets.create(detached, members, 0)
  const scores: number[] = []
  for (let n = 0; n < members; n++) {
    const member = Buffer.from(String(n))
    const score = scoreOf(...place())
    scores.push(score)
    zsets.add(member, 0, member.length, score)
  }
  return { zsets, scores }
}

function shape(n: number): Shape {
  const [longitude, latitude] = place()
  const metres = () => 10 ** (1 + dice.below(600) / 100)
  if (n % 3 === 0) return new Circle(longitude, latitude, metres())
  if (n % 3 === 1) return new Box(longitude, latitude, metres(), metres())
  const corners = [place(), place(), place(), place()]
  return new Polygon(
    corners.map(([x]) => x),
    corners.map(([, y]) => y),
  )
}

it('finds in parts of squares what is in the squares', () => {
  const { zsets, scores } = filled(5000)
  const position = new Position()
  const found = new FoundMembers()
  let total = 0
  for (let n = 0; n < 300; n++) {
    const around = shape(n)
    found.clear()
    found.search(zsets, around, { order: 'none', count: 0, any: false })
    const squares = areasOf(around, true)
    const expected = scores.filter(score => {
      position.decode(score)
      const inside = around.distanceTo(position.longitude, position.latitude) >= 0
      return inside && squares.some(({ min, max }) => score >= min && score < max)
    })
    expect(found.score.slice(0, found.count).sort()).toEqual(expected.sort())
    total += found.count
  }
  expect(total).toBeGreaterThan(2500)
})

it('tells by degrees only positions that are too far', () => {
  const position = new Position()
  for (let n = 0; n < 20_000; n++) {
    const [longitude, latitude] = place()
    position.decode(scoreOf(...place()))
    const metres = distance(longitude, latitude, position.longitude, position.latitude)
    // Just within the radius.
    const circle = new Circle(longitude, latitude, metres)
    if (circle.distanceTo(position.longitude, position.latitude) !== metres) {
      expect(circle.distanceTo(position.longitude, position.latitude)).toBe(metres)
    }
  }
})
