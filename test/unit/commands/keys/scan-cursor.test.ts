// Some clients keep a cursor in 32 bits.
import { expect, test } from 'vitest'
import { GivenCursors } from '../../../../server/keyspace/table/given-cursors.ts'
import { ServerRoom } from '../server-room.ts'

const COUNT = 12_000

test.each([
  ['SCAN', 'no'],
  ['SSCAN set', 'no'],
  ['SCAN', 'yes'],
])('%s with cluster-enabled %s finds all with cursors of 31 bits', (words, inCluster) => {
  const room = new ServerRoom({ 'cluster-enabled': inCluster })
  const names = Array.from({ length: COUNT }, (_, i) => (i % 6 === 0 ? `key${i}` : `{tag}key${i}`))
  // Past the routing: this node has no slots.
  Object.assign(room.server.router ?? {}, { serves: () => true })
  if (words === 'SCAN') room.raw(['MSET', ...names.flatMap(name => [name, ''])])
  else room.raw(['SADD', 'set', ...names])
  const found: string[] = []
  let cursor = '0'
  for (let calls = 0; calls === 0 || (cursor !== '0' && calls < COUNT); calls++) {
    const lines = room.raw([...words.split(' '), cursor, 'COUNT', '50']).split('\r\n')
    cursor = lines[2]!
    expect(Number(cursor)).toBeLessThan(2 ** 31)
    found.push(...lines.filter(line => line.includes('key')))
  }
  expect(found.sort()).toEqual(names.sort())
})

test('a server knows only the cursors that it has given, even if another has drawn its origin', () => {
  const [own, other] = [1, 2].map(() => new GivenCursors({ below: () => 0, hex: () => '' }))
  const given = [5, 900, 2 ** 35]
  expect(given.map(position => own.give(position)).map(cursor => own.positionOf(cursor))).toEqual(given)
  expect([5, other.give(6), other.give(2 ** 36)].map(cursor => own.positionOf(cursor))).toEqual([0, 0, 0])
})
