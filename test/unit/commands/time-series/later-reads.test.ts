// The reads that came with Redis 8.10: joined ranges, reads that wait, and lists of labels.
import { describe, expect, it, vi } from 'vitest'
import { timeSeriesCommands } from '../../../../server/commands/time-series/index.ts'
import { Chunk } from '../../../../server/values/time-series/chunk.ts'
import type { Client } from '../../../../shared/client/client.ts'
import { NodeGroup } from '../../node/group.ts'
import { ServerRoom } from '../server-room.ts'

function filled(...requests: string[]): ServerRoom {
  const room = new ServerRoom({}, timeSeriesCommands)
  const series = ['TS.CREATE a LABELS room 1 unit C', 'TS.CREATE b LABELS room 2 floor 7', 'TS.CREATE empty']
  for (const request of [...series, 'TS.MADD a 10 1 a 20 2 a 25 4 b 10 5 b 30 6', 'SET text x', ...requests])
    expect(room.say(request), request).not.toMatch(/^-/)
  return room
}

/** Without the marks of RESP2's types. */
function bare(reply: string): string {
  return reply
    .replace(/\*\d+\r\n|\$\d+\r\n|[:+]/g, '')
    .replaceAll('\r\n', ' ')
    .trim()
}

const ask = (room: ServerRoom, line: string): string => bare(room.raw(line.split(' ')))

describe('joined ranges', () => {
  it.each([
    ['TS.NRANGE 2 a b - +', '10 1 5 20 2 NaN 25 4 NaN 30 NaN 6'],
    ['TS.NREVRANGE 2 b a - + COUNT 2', '30 6 NaN 25 NaN 4'],
    ['TS.NRANGE 3 a empty a 11 20', '20 2 NaN 2'],
    ['TS.NRANGE 2 a b - + FILTER_BY_VALUE 4 5', '10 NaN 5 25 4 NaN'],
    ['TS.NRANGE 2 a b - + FILTER_BY_TS 20 30', '20 2 NaN 30 NaN 6'],
    ['TS.NRANGE 1 a - + AGGREGATION min,max 20', '0 1 1 20 2 4'],
    ['TS.NRANGE 2 a b - + AGGREGATION avg,max sum 10', '10 1 1 5 20 3 4 NaN 30 NaN NaN 6'],
    ['TS.NRANGE 2 a b - + AGGREGATION sum count 10 EMPTY COUNT 2', '10 1 1 20 6 0'],
    ['TS.NREVRANGE 2 a b 5 + ALIGN start AGGREGATION count count 20 BUCKETTIMESTAMP end', '45 1 1 25 2 1'],
    ['TS.NRANGE 1 empty - +', ''],
  ])('%s', (request, reply) => expect(ask(filled(), request)).toBe(reply))

  it('has the values of a row in an array, and shows an open bucket', () => {
    const room = filled('TS.CREATERULE a empty AGGREGATION sum 100', 'TS.ADD a 26 8')
    room.say('HELLO 3')
    expect(room.raw('TS.NRANGE 2 empty b 0 10 LATEST'.split(' ')).replaceAll('\r\n', ' ')).toBe(
      '*2 *2 :0 *2 ,8 ,nan *2 :10 *2 ,nan ,5 ',
    )
  })

  it('sends a long reply whole', () => {
    const group = new NodeGroup()
    const times = Array.from({ length: 30_000 }, (_, i) => 100 + i)
    for (const key of ['a', 'b']) group.ask(group.a, 'TS.CREATE', key)
    group.ask(group.a, 'TS.MADD', ...times.flatMap(time => ['a', String(time), '1']))
    const reply = group.ask(group.a, ...'TS.NRANGE 2 a b - +'.split(' '))!
    expect(bare(reply) === times.map(time => `${time} 1 NaN`).join(' ')).toBe(true)
  })
})

