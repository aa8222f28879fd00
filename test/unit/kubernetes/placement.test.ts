/* Which pods must go, because they share a node or a zone or have died, and how many servers must stay. */
import { describe, expect, test } from 'vitest'
import { Misses } from '../../../cli/kubernetes/dead-proxy.ts'
import { Placement } from '../../../cli/kubernetes/manager/placement.ts'
import { sizeFor } from '../../../cli/kubernetes/manager/replacements.ts'
import { podOf, WISH } from '../../support/kubernetes/states.ts'

const MINUTE_MS = 60_000
const placesOf = (nodes: string, zones = '') => ({ node: [...nodes], zone: [...zones] })
/** Each letter is the place of one pod. */
const podsOn = (nodes: string, zones = '', group = 'r') =>
  [...nodes].map((node, at) => podOf(`${group}-${at}`, { node, zone: zones[at] ?? '' }))

describe('pods that prefer to be apart', () => {
  function due(pods: ReturnType<typeof podsOn>, places: ReturnType<typeof placesOf>, spreads = WISH.spreads) {
    const placement = new Placement()
    expect(placement.due(spreads, places, pods, 0)).toBeNull()
    const stack = placement.due(spreads, places, pods, MINUTE_MS)
    return stack && `${stack.why} ${stack.pods.map(({ name }) => name)}`
  }

  test('are parted if a known node or zone has two fewer', () => {
    expect(due(podsOn('aba'), placesOf('abc'))).toBe('Pods of r share a node. r-0,r-2')
    expect(due(podsOn('abc', 'xyy'), placesOf('abc', 'xyz'))).toBe('Pods of r share a zone. r-1,r-2')
  })

  test('stay where no place is better, beside other groups, and without that preference', () => {
    expect(due(podsOn('aab'), placesOf('ab'))).toBeNull()
    expect(due(podsOn('aaa'), placesOf('a'))).toBeNull()
    expect(due([...podsOn('ab'), ...podsOn('ab', '', 'r-sentinel')], placesOf('abc'))).toBeNull()
    expect(due(podsOn('aab'), placesOf('abc'), { node: ['sentinel'], zone: [] })).toBeNull()
  })

  test('are tried ever more seldom and then no more, until they have been apart', () => {
    const placement = new Placement()
    const isDue = (minute: number, nodes = 'aab') =>
      placement.due(WISH.spreads, placesOf('abc'), podsOn(nodes), minute * MINUTE_MS) !== null
    const minutes = Array.from({ length: 2000 }, (_, minute) => minute)
    expect(minutes.filter(minute => isDue(minute))).toEqual([1, 4, 13, 40, 121, 364])
    expect([isDue(2000, 'abc'), isDue(2001), isDue(2002)]).toEqual([false, false, true])
  })
})

// It is reached (+), missed (-), missed by a proxy that is itself cut off (x), or not listed ( ).
test.each([
  ['+----', true],
  ['+---', false],
  ['+---+---', false],
  ['--------', false],
  ['+-- ----', false],
  ['+xxxxxx-+', false],
  ['+----x', true],
  ['+--x-x-', true],
])('after the looks "%s", a proxy is dead: %s', async (looks, isDead) => {
  const misses = new Misses()
  const dead = []
  for (const look of looks) {
    const reached = new Map(look === ' ' ? [] : [['proxy', look === '+']])
    dead.push(...(await misses.note(reached, async () => look !== 'x')))
  }
  expect(dead).toEqual(isDead ? ['proxy'] : [])
})

test.each([
  [3, 7, 4],
  [2, 5, 3],
  [1, 0, 1],
  [5, 3, 5],
])('values with %i servers and a sync set of %i keep %i', (wanted, voters, size) => {
  expect(sizeFor(wanted, voters)).toBe(size)
})
