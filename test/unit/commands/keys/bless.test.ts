/* BLESS, by the reference of Redis 8.12. */
import { expect, test, vi } from 'vitest'
import { Eviction } from '../../../../server/keyspace/eviction/eviction.ts'
import { ServerRoom } from '../server-room.ts'

const blessed = (room: ServerRoom): string =>
  Array.from(room.say('BLESS SCAN 0 NO-EVICT').matchAll(/"(\D\w*)"/g), ([, key]) => key)
    .sort()
    .join(' ')

test('its replies, notifications and errors', () => {
  const room = new ServerRoom()
  room.say('SET k v')
  const events = room.listen()
  const lines = ['SET k NO-EVICT', 'SET k no-evict', 'GET k', 'CLEAR k NO-EVICT', 'CLEAR k NO-EVICT', 'GET k']
  expect(room.pipeline(...lines.map(line => `BLESS ${line}`))).toBe(':1 :0 ["NO-EVICT"] :1 :0 []')
  expect(events()).toEqual(['0 bless k', '0 unbless k'])
  for (const line of ['SET none NO-EVICT', 'CLEAR none NO-EVICT', 'GET none'])
    expect(room.say(`BLESS ${line}`)).toBe('-ERR no such key')
  for (const line of ['SET k X', 'SCAN 0 X', 'SCAN 0 NO-EVICT MATCH *'])
    expect(room.say(`BLESS ${line}`)).toBe('-ERR syntax error')
  expect(room.say('BLESS SCAN 0 NO-EVICT COUNT 0')).toContain('out of range')
})

test('a user cannot change the blessing of a key that it may only read', () => {
  const room = new ServerRoom()
  room.pipeline('MSET own v read v', 'ACL SETUSER u on nopass +@all ~own %R~read', 'AUTH u any')
  for (const change of ['SET', 'CLEAR']) {
    expect(room.say(`BLESS ${change} read NO-EVICT`)).toMatch(/^-NOPERM/)
    expect(room.say(`BLESS ${change} own NO-EVICT`)).toBe(':1')
  }
  expect(room.say('BLESS GET read')).toBe('[]')
})

test.each([
  ['SET k v;SETRANGE k 2000 x;SET k w', 'k'],
  ['SET k v;APPEND k w;EXPIRE k 9;PERSIST k', 'k'],
  ['CONFIG SET hash-max-listpack-entries 1;HSET k g v;HEXPIRE k 9 FIELDS 1 f', 'k'],
  ['HIMPORT PREPARE p g;HIMPORT SET k p 1', 'k'],
  ['SUNIONSTORE k s', 'k'],
  ['ZUNIONSTORE k 1 s AGGREGATE COUNT', 'k'],
  ['SORT s BY w_* ALPHA STORE k', 'k'],
  ['GEOADD g 1 1 a;GEOSEARCHSTORE k g FROMMEMBER a BYRADIUS 1 km', 'k'],
  ['SET t a;BITOP ONE k t t', 'k'],
  ['RENAME k other', 'other'],
  ['COPY k other', 'k other'],
  ['MOVE k 1;SWAPDB 0 1', 'k'],
  ['RENAME s k', ''],
  ['COPY s k REPLACE', ''],
  ['HDEL k f;HSET k f v', ''],
  ['SUNIONSTORE k none', ''],
  ['FLUSHALL;SET k v', ''],
])('the blessing after %s, also for a reader of the log', (lines, expected) => {
  const [room, reader] = [new ServerRoom({}, null), new ServerRoom({}, null)]
  expect(room.pipeline('HSET k f v', 'SADD s a', 'BLESS SET k NO-EVICT', ...lines.split(';'))).not.toContain(
    '-',
  )
  reader.pipeline(...room.logged())
  for (const each of [room, reader]) {
    expect(blessed(each)).toBe(expected)
    expect(each.say('INFO stats')).toContain(`blessed_keys:${expected.match(/\w+/g)?.length ?? 0}`)
  }
})

test('a payload has no blessing, and RESTORE keeps that of the key that it replaces', () => {
  const room = new ServerRoom()
  room.pipeline('HSET k f v', 'HEXPIRE k 9 FIELDS 1 f', 'BLESS SET k NO-EVICT')
  const payload = room
    .raw(['DUMP', 'k'])
    .replace(/^.*\r\n/, '')
    .slice(0, -2)
  for (const key of ['other', 'k']) room.raw(['RESTORE', key, '0', payload, 'REPLACE'])
  expect(blessed(room)).toBe('k')
  expect(room.logged().at(-2)).toBe('BLESS SET k NO-EVICT')
})

function alwaysFull({ server }: ServerRoom, policy: string, tenacity: number): Eviction {
  return new Eviction(server.keyspace, server.random, {
    limit: () => 1,
    used: () => 2,
    policy: () => policy,
    samples: () => 5,
    tenacity: () => tenacity,
    recount() {},
    suspended: () => false,
    onBatch() {},
  })
}

test.each(['allkeys-lru', 'allkeys-random', 'volatile-ttl', 'volatile-random'])(
  '%s evicts the few other keys, and then no more',
  policy => {
    const room = new ServerRoom()
    const keys = Array.from({ length: 1000 }, (_, i) => `k${i}`)
    room.pipeline(
      ...keys.map(key => `SET ${key} v EX 99`),
      ...keys.slice(3).map(key => `BLESS SET ${key} NO-EVICT`),
    )
    expect(alwaysFull(room, policy, 100).makeRoom()).toBe(false)
    expect(room.pipeline('DBSIZE', 'EXISTS k0 k1 k2')).toBe(':997 :0')
  },
)

test.each(['allkeys-lru', 'allkeys-random'])('%s does not search long among blessed keys at once', policy => {
  const room = new ServerRoom()
  const keys = Array.from({ length: 4000 }, (_, i) => `k${i}`)
  room.pipeline(...keys.map(key => `SET ${key} v`), ...keys.slice(40).map(key => `BLESS SET ${key} NO-EVICT`))
  const draws = vi.spyOn(room.server.keyspace.databases[0]!.table, 'sample')
  const eviction = alwaysFull(room, policy, 10)
  expect(eviction.makeRoom()).toBe(true)
  expect(draws.mock.calls.length).toBeLessThan(8000)
  for (let calls = 0; calls < 40 && eviction.unfinished; calls++) eviction.makeRoom()
  expect(room.say('DBSIZE')).toBe(':3960')
})
