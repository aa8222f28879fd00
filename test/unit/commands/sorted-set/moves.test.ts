/* ZMOVE, BZMOVE and ZMOVEMEMBER, by the reference of Redis 8.12. */
import { expect, test } from 'vitest'
import { ServerRoom } from '../server-room.ts'

function filled(entries: string): ServerRoom {
  const room = new ServerRoom({ 'zset-max-listpack-entries': entries })
  room.pipeline('ZADD s 1 a 2 b 3 c 4 d', 'ZADD t 9 b 3 c', 'EXPIRE t 100', 'SET text x')
  return room
}

const bare = (reply: string): string => reply.replace(/["[\]]/g, '')
const contents = (room: ServerRoom): string =>
  ['s', 't', 'new'].map(key => bare(room.say(`ZRANGE ${key} 0 -1 WITHSCORES`))).join(' | ')

const MOVES = [
  ['ZMOVE s t MIN', 'a 1', 'b 2 c 3 d 4 | a 1 c 3 b 9 | ', 'zpopmin s,zadd t'],
  ['ZMOVE s t MAX COUNT 3', 'd 4 c 3 b 2', 'a 1 | b 2 c 3 d 4 | ', 'zpopmax s,zadd t'],
  [
    'BZMOVE s new MAX 0 COUNT 9',
    'd 4 c 3 b 2 a 1',
    ' | c 3 b 9 | a 1 b 2 c 3 d 4',
    'new new,zpopmax s,del s,zadd new',
  ],
  ['ZMOVE s t BYSCORE (1 3', 'b 2 c 3', 'a 1 d 4 | b 2 c 3 | ', 'zrem s,zadd t'],
  ['ZMOVE s t BYSCORE 3 +inf COUNT 1', 'c 3', 'a 1 b 2 d 4 | c 3 b 9 | ', 'zrem s'],
  ['ZMOVEMEMBER s t MEMBERS 4 d x a d', 'd 4 a 1', 'b 2 c 3 | a 1 c 3 d 4 b 9 | ', 'zrem s,zadd t'],
  ['ZMOVEMEMBER s t NX MEMBERS 2 a b', 'a 1', 'b 2 c 3 d 4 | a 1 c 3 b 9 | ', 'zrem s,zadd t'],
  ['ZMOVEMEMBER s t MEMBERS 3 a b NX XX', 'b 2', 'a 1 c 3 d 4 | b 2 c 3 | ', 'zrem s,zadd t'],
  [
    'ZMOVEMEMBER t new MEMBERS 3 b c b',
    'b 9 c 3',
    'a 1 b 2 c 3 d 4 |  | c 3 b 9',
    'new new,zrem t,del t,zadd new',
  ],
]

test.each(['128', '0'].flatMap(entries => MOVES.map(row => [...row, entries])))(
  '%s, also as its log replays it (%#)',
  (request, reply, after, told, entries) => {
    const [room, replica] = [filled(entries), new ServerRoom()]
    const events = room.listen('KEAn')
    expect(bare(room.say(request))).toBe(reply)
    expect(events().join().replaceAll('0 ', '')).toBe(told)
    const logged = room.logged()
    expect(logged.join()).not.toContain('ZMOVE')
    replica.pipeline(...logged)
    for (const each of [room, replica]) {
      expect(contents(each)).toBe(after)
      expect(each.say('TTL t')).toBe(told.includes('del t') ? ':-2' : ':100')
    }
  },
)

test.each([
  ['ZMOVE none text MIN', '(nil)'],
  ['ZMOVE s s MIN', '(nil)'],
  ['BZMOVE none none MIN 0', '(nil)'],
  ['ZMOVE s new BYSCORE 5 6', '(nil)'],
  ['ZMOVEMEMBER s new XX MEMBERS 1 a', '(nil)'],
  ['ZMOVE s text BYSCORE 5 6', 'WRONGTYPE'],
  ['BZMOVE text text MIN 0', 'WRONGTYPE'],
  ['ZMOVEMEMBER s text MEMBERS 1 a', 'WRONGTYPE'],
  ['ZMOVE s t MIN COUNT 0', 'greater than 0'],
  ['ZMOVE s t BYSCORE 1', 'wrong number'],
  ['ZMOVEMEMBER s t XX MEMBERS 1 a XX', 'syntax'],
  ['ZMOVE s t BYSCORE 1 x', 'not a float'],
  ['BZMOVE s t BYSCORE 1 2 0', 'syntax'],
  ['BZMOVE s t MIN -1', 'negative'],
  ['ZMOVEMEMBER s t MEMBERS 2 a', 'must match'],
  ['ZMOVEMEMBER s t MEMBERS 1 a b', 'syntax'],
  ['ZMOVEMEMBER s t NX NX NX', 'syntax'],
  ['ZMOVEMEMBER s t NX MEMBERS 1 a XX', 'not compatible'],
])('%s changes nothing', (request, reply) => {
  const room = filled('128')
  const before = contents(room)
  room.logged()
  expect(room.say(request)).toMatch(reply === '(nil)' ? /^\(nil/ : reply)
  expect([contents(room), room.logged()]).toEqual([before, []])
})

test('BZMOVE waits for the source, takes what there is, and wakes who waits for the destination', () => {
  const room = new ServerRoom()
  const [mover, popper] = [room.connect(), room.connect()]
  expect(room.say('BZMOVE s t MIN 0 COUNT 5', mover) + room.say('BZPOPMAX t 0', popper)).toBe('')
  room.say(`ZADD s 1 ${'a'.repeat(100)} 2 b`)
  expect(room.heard(mover)).toMatch(/^\*2\r\n\*2\r\n\$100\r\na{100}\r\n/)
  expect(room.heard(popper)).toContain('$1\r\nb')
  expect(room.pipeline('EXISTS s', 'ZCARD t')).toBe(':0 :1')
})
