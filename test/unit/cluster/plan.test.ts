/* The plans of `holdfast cluster`. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  evenSlots,
  type Holding,
  type Move,
  placeNodes,
  placeReplica,
  planBalance,
  planEmptying,
} from '../../../cli/jobs/cluster/plan.ts'

/** Shards with so many slots and such a weight each. */
function holdingsOf(...shards: (readonly [slots: number, weight: number])[]): Holding[] {
  let next = 0
  return shards.map(([length, weight], at) => ({
    id: `${at}`,
    slots: Array.from({ length }, () => next++),
    weight,
  }))
}

function after(holdings: readonly Holding[], moves: readonly Move[]): Holding[] {
  return holdings.map(({ id, slots, weight }) => {
    const given = new Set(moves.flatMap(move => (move.from === id ? move.slots : [])))
    expect(slots.filter(slot => given.has(slot))).toHaveLength(given.size)
    const got = moves.flatMap(move => (move.to === id ? move.slots : []))
    return { id, weight, slots: [...slots.filter(slot => !given.has(slot)), ...got].sort((a, b) => a - b) }
  })
}

const sizes = (holdings: readonly Holding[]): number[] => holdings.map(({ slots }) => slots.length)
const moved = (moves: readonly Move[]): number => moves.flatMap(({ slots }) => slots).length

const clusters = fc
  .array(fc.tuple(fc.nat(60), fc.constantFrom(0, 0.1, 1, 1, 1, 3)), { minLength: 1, maxLength: 8 })
  .filter(shards => shards.some(([, weight]) => weight > 0))
  .map(shards => holdingsOf(...shards))

test.each([1, 3, 7, 1000])('%i shards have each slot once', shards => {
  expect(
    evenSlots(shards)
      .flat()
      .every((slot, at) => slot === at),
  ).toBe(true)
  expect(evenSlots(shards).flat()).toHaveLength(16384)
  for (const { length } of evenSlots(shards)) expect(Math.abs(length - 16384 / shards)).toBeLessThan(1)
})

test('a balance gives each shard its share, and no shard both gives and takes', async () => {
  const check = (holdings: Holding[]): void => {
    const moves = planBalance(holdings)
    const result = after(holdings, moves)
    const slots = holdings.flatMap(each => each.slots)
    const weights = holdings.reduce((sum, { weight }) => sum + weight, 0)
    expect(result.flatMap(each => each.slots).sort((a, b) => a - b)).toEqual(slots)
    for (const each of result) {
      expect(Math.abs(each.slots.length - (slots.length * each.weight) / weights)).toBeLessThanOrEqual(1)
    }
    expect(moves.filter(({ from }) => moves.some(({ to }) => to === from))).toEqual([])
  }
  await fc.assert(fc.property(clusters, check), { seed: 1, numRuns: 200 })
})

test.each([planBalance, planEmptying])('%o after a part of its plan is the rest of it', async plan => {
  const check = (holdings: Holding[]): void => {
    const moves = plan(holdings)
    expect(plan(after(holdings, moves))).toEqual([])
    const begun = moves.slice(0, 1).map(move => ({ ...move, slots: move.slots.slice(-2) }))
    expect(moved(plan(after(holdings, begun)))).toBe(moved(moves) - moved(begun))
  }
  await fc.assert(fc.property(clusters, check), { seed: 2, numRuns: 200 })
})

test('a drain moves only the slots of those that leave, to those with the fewest', () => {
  const holdings = holdingsOf([100, 1], [10, 1], [20, 1], [30, 0])
  expect(sizes(after(holdings, planEmptying(holdings)))).toEqual([100, 30, 30, 0])
})

/** `Xa1` is a node on the host `a` in the zone `X`; `a1` has no zone. */
function locationsOf(names: string) {
  return names.split(' ').map(name => ({ name, zone: name.slice(0, -2), host: name.at(-2)! }))
}

const place = (names: string, replicas: number): string[][] =>
  placeNodes(locationsOf(names), replicas).map(shard => shard.map(({ name }) => name))

test.each([
  ['a1 a2 a3 a4 a5 a6', 1, 'a1,a4 a2,a5 a3,a6'],
  ['a1 a2 a3', 0, 'a1 a2 a3'],
  ['a1 b1 c1 d1 e1 f1', 1, 'a1,d1 b1,e1 c1,f1'],
  ['Xa1 Yb1 Zc1 Xd1 Ye1 Zf1', 1, 'Xa1,Ye1 Zc1,Xd1 Yb1,Zf1'],
  ['Xa1 Yb1 Xc1 Yd1 Xe1 Yf1', 2, 'Xa1,Xe1,Yd1 Yb1,Xc1,Yf1'],
  ['Xa1 Xb1 Xa2 Xb2', 1, 'Xa1,Xb1 Xb2,Xa2'],
  ['Xa1 Yb1 Zc1 Xd1 Ye1 Zf1 Xg1 Yh1 Zi1', 2, 'Xa1,Yb1,Zc1 Ye1,Xd1,Zf1 Zi1,Xg1,Yh1'],
])('%s with %i replicas become %s', (nodes, replicas, shards) => {
  expect(place(nodes, replicas).join(' ')).toBe(shards)
})

test.each([
  ['a1 a2 b1 b2 c1 c2', 1],
  ['a1 b1 c1 a2 b2 c2', 1],
  ['a1 a2 a3 b1 b2 b3', 1],
  ['a1 a2 a3 b1 b2 b3 c1 c2 c3', 2],
  ['a1 a2 a3 a4 b1 b2 b3 b4 c1 c2 c3 c4', 2],
])('of %s with %i replicas no shard has a host twice', (nodes, replicas) => {
  const shards = place(nodes, replicas)
  expect(shards.flat().sort()).toEqual(nodes.split(' ').sort())
  for (const shard of shards) expect(new Set(shard.map(node => node[0])).size).toBe(1 + replicas)
})

test.each([
  ['Xa9', 'Yb1 Zc1 Zd1,Xa1 Xe1', 1],
  ['Xa9', 'Xb1 Yc1,Yd1 Ze1', 1],
  ['a9', 'a1 b1,b2 c1', 1],
  ['a9', 'b1 c1,b2 c2', 0],
])('the replica %s of %s joins shard %i', (replica, names, wanted) => {
  const shards = names.split(',').map(shard => ({ locations: locationsOf(shard) }))
  expect(placeReplica(locationsOf(replica)[0]!, shards)).toBe(shards[wanted])
})
