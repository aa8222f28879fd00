/* CLIENT TRACKING in cases that need known connection numbers and small limits. */
import { expect, test } from 'vitest'
import { ServerRoom } from './server-room.ts'

const message = (keys: string) => `*3\r\n$7\r\nmessage\r\n$20\r\n__redis__:invalidate\r\n${keys}`

test('another connection is told instead, in RESP2 as a message, until it is gone', () => {
  const room = new ServerRoom()
  const [caching, told] = [room.connect(), room.connect()]
  room.say('SUBSCRIBE __redis__:invalidate', told)
  expect(room.say('CLIENT TRACKING ON REDIRECT 99', caching)).toContain('does not exist')
  expect(room.say(`CLIENT TRACKING ON REDIRECT ${told.id}`, caching)).toBe('+OK')
  expect(room.say('CLIENT GETREDIR', caching)).toBe(`:${told.id}`)
  room.say('GET k', caching)
  room.say('SET k 1')
  room.engine.endTurn()
  expect(room.heard(told)).toBe(message('*1\r\n$1\r\nk\r\n'))
  room.say('FLUSHALL')
  room.engine.endTurn()
  expect(room.heard(told)).toBe(message('$-1\r\n'))
  expect(room.heard(caching)).toBe('')

  room.engine.disconnected(told)
  caching.resp3 = true
  room.say('GET k', caching)
  room.say('SET k 2')
  room.engine.endTurn()
  expect(room.heard(caching)).toBe(`>2\r\n$21\r\ntracking-redir-broken\r\n:${told.id}\r\n`)
  expect(room.say('CLIENT TRACKINGINFO', caching)).toContain('broken_redirect')
})

test('a full table gives up the key that it has known longest, and says so', () => {
  const room = new ServerRoom()
  room.server.tracking.most = 2
  const client = room.connect()
  client.resp3 = true
  room.say('CLIENT TRACKING ON', client)
  for (const key of ['a', 'b', 'a']) room.say(`GET ${key}`, client)
  expect(room.raw(['GET', 'c'], client)).toBe('_\r\n>2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\na\r\n')
  expect(room.server.tracking.keys).toBe(2)
  room.server.tracking.most = 1
  room.engine.endTurn()
  expect(room.heard(client)).toBe('>2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\nb\r\n')
  expect(room.server.tracking.keys).toBe(1)
  // There are no subscribers any more, so changes cost nothing again.
  room.engine.disconnected(client)
  expect(room.server.keyspace.state.events.changesWanted).toBe(false)
})

test('a key that changes while tracking is off is forgotten, and one that does not is still known', () => {
  const room = new ServerRoom()
  const client = room.connect()
  client.resp3 = true
  for (const line of ['CLIENT TRACKING ON', 'GET a', 'GET b', 'CLIENT TRACKING OFF']) room.say(line, client)
  room.say('SET a 1')
  room.say('CLIENT TRACKING ON', client)
  room.say('SET a 2')
  room.say('SET b 2')
  room.engine.endTurn()
  expect(room.heard(client)).toBe('>2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\nb\r\n')
})

test('SWAPDB counts as one flush, where Redis leaves the client with stale values', () => {
  const room = new ServerRoom()
  const client = room.connect()
  client.resp3 = true
  room.say('CLIENT TRACKING ON', client)
  expect(room.raw(['SWAPDB', '0', '1'], client)).toBe('+OK\r\n>2\r\n$10\r\ninvalidate\r\n_\r\n')
})

test('a subscriber in RESP2 is told only if it has redirected to itself', () => {
  const room = new ServerRoom()
  const [told, plain] = [room.connect(), room.connect()]
  room.say(`CLIENT TRACKING ON REDIRECT ${told.id} BCAST`, told)
  room.say('CLIENT TRACKING ON BCAST', plain)
  for (const each of [told, plain]) room.say('SUBSCRIBE __redis__:invalidate', each)
  room.say('SET k 1')
  room.engine.endTurn()
  expect([room.heard(told), room.heard(plain)]).toEqual([message('*1\r\n$1\r\nk\r\n'), ''])
})
