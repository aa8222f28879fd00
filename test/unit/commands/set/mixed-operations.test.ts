// Operations between sets of all encodings, and sorted results, at the sizes where they take another way.
import { beforeAll, expect, it } from 'vitest'
import { geoCommands } from '../../../../server/commands/geo/index.ts'
import { ServerRoom } from '../server-room.ts'

const numbers = (count: number, step: number) => Array.from({ length: count }, (_, i) => `${i * step - 30}`)
const sets: Record<string, string[]> = {
  intset: numbers(400, 3),
  wide: [...numbers(300, 2), '-9223372036854775808', '4294967296'],
  listpack: [...numbers(60, 5), 'text'],
  table: numbers(600, 7),
  // About half of its four segments have split.
  uneven: [...numbers(10_750, 1), 'text', 'long'.repeat(40)],
  other: numbers(7000, 3),
}
let room: ServerRoom
const list = (line: string) =>
  room
    .raw(line.split(' '))
    .split('\r\n')
    .filter(word => /^[^*$]/.test(word))

beforeAll(() => {
  room = new ServerRoom({}, geoCommands)
  for (const [key, members] of Object.entries(sets)) room.raw(['SADD', key, ...members])
})

it.each(Object.keys(sets))('combines %s with each of the others', a => {
  for (const b of Object.keys(sets).filter(key => key !== a)) {
    const [left, right] = [new Set(sets[a]), new Set(sets[b])]
    const results = {
      SINTER: left.intersection(right),
      SUNION: left.union(right),
      SDIFF: left.difference(right),
    }
    for (const [name, members] of Object.entries(results)) {
      const replied = list(`${name} ${a} ${b}`)
      expect(replied.length).toBe(members.size)
      expect(members.difference(new Set(replied)).size).toBe(0)
      expect(room.say(`${name}CARD 2 ${a} ${b}`)).toBe(`:${members.size}`)
      expect(room.say(`${name}STORE out ${a} ${b}`)).toBe(`:${members.size}`)
      expect(room.raw(['SREM', 'out', 'none', ...members])).toBe(`:${members.size}\r\n`)
    }
  }
})

it('stores a large union in order, and ranges of it in both directions', () => {
  const members = [...new Set([...sets.uneven!, ...sets.other!])].sort().join()
  room.say('ZUNIONSTORE z 2 uneven other AGGREGATE MAX')
  for (const range of ['0 -1', '+ - BYLEX REV']) {
    room.say(`ZRANGESTORE out z ${range}`)
    expect(list('ZDIFF 1 out').join()).toBe(members)
    expect(list('ZRANGE out 5000 5200')).toEqual(members.split(',').slice(5000, 5201))
  }
})

it.each([
  [128, 64, 'listpack'],
  [129, 64, 'skiplist'],
  [128, 65, 'skiplist'],
])('stores %i members of %i bytes as a %s', (count, length, encoding) => {
  const key = `z${count}-${length}`
  room.raw(['ZADD', key, ...numbers(count, 1).flatMap(n => [`${Number(n) / 7}`, n.padEnd(length, 'x')])])
  for (const line of [`ZRANGESTORE out ${key} 0 -1 REV`, `ZUNIONSTORE out 1 ${key}`]) {
    expect(room.say(line)).toBe(`:${count}`)
    expect(list('OBJECT ENCODING out')).toEqual([encoding])
    expect(list('ZRANGE out 0 -1 WITHSCORES')).toEqual(list(`ZRANGE ${key} 0 -1 WITHSCORES`))
  }
})

it.each(['ASC', 'DESC'])('finds with COUNT the first of what GEOSEARCH sorts %s', order => {
  room.raw([
    'GEOADD',
    'geo',
    ...numbers(1500, 1).flatMap((n, i) => [`${(i % 31) / 9}`, `${(i % 17) / 9}`, n]),
  ])
  const search = `GEOSEARCH geo FROMLONLAT 1 1 BYRADIUS 500 km ${order}`
  const all = list(search)
  expect(all).toHaveLength(1500)
  for (const count of [1, 10, 300]) expect(list(`${search} COUNT ${count}`)).toEqual(all.slice(0, count))
})