describe('TS.READ', () => {
  it.each([
    ['TS.READ a -', '10 1 20 2 25 4'],
    ['TS.READ a 11 MAX_COUNT 1', '20 2'],
    ['TS.READ a +', '25 4'],
    ['TS.READ a $', ''],
    ['TS.READ a 9223372036854775807', ''],
    ['TS.READ missing $', ''],
    ['TS.READ a 0 MAX_COUNT 2 BLOCK 0 2', '10 1 20 2'],
  ])('%s', (request, reply) => expect(ask(filled(), request)).toBe(reply))

  function waiting(room: ServerRoom, line: string): Client {
    const client = room.connect()
    expect(room.raw(line.split(' '), client)).toBe('')
    return client
  }

  it('waits for enough samples, and keeps the time that $ stood for', () => {
    const room = filled()
    const readers = ['a $ BLOCK 0 2', 'a + BLOCK 0 2', 'new $ BLOCK 0 1'].map(rest =>
      waiting(room, `TS.READ ${rest}`),
    )
    const heardAfter = (line: string): string[] => {
      room.say(line)
      return readers.map(reader => bare(room.heard(reader)))
    }
    expect(heardAfter('TS.ADD a 40 1')).toEqual(['', '25 4 40 1', ''])
    expect(heardAfter('TS.MADD a 30 2')).toEqual(['30 2 40 1', '', ''])
    expect(heardAfter('TS.INCRBY new 3 TIMESTAMP 0')).toEqual(['', '', '0 3'])
  })

  it('does not decode all its samples again for each new one', () => {
    const room = filled('TS.CREATE long CHUNK_SIZE 48')
    for (let time = 0; time < 1000; time++) room.say(`TS.ADD long ${time} ${Math.sqrt(time)}`)
    const reader = waiting(room, 'TS.READ long 101 BLOCK 0 901')
    using reads = vi.spyOn(Chunk.prototype, 'read')
    room.say('TS.ADD long 1000 1')
    expect(reads.mock.calls.length).toBeLessThan(3)
    expect(room.heard(reader)).toBe('')
    room.say('TS.ADD long 1001 1')
    expect(room.heard(reader)).toMatch(/^\*901\r/)
  })

  it('is woken by a rule', () => {
    const room = filled('TS.CREATERULE a empty AGGREGATION sum 100', 'TS.ADD a 26 8')
    const reader = waiting(room, 'TS.READ empty - BLOCK 0 1')
    room.say('TS.ADD a 100 1')
    expect(bare(room.heard(reader))).toBe('0 8')
  })

  it('gives what there is at its timeout', () => {
    const room = filled()
    const readers = ['a 20', 'a $', 'missing 0'].map(rest => waiting(room, `TS.READ ${rest} BLOCK 50 9`))
    room.pass(30)
    room.say('TS.ADD a 21 3')
    room.pass(21)
    room.say('PING')
    expect(readers.map(reader => room.heard(reader).slice(0, 2))).toEqual(['*3', '*0', '*0'])
  })

  it.each([
    ['DEL a', '*0'],
    ['FLUSHALL', '*0'],
    ['RENAME a c', '*0'],
    ['SET a x', '-WRONGTYPE'],
  ])('ends after %s', (request, reply) => {
    const room = filled()
    const reader = waiting(room, 'TS.READ a $ BLOCK 0 1')
    room.say(request)
    expect(room.heard(reader).split(/\s/)[0]).toBe(reply)
  })

  it('refuses to wait in a transaction', () => {
    const room = filled('MULTI', 'TS.READ a + BLOCK 0 1', 'TS.READ a $ BLOCK 0 1')
    expect(ask(room, 'EXEC')).toMatch(/^25 4 -TSDB blocking TS.READ/)
  })
})

describe('TS.QUERYLABELS', () => {
  it.each([
    ['LABELS', 'floor room unit'],
    ['LABELS FILTER room=1', 'room unit'],
    ['VALUES room', '1 2'],
    ['VALUES room FILTER room=(1,2) unit=', '2'],
    ['VALUES other', ''],
  ])('%s', (rest, reply) => expect(ask(filled(), `TS.QUERYLABELS ${rest}`)).toBe(reply))

  it('leaves out what has expired, and what the user may not read', () => {
    const room = filled('TS.CREATE c LABELS old 1', 'PEXPIRE c 5', 'ACL SETUSER u on nopass +@all ~b ~c')
    room.pass(10)
    room.say('AUTH u x')
    expect(ask(room, 'TS.QUERYLABELS LABELS')).toBe('floor room')
    expect(ask(room, 'TS.NRANGE 2 b a - +')).toMatch(/^-NOPERM/)
    expect(ask(room, 'TS.READ a -')).toMatch(/^-NOPERM/)
  })
})

it.each([
  ['TS.NRANGE 0 a - +', 'numkeys must be a positive integer'],
  ['TS.NRANGE 2 a - +', 'wrong number of arguments'],
  ['TS.NRANGE 2 a missing - +', 'the key does not exist'],
  ['TS.NRANGE 2 a text - +', 'WRONGTYPE'],
  ['TS.NRANGE 2 a b - + AGGREGATION sum 10', 'must be equal to numkeys'],
  ['TS.NRANGE 2 a b - + AGGREGATION sum sum sum 10', 'must be equal to numkeys'],
  ['TS.NRANGE 2 a b - + AGGREGATION sum some 10', 'Unknown aggregation type'],
  ['TS.NRANGE 2 a b - + AGGREGATION sum sum', "Couldn't parse AGGREGATION"],
  ['TS.READ a -1', 'invalid timestamp'],
  ['TS.READ text 0', 'WRONGTYPE'],
  ['TS.READ a 0 BLOCK 5', 'wrong number of arguments'],
  ['TS.READ a 0 BLOCK -5 1', 'milliseconds must be a non-negative integer'],
  ['TS.READ a 0 BLOCK 5 0', 'min_count must be a positive integer'],
  ['TS.READ a 0 MAX_COUNT 0', 'MAX_COUNT must be a positive integer'],
  ['TS.READ a 0 BLOCK 5 2 MAX_COUNT 1', 'min_count must be <= MAX_COUNT'],
  ['TS.QUERYLABELS NAMES', 'unknown subtype'],
  ['TS.QUERYLABELS VALUES', 'wrong number of arguments'],
  ['TS.QUERYLABELS LABELS room=1', 'expected FILTER'],
  ['TS.QUERYLABELS LABELS FILTER', 'no filter expressions'],
  ['TS.QUERYLABELS VALUES room FILTER room!=1', 'at least one matcher'],
])('refuses %s', (request, cause) => expect(filled().say(request)).toContain(cause))
