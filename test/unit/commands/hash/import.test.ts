/* HIMPORT, as in Redis 8.10. */
import { expect, test } from 'vitest'
import { ServerRoom } from '../server-room.ts'

test('it replaces a hash as a whole, and is logged in commands that every replica knows', () => {
  const room = new ServerRoom()
  room.pipeline('HSET k old 1', 'EXPIRE k 100', 'HIMPORT PREPARE p town id born')
  room.logged()
  expect(room.pipeline('HIMPORT SET k p Ulm 7 1879', 'HGETALL k', 'TTL k')).toBe(
    '+OK ["id" "7" "born" "1879" "town" "Ulm"] :-1',
  )
  expect(room.logged()).toEqual(['MULTI', 'DEL k', 'HSET k id 7 born 1879 town Ulm', 'EXEC'])
})

test('a hash that replaces another is no new key', () => {
  const room = new ServerRoom()
  const events = room.listen('KEAno')
  room.pipeline('HIMPORT PREPARE p f', 'HIMPORT SET k p 1', 'HIMPORT SET k p 2', 'HIMPORT SET l p 3')
  expect(events().join().replaceAll('0 ', '')).toBe('new k,hset k,overwritten k,hset k,new l,hset l')
})

test.each([
  ['HIMPORT SET k P 1 2', 'no such fieldset'],
  ['HIMPORT SET k p 1', 'value count does not match'],
  ['HIMPORT SET text p 1 2', 'WRONGTYPE'],
  ['HIMPORT PREPARE p x y x', 'duplicate field name'],
])('%s changes nothing', (request, error) => {
  const room = new ServerRoom()
  room.pipeline('HSET k old 1', 'SET text x', 'HIMPORT PREPARE p a b')
  expect(room.say(request)).toContain(error)
  expect(room.pipeline('HKEYS k', 'HIMPORT SET k p 1 2', 'HKEYS k')).toBe('["old"] +OK ["a" "b"]')
})

test.each([
  ['HIMPORT DISCARDALL', ':2'],
  ['RESET', '+RESET'],
])('fieldsets belong to their connection, and count in its memory until %s', (request, reply) => {
  const room = new ServerRoom({}, null)
  const client = room.connect()
  for (const name of 'abcc') room.say(`HIMPORT PREPARE ${name} f`, client)
  expect(room.say('HIMPORT SET k a 1')).toContain('no such fieldset')
  expect([1, 2].map(() => room.say('HIMPORT DISCARD b', client))).toEqual([':1', ':0'])
  expect(client.keptBytes).toBeGreaterThan(0)
  expect(room.say(request, client)).toBe(reply)
  expect(room.say('HIMPORT SET k a 1', client)).toContain('no such fieldset')
  expect(client.keptBytes).toBe(0)
})
