/* What a connection makes the server keep is in used_memory, and cannot outgrow maxmemory. */
import { expect, test } from 'vitest'
import { ServerRoom } from '../commands/server-room.ts'

const MIB = 2 ** 20
const nameOf = (n: number) => `${n}`.padEnd(MIB, 'x')
const usedBy = (room: ServerRoom) => Number(/used_memory:(\d+)/.exec(room.raw(['INFO', 'memory']))![1])

test.each([
  'SUBSCRIBE @',
  'PSUBSCRIBE @',
  'SSUBSCRIBE @',
  'WATCH @',
  'BLPOP @ 0',
  'XREAD BLOCK 0 STREAMS @ $',
  'CLIENT SETNAME @',
  'HELLO 3 SETNAME @',
  'CLIENT SETINFO LIB-NAME @',
  'CLIENT TRACKING ON BCAST PREFIX @',
])('forty times %s of 1 MiB', line => {
  const room = new ServerRoom({ maxmemory: '16mb' }, null)
  const before = usedBy(room)
  const clients = Array.from({ length: 40 }, () => room.connect())
  const replies = clients.map((client, n) =>
    room.raw(
      line.split(' ').map(word => (word === '@' ? nameOf(n) : word)),
      client,
    ),
  )
  const taken = replies.filter(reply => !reply.startsWith('-OOM')).length
  expect(taken).toBeGreaterThan(2)
  expect(taken).toBeLessThan(9)
  room.server.buffers.weighAll()
  expect(room.server.namesMemory()).toBeGreaterThanOrEqual(taken * MIB)
  expect(usedBy(room) - before).toBeGreaterThanOrEqual(taken * MIB)
  expect([room.say('SET k v'), room.say('SUBSCRIBE news', room.connect())]).toEqual([
    '+OK',
    '["subscribe" "news" :1]',
  ])
  for (const client of clients) room.engine.disconnected(client)
  expect(room.server.namesMemory()).toBeLessThan(1000)
})

test('what a connection gives up is given back', () => {
  const room = new ServerRoom({}, null)
  const waiter = room.connect()
  room.say('BLPOP a b a 0', waiter)
  room.pipeline(
    'HELLO 3 SETNAME me',
    'CLIENT TRACKING ON',
    'GET a',
    'GET b',
    'RPUSH a 1',
    'FLUSHALL',
    'CLIENT TRACKING OFF',
    'CLIENT TRACKING ON BCAST PREFIX a',
    'CLIENT TRACKING ON BCAST PREFIX b',
    'WATCH a a b',
    'SUBSCRIBE a a b',
    'PSUBSCRIBE a a b',
    'SSUBSCRIBE a a',
    'UNSUBSCRIBE a c',
    'PUNSUBSCRIBE a c',
  )
  expect(room.server.namesMemory()).toBeGreaterThan(0)
  room.say('RESET')
  expect(room.server.namesMemory()).toBe(0)
})

test('tracked keys that outgrow their share are invalidated', () => {
  const room = new ServerRoom({ maxmemory: '16mb' }, null)
  room.pipeline('HELLO 3', 'CLIENT TRACKING ON')
  const replies = Array.from({ length: 20 }, (_, n) => room.raw(['GET', nameOf(n)]))
  expect(replies.filter(reply => reply.includes('invalidate\r\n_')).length).toBe(2)
  expect(room.server.namesMemory()).toBeLessThan(8 * MIB)
})

test('ACL LOG keeps only the beginning of a long name', () => {
  const room = new ServerRoom({}, null)
  room.pipeline('ACL SETUSER shop on nopass +@all ~shop:*', 'AUTH shop any')
  room.raw(['GET', nameOf(1)])
  room.raw(['AUTH', nameOf(2), 'wrong'])
  expect(room.raw(['ACL', 'LOG']).length).toBeLessThan(10_000)
})

test('a full server lets a consumer wait for many keys, but not a subscriber add many channels', () => {
  const room = new ServerRoom({ maxmemory: '16mb' }, null)
  room.makeRoom = () => false
  room.raw(['CONFIG', 'SET', 'maxmemory', '100000'])
  const names = Array.from({ length: 150 }, (_, n) => `name:${n}`).join(' ')
  expect([room.say('SET k v'), room.say(`SUBSCRIBE ${names}`), room.say(`BLPOP ${names} 0`)]).toEqual([
    expect.stringMatching(/^-OOM/),
    expect.stringMatching(/^-OOM/),
    '',
  ])
})
