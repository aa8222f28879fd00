// Arrays: what Redis cannot be the oracle for. Limits, work in pieces, memory, and the version of files.
import { describe, expect, it } from 'vitest'
import { arrayCommands } from '../../../server/commands/array/index.ts'
import { fileDialect } from '../../../server/persistence/file-dialect.ts'
import { dumpPayload } from '../../../server/rdb/dump-payload.ts'
import { contents } from '../keyspace/snapshot-scene.ts'
import { ServerRoom } from './server-room.ts'

const newRoom = () => new ServerRoom({}, arrayCommands)

function filled(count: number): ServerRoom {
  const room = newRoom()
  room.raw([
    'ARINSERT',
    'a',
    ...Array.from({ length: count }, (_, n) => (n % 2 === 0 ? `${n}` : `text ${n}`)),
  ])
  return room
}

it('writes are logged as they came, and have their events', () => {
  const conversation = `> ARSET a 5 x y
:2
log: ARSET a 5 x y
event: 0 new a
event: 0 arset a
> ARDEL a 0
:0
> ARDELRANGE a 9 0
:2
log: ARDELRANGE a 9 0
event: 0 ardelrange a
event: 0 del a`
  expect(newRoom().replay(conversation)).toBe(conversation)
})

it('gaps take no memory, and no time in a digest', () => {
  const room = newRoom()
  const { keyspace } = room.server
  room.say('SET first key')
  const before = keyspace.arena.used
  room.say('ARMSET a 0 x 4000000000 y 18446744073709551614 z')
  expect(keyspace.arena.used - before).toBeLessThan(300)
  const digest = contents(keyspace)
  room.pipeline('ARDEL a 4000000000', 'ARSET a 4000000001 y')
  expect(contents(keyspace)).not.toBe(digest)
})

it('the directives decide the form of a slice', () => {
  const room = new ServerRoom({ 'array-sparse-kmax': '3', 'array-sparse-kmin': '1' }, arrayCommands)
  const denseAfter = (line: string) => {
    room.say(line)
    return /dense-slices\r\n:(\d)/.exec(room.raw(['ARINFO', 'a', 'FULL']))![1]
  }
  const lines = ['ARMSET a 0 a 100 b 200 c', 'ARSET a 300 d', 'ARDEL a 0 100', 'ARDEL a 200']
  expect(lines.map(denseAfter)).toEqual(['0', '1', '1', '0'])
})

describe('a large array', () => {
  const room = filled(40_000)
  const [reader, other] = [room.connect(), room.connect()]

  it.each([
    'ARGETRANGE a 45000 3',
    'ARSCAN a 0 99999 LIMIT 39000',
    'ARLASTITEMS a 39999',
    'ARGREP a + - RE [13]$ WITHVALUES',
    'AROP a 0 99999 SUM',
  ])('%s runs in pieces, and shows the array as it was', line => {
    const words = line.split(' ')
    room.pipeline('MULTI', line)
    const atOnce = room.raw(['EXEC']).slice('*1\r\n'.length)
    for (const meanwhile of ['PING', 'ARSET a 39001 other', 'ARRING a 7 x', 'DEL a']) {
      room.say('COPY a kept REPLACE')
      const start = room.raw(words, reader)
      expect(start.length).toBeLessThan(10)
      room.say(meanwhile, other)
      while (room.engine.largeReplies.slice());
      room.engine.largeReplies.work()
      expect(start + room.heard(reader) === atOnce, meanwhile).toBe(true)
      room.say('RENAME kept a')
    }
  })

  it('a search that cannot pause gives up after five seconds', () => {
    room.usPerLook = 1_000_000
    expect(room.pipeline('MULTI', 'ARGREP a - + RE x.*y', 'EXEC')).toContain('waiting for 5 seconds')
    room.usPerLook = 0
  })
})

it.each([
  [['ARGETRANGE', 'a', '0', '1000000'], 'range exceeds maximum of 1000000 items'],
  [['ARGREP', 'a', '-', '+', 'RE', '(a{255}){255}'], 'regular expressions are too large'],
  [['ARGREP', 'a', '-', '+', 'RE', '(a{40}){40}'], 'repetitions are nested too deeply'],
  [['ARGREP', 'a', '-', '+', 'RE', '('.repeat(2000)], 'more than 100 levels'],
  [['ARGREP', 'a', '-', '+', 'RE', 'a{~1}'], 'approximate matching is not supported'],
  [['ARGREP', 'a', '-', '+', 'AND', ...Array(17).fill(['RE', 'a']).flat()], 'maximum is 16'],
  [['ARGREP', 'a', '-', '+', 'RE', '[ab]{255}c'.repeat(4)], 'the element at 0 is too long'],
  [['ARGREP', 'a', '-', '+', 'GLOB', `*${'a'.repeat(9000)}b`], 'the element at 0 is too long'],
])('a request past a limit is refused (%#)', (request, error) => {
  const room = newRoom()
  room.raw(['ARSET', 'a', '0', 'a'.repeat(300_000)])
  expect(room.raw(request)).toMatch(new RegExp(`^-ERR .*${error}`))
})

it('an expression that would backtrack for ever is answered', () => {
  const room = newRoom()
  room.raw(['ARSET', 'a', '0', `${'a'.repeat(5000)}!b`])
  expect(room.raw(['ARGREP', 'a', '-', '+', 'RE', '^(a+)+b$'])).toBe('*0\r\n')
})

it.each([
  ['no elements', '\x00\x00'],
  ['a flag of 2', '\x01\x02\x00\x00\x03\x01x'],
  ['the index 2^64 - 1', `\x01\x00\x81${'\xff'.repeat(8)}\x03\x01x`],
  ['an unknown tag', '\x01\x00\x00\x04\x01x'],
  ['a short text that is long', '\x01\x00\x00\x03\x0812345678'],
  ['fewer elements than it says', `\x81${'\x7f'.repeat(8)}\x00\x00\x03\x01x`],
])('a payload with %s is refused', (_, body) => {
  const room = newRoom()
  const value = Buffer.from(`\x1c${body}`, 'latin1')
  const payload = dumpPayload(writer => writer.raw(value, 0, value.length), false, 14)
  expect(room.raw(['RESTORE', 'a', '0', Buffer.from(payload).latin1Slice()])).toMatch(/^-ERR Bad data format/)
  expect(room.say('DBSIZE')).toBe(':0')
})

it.each([
  [14, 'PING'],
  [14, 'EXPIRE a 100; RENAME a b; MOVE b 1; SWAPDB 1 2; FLUSHDB'],
  [14, 'COPY a b; DEL a'],
  [14, 'ARRING a 1 x'],
  [10, 'EXPIRE a 100; RENAME a b; ARRING b 1 x; UNLINK b'],
  [10, 'ARDELRANGE a 0 999'],
  [10, 'SET a text'],
  [10, 'SET b text; RENAME b a'],
  [10, 'SADD s x; SUNIONSTORE a s'],
  [10, 'SWAPDB 0 1; SELECT 1; FLUSHDB ASYNC'],
])('a file has version %i after %s', (version, lines) => {
  const room = filled(100)
  expect(room.pipeline(...lines.split('; '))).not.toContain('-ERR')
  expect(fileDialect(room.server).version).toBe(version)
})
