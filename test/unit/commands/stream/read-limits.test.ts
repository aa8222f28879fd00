/* MAXCOUNT and MAXSIZE, as in Redis 8.10. */
import { expect, test } from 'vitest'
import { ServerRoom } from '../server-room.ts'

/** Three streams with the entries 1-0 to 5-0, of about 130 bytes each, and a group. */
function filled(): ServerRoom {
  const room = new ServerRoom()
  for (const key of 'abc') {
    for (let n = 1; n <= 5; n++) room.say(`XADD ${key} ${n}-0 f ${'x'.repeat(100)}`)
    room.say(`XGROUP CREATE ${key} g 0`)
  }
  return room
}

/** As `a 1 2 b 1`. */
const read = (room: ServerRoom, request: string): string =>
  Array.from(room.say(request).matchAll(/"([abc])"|"(\d)-0"/g), ([, key, id]) => key ?? id).join(' ')

test.each([
  ['MAXCOUNT 7', 'a 1 2 3 4 5 b 1 2'],
  ['COUNT 2 MAXCOUNT 5', 'a 1 2 b 1 2 c 1'],
  ['COUNT 2 MAXCOUNT 4', 'a 1 2 b 1 2'],
  ['COUNT 1 MAXCOUNT 9', 'a 1 b 1 c 1'],
  ['MAXSIZE 1', 'a 1'],
  ['MAXSIZE 407', 'a 1 2 3'],
  ['MAXSIZE 408', 'a 1 2 3 4'],
  ['MAXSIZE 100000 MAXCOUNT 1', 'a 1'],
])('%s limits the whole reply, and only that is delivered', (options, expected) => {
  const room = filled()
  expect(read(room, `XREAD ${options} STREAMS a b c 0 0 0`)).toBe(expected)
  expect(read(room, `XREADGROUP GROUP g x ${options} STREAMS a b c > > >`)).toBe(expected)
  const pending = [...'abc'].map(key => read(room, `XREADGROUP GROUP g x STREAMS ${key} 0`))
  expect(pending.filter(ids => ids.length > 1).join(' ')).toBe(expected)
  expect(room.logged().filter(line => /MAXCOUNT|MAXSIZE/.test(line))).toEqual([])
})

test('a history that has no room is left out, because an empty one would look complete', () => {
  const room = filled()
  room.say('XREADGROUP GROUP g x COUNT 2 STREAMS a b > >')
  expect(read(room, 'XREADGROUP GROUP g x MAXCOUNT 2 STREAMS a b c 0 0 0')).toBe('a 1 2')
  expect(read(room, 'XREADGROUP GROUP g x MAXSIZE 280 STREAMS a b c 0 0 0')).toBe('a 1 2')
  expect(room.say('XINFO CONSUMERS c g')).toBe('[]')
})

test('claimed entries count, and come first', () => {
  const room = filled()
  room.say('XREADGROUP GROUP g x COUNT 2 STREAMS a b > >')
  expect(read(room, 'XREADGROUP GROUP g y CLAIM 0 COUNT 3 MAXCOUNT 4 STREAMS a b c > > >')).toBe(
    'a 1 2 3 b 1',
  )
  expect(room.say('XPENDING b g - + 9 x')).toContain('2-0')
})

test('they hold for a client that has waited', () => {
  const room = filled()
  const waiter = room.connect()
  room.say('XREAD MAXCOUNT 1 BLOCK 0 STREAMS a $', waiter)
  room.pipeline('MULTI', 'XADD a 6-0 f v', 'XADD a 7-0 f v', 'EXEC')
  expect(room.heard(waiter).match(/\d-0/g)).toEqual(['6-0'])
})

test.each([
  ['MAXCOUNT 0', 'MAXCOUNT must be a positive integer'],
  ['MAXSIZE x', 'value is not an integer or out of range'],
  ['MAXCOUNT 2 COUNT 3', 'MAXCOUNT must be greater than or equal to COUNT'],
])('%s is refused', (options, error) => {
  expect(filled().say(`XREAD ${options} STREAMS a 0`)).toBe(`-ERR ${error}`)
})
