// What the comparison with Redis (test/differential/vector-sets.test.ts) cannot show: limits, departures, and
// searches that pause.
import { describe, expect, test } from 'vitest'
import { vectorSetCommands } from '../../../../server/commands/vector-set/index.ts'
import { Crc64 } from '../../../../shared/bytes/crc64.ts'
import { SeededRandom } from '../../../simulation/world/random.ts'
import { ServerRoom } from '../server-room.ts'

const floats = numbers => Buffer.from(Float32Array.from(numbers).buffer).latin1Slice()
const newRoom = () => new ServerRoom({}, vectorSetCommands)

test('every change is logged as it was sent, and has no event', () => {
  const conversation = `> VADD s VALUES 2 3 4 a NOQUANT CAS
:1
log: VADD s VALUES 2 3 4 a NOQUANT CAS
event: 0 new s
> VADD s VALUES 2 0 2 a NOQUANT
:0
log: VADD s VALUES 2 0 2 a NOQUANT
> VEMB s a
["0" "2"]
> VSETATTR s b x
:0
> VREM s b
:0
> VREM s a
:1
log: VREM s a
> DBSIZE
:0`
  expect(newRoom().replay(conversation)).toBe(conversation)
})

test.each([
  [['FP32', floats(new Array(65_537).fill(1)), 'e'], 'invalid vector specification'],
  [['VALUES', '4000000000', '1', 'e'], 'invalid vector specification'],
  [['REDUCE', '513', 'FP32', floats(new Array(65_536).fill(1)), 'e'], 'may be at most 33554432'],
  [['FP32', floats([1, Number.NaN]), 'e'], 'its length is not a finite float'],
  [['VALUES', '1', '1e30', 'e'], 'its length is not a finite float'],
  [['VALUES', '1', '1', 'e', 'M', '4097'], 'invalid M'],
  [['VALUES', '1', '1', 'e', 'EF', '1000001'], 'invalid EF'],
  [['VALUES', '1', '1', 'e', 'SETATTR', 'x'.repeat(2 ** 24 + 1)], 'at most 16777216 bytes'],
])('VADD beyond a limit creates nothing: %#', (words, error) => {
  const room = newRoom()
  expect(room.raw(['VADD', 's', ...words])).toContain(error)
  expect(room.raw(['EXISTS', 's'])).toBe(':0\r\n')
})

test('clusters of equal vectors stay linked to each other', () => {
  const room = newRoom()
  for (let n = 0; n < 400; n++) room.say(`VADD s VALUES 2 1 ${n % 4} ${n} M 4 EF 20`)
  for (let n = 0; n < 400; n += 3) room.say(`VREM s ${n}`)
  expect(room.raw(['VSIM', 's', 'ELE', '1', 'COUNT', '260'])).toMatch(/^\*260\r\n/)
})

describe('a filter', () => {
  const room = newRoom()
  room.say('VADD s VALUES 1 1 e')
  const ask = (attributes, filter) => {
    room.raw(['VSETATTR', 's', 'e', attributes])
    return room.raw(['VSIM', 's', 'ELE', 'e', 'FILTER', filter])
  }

  test.each([
    ['{"a":true,"b":0.01}', '.a == true and not not .a and .b == 1e-2'],
    [String.raw`{"a":"\u00e9\ud83d\ude00\"\n"}`, `.a == "${Buffer.from('é😀').latin1Slice()}\\"\\n"`],
    [String.raw`{"x":{"a":"}\""},"y":[[],"]"],"a":2,"a":3} and more`, '.a == 2'],
    [
      `{"x":${'['.repeat(100_000)}${']'.repeat(100_000)},"a":1}`,
      `${'('.repeat(50_000)}.a${')'.repeat(50_000)}`,
    ],
  ])('accepts: %#', (attributes, filter) => expect(ask(attributes, filter)).toBe('*1\r\n$1\r\ne\r\n'))

  test.each(['', '[1]', '{"a"', '{"a":', '{"a":"x', '{"a":[1', '{"a":yes}', '{"b":[{', '{"b":"\\'])(
    'passes over the attributes %s',
    attributes => expect(ask(attributes, '.a or 1')).toBe('*0\r\n'),
  )

  test.each([
    ['1 +', '1 +'],
    ['(1', '(1'],
    ['1) or 2', ') or 2'],
    ['.a = 1', '= 1'],
    ['1 1 +', '1 +'],
    ['.a not in [1]', 'not in [1]'],
    ['.a.b', '.b'],
    ['1 or "a', '"a'],
    ['[1 2]', '2]'],
  ])('%s is refused', (filter, near) => {
    expect(ask('{}', filter)).toBe(`-ERR syntax error in FILTER expression near: ${near}\r\n`)
  })

  test('has a limit', () => expect(ask('{}', `1${'+1'.repeat(2 ** 19)}`)).toContain('at most 1048576 bytes'))
})

