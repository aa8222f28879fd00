// Some clients keep a cursor in 32 bits.
import { expect, test } from 'vitest'
import { ServerRoom } from '../server-room.ts'

const COUNT = 12_000

test.each([
  ['SCAN', 'no', 2 ** 12],
  ['SSCAN set', 'no', 2 ** 12],
  ['SCAN', 'yes', 2 ** 26],
])('%s with cluster-enabled %s finds all with cursors below %i', (words, inCluster, bound) => {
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
    expect(Number(cursor)).toBeLessThan(bound)
    found.push(...lines.filter(line => line.includes('key')))
  }
  expect(found.sort()).toEqual(names.sort())
})
