// SORT, COPY and RESTORE at the sizes where they change their method.
import { expect, test } from 'vitest'
import { ServerRoom } from '../server-room.ts'

const times = <T>(count: number, of: (i: number) => T): T[] => Array.from({ length: count }, (_, i) => of(i))
const compare = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0)
const inC = (text: string): string => text.split('\0')[0]!
const array = (texts: string[]): string =>
  `*${texts.length}\r\n${texts.map(text => `$${text.length}\r\n${text}\r\n`).join('')}`

test.each([13, 256, 257, 1025])(
  'SORT of %i elements with many ties is a stable sort, in any window',
  count => {
    const room = new ServerRoom()
    const texts = times(
      count,
      i => 'x'.repeat(i % 14) + ((i * 7919) % 40).toString(3).replaceAll('0', '\0').replaceAll('2', '\xff'),
    )
    const weights = new Map(texts.filter((_, i) => i % 5 > 0).map((text, i) => [text, `${(i % 7) - 3}`]))
    room.raw(['RPUSH', 'list', ...texts])
    for (const [text, weight] of weights) room.raw(['SET', `w${text}`, weight])
    const weight = (text: string): string => weights.get(text) ?? ''
    const orders: Record<string, typeof compare> = {
      ALPHA: (a, b) => compare(inC(a), inC(b)),
      'ALPHA STORE stored': compare,
      'BY w*': (a, b) => Number(weight(a)) - Number(weight(b)) || compare(a, b),
      'BY w* ALPHA': (a, b) => compare(weight(a), weight(b)),
    }
    for (const [options, order] of Object.entries(orders)) {
      for (const direction of ['ASC', 'DESC']) {
        const sorted = texts.toSorted(direction === 'ASC' ? order : (a, b) => order(b, a))
        for (const first of [0, 3, count >>> 1]) {
          for (const length of [0, 1, 9, count]) {
            const request = `SORT list ${options} ${direction} LIMIT ${first} ${length}`
            let reply = room.raw(request.split(' '))
            if (options.includes('STORE')) reply = room.raw(['LRANGE', 'stored', '0', '-1'])
            expect(reply, request).toBe(array(sorted.slice(first, first + length)))
          }
        }
      }
    }
  },
)

test('SORT takes texts that differ only after a long prefix, also as parts of keys', () => {
  const room = new ServerRoom()
  const [a, b] = times(2, i => 'x'.repeat(200_000) + i) as [string, string]
  room.raw(['RPUSH', 'list', b, a])
  room.raw(['MSET', a, 'first', b, 'second'])
  expect(room.raw(['SORT', 'list', 'ALPHA', 'GET', '*'])).toBe(array(['first', 'second']))
})

// With 10,752 fields about half of the four segments have split.
test.each(['COPY', 'RESTORE'])('%s makes a hash of many segments that outlives its source', how => {
  const room = new ServerRoom()
  const fields = times(10_752, i => `field ${i}`)
  const all = ['FIELDS', `${fields.length}`, ...fields]
  // The index of hashes whose fields expire keeps its first page.
  room.raw(['HSETEX', 'other', 'EX', '100', 'FIELDS', '1', 'f', 'v'])
  const { arena } = room.server.keyspace
  const { used } = arena
  room.raw(['HSET', 'a', ...fields.flatMap(field => [field, field])])
  for (let i = 0; i < fields.length; i += 50)
    room.raw(['HEXPIRE', 'a', `${100 + (i % 77)}`, 'FIELDS', '1', fields[i]!])
  const expiries = room.raw(['HPEXPIRETIME', 'a', ...all])
  const dump = room.raw(['DUMP', 'a'])
  room.raw(how === 'COPY' ? [how, 'a', 'b'] : [how, 'b', '0', dump.slice(dump.indexOf('\n') + 1, -2)])
  room.raw(['HDEL', 'a', ...fields])
  expect(room.raw(['HPEXPIRETIME', 'b', ...all])).toBe(expiries)
  expect(room.raw(['HGETDEL', 'b', ...all])).toBe(array(fields))
  expect(arena.used).toBe(used)
})