describe('a long search', () => {
  const room = newRoom()
  const random = new SeededRandom(1)
  const vector = () => floats(Array.from({ length: 256 }, (_, i) => (i < 8 ? random.below(100) : 0)))
  const add = n =>
    room.raw(['VADD', 's', 'FP32', vector(), `${n}`, 'NOQUANT', 'EF', '8', 'SETATTR', `{"n":${n}}`])
  for (let n = 0; n < 1000; n++) add(n)
  const reader = room.connect()
  // A long filter makes the steps short.
  const search = (...more) => ['VSIM', 's', 'ELE', '1', 'FILTER', '.n % 9 == 0'.padEnd(5000), ...more]

  function atOnce(words) {
    room.say('MULTI')
    room.raw(words)
    return room.raw(['EXEC']).slice('*1\r\n'.length)
  }

  test.each([['TRUTH'], ['EF', '50']])('pauses for other clients: %s', (...more) => {
    const expected = atOnce(search(...more))
    expect(expected).toMatch(/^\*10\r\n/)
    expect(room.raw(search(...more), reader)).toBe('')
    expect(room.raw(['VSIM', 's', 'FP32', vector()])).toMatch(/^\*10\r\n/)
    while (room.engine.largeReplies.slice());
    room.engine.endTurn()
    expect(room.heard(reader)).toBe(expected)
  })

  test('ends before the set changes', () => {
    const expected = atOnce(search('EF', '50'))
    expect(room.raw(search('EF', '50'), reader)).toBe('')
    expect(room.raw(['VREM', 's', expected.split('\r\n')[2]])).toBe(':1\r\n')
    expect(room.heard(reader)).toBe(expected)
  })

  test('FILTER-EF bounds it', () => {
    expect(atOnce(search('FILTER-EF', '1'))).toMatch(/^\*\d\r\n/)
  })

  test.each([5, 500, -3000])('VRANDMEMBER %i', count => {
    const names = atOnce(['VRANDMEMBER', 's', `${count}`]).match(/^\d+/gm)
    expect(names).toHaveLength(Math.abs(count))
    expect(new Set(names).size === names.length).toBe(count > 0)
  })
})

describe('long attributes', () => {
  const room = newRoom()
  const add = (n, length) =>
    room.raw([
      'VADD',
      's',
      'VALUES',
      '2',
      '1',
      `${n}`,
      `${n}`,
      'SETATTR',
      `{"a":1,"b":"${'x'.repeat(length)}"}`,
    ])
  for (let n = 0; n < 40; n++) add(n, n < 39 ? 100_000 : 1_000_000)

  /** What a client gets at once, and what later. */
  function search(...options) {
    const reader = room.connect()
    const atOnce = room.raw(['VSIM', 's', 'ELE', '0', 'COUNT', '1', ...options], reader)
    while (room.engine.largeReplies.slice());
    room.engine.endTurn()
    return [atOnce, room.heard(reader)]
  }

  test.each([['TRUTH'], ['EF', '39']])('make a search pause: %s', (...more) => {
    expect(search('FILTER', '.a', ...more)).toEqual(['', '*1\r\n$1\r\n0\r\n'])
  })

  test('end a search whose filter would read them too often', () => {
    const error = '-ERR attributes of 1000014 bytes are too long for a FILTER that names 300 members\r\n'
    expect(search('FILTER', `${'.a+'.repeat(300)}1`, 'TRUTH')).toEqual(['', error])
  })
})

describe('a payload', () => {
  const integer = n => `\x02\x80${Buffer.from(Uint32Array.of(n).buffer).reverse().latin1Slice()}`
  const string = text => `\x05${String.fromCharCode(text.length)}${text}`

  /** In the form of Redis 8.0, without M and the longest links. Each element has an ID and its links. */
  function restore(room, elements) {
    const items = elements.map(([id, ...links]) => {
      const integers = [id, 0, links.length, 99, ...links, 0x3f800000]
      const vector = floats([Math.cos(id / 20), Math.sin(id / 20)])
      return string(`e${id}`) + string(vector) + [integers.length, ...integers].map(integer).join('')
    })
    const head = [2, elements.length, 0, 0].map(integer).join('')
    const payload = Buffer.from(
      `\x07\x81\xbd\xe7-\xa2\xbb\x1e\xb4\0${head}${items.join('')}\0\x0c\0${'\0'.repeat(8)}`,
      'latin1',
    )
    const crc = new Crc64()
    crc.update(payload, 0, payload.length - 8)
    crc.writeTo(payload, payload.length - 8)
    return room.raw(['RESTORE', 's', '0', payload.latin1Slice()])
  }

  test('may have more links than a list has room for', () => {
    const room = newRoom()
    const ids = Array.from({ length: 40 }, (_, i) => 40 - i)
    expect(
      restore(
        room,
        ids.map(id => [id, ...ids.filter(other => other !== id)]),
      ),
    ).toBe('+OK\r\n')
    expect(room.raw(['VSIM', 's', 'ELE', 'e1', 'EF', '2', 'COUNT', '2'])).toBe(
      '*2\r\n$2\r\ne1\r\n$2\r\ne2\r\n',
    )
  })

  test.each([
    ['a link in one direction', [[1, 2], [2]]],
    ['a link in the other direction', [[1], [2, 1]]],
    ['a link to nothing', [[1, 7]]],
    ['a link to itself', [[1, 1]]],
    [
      'a double link',
      [
        [1, 2, 2],
        [2, 1, 1],
      ],
    ],
    ['a double element', [[5], [5]]],
    ['no element', []],
  ])('with %s is refused', (_, elements) => {
    expect(restore(newRoom(), elements)).toMatch(/^-ERR Bad data format/)
  })
})

test('a user who may not write cannot change a vector set', () => {
  const room = new ServerRoom({}, vectorSetCommands)
  room.say('ACL SETUSER reader on nopass ~* +@all -@write')
  expect(room.say('ACL DRYRUN reader VCARD v')).toBe('+OK')
  expect(room.say('ACL DRYRUN reader VREM v a')).toMatch(/no permissions to run/)
})
