/* The files, payloads and streams of Redis 8.10, 8.12 and Valkey 9.2, and of what comes after them. */

import { zstdCompressSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { RdbLoader } from '../../../server/persistence/rdb-loader.ts'
import { RdbError } from '../../../server/rdb/rdb-error.ts'
import { request } from '../../simulation/world/client.ts'
import { listpack, string } from '../rdb/old-forms.ts'
import { rdbWithModule } from '../rdb/redis-indexes.ts'
import { payload, ValueRoom } from '../rdb/value-room.ts'
import { NodeGroup } from './group.ts'

type Part = number | string | Buffer

/** A number is a byte, and all else a string of RDB. */
const bytes = (...parts: Part[]): Buffer =>
  Buffer.concat(parts.map(part => (typeof part === 'number' ? Buffer.of(part) : string(part))))
const file = (header: string, ...parts: Part[]): string =>
  header + bytes(...parts, 255).latin1Slice() + '\0'.repeat(8)
const unsummed = (version: number, ...parts: Part[]): string =>
  bytes(...parts, version, 0).latin1Slice() + '\0'.repeat(8)

const LONG = 'x'.repeat(300)
const TEMPLATES = file(
  'REDIS0015',
  ...[242, 0, 2, 0xc0, 7, 'name'],
  ...[242, 9, 1, 'only'],
  ...[30, 'packed', listpack(0, 41, 'Ada')],
  ...[32, 'plain', 0, 0xc0, 42, LONG],
  ...[30, 'other', listpack(9, '')],
)
const PAYLOADS: Part[][] = [
  [29, 0, listpack(7, 'name'), listpack(5, 41, 'Ada')],
  [29, 1, 2, '7', 'name', listpack(5, 41, 'Ada')],
  [31, 0, listpack(7, 'name'), 0xc0, 41, 'Ada'],
  [31, 1, 2, 0xc0, 7, 'name', '41', 'Ada'],
]
const ADA = '*4\r\n$1\r\n7\r\n$2\r\n41\r\n$4\r\nname\r\n$3\r\nAda'
const PATHS: Part[] = [23, 'tree', 2, 'a', 2, 'f', 'v', 'g', 'w', 'ab', 1, 'f', 'v', 0, 'k', 'v']

/** Byte by byte, as a slow link brings it. */
function loaded(text: string, config = ''): (line: string) => string | null {
  const group = new NodeGroup(config)
  const { server } = group.a.node
  const loader = new RdbLoader(server, server.keyspace.databases, { dropExpired: false })
  for (const byte of Buffer.from(text, 'latin1')) loader.push(Buffer.of(byte), 0, 1)
  loader.finish()
  return line => group.ask(group.a, ...line.split(' '))
}

function startedFrom(aof: string, config = ''): NodeGroup {
  const group = new NodeGroup(`appendonly yes\n${config}`)
  group.a.kill()
  group.a.disk.install('/appendonlydir/appendonly.aof.manifest', 'file theirs seq 1 type b\n')
  group.a.disk.install('/appendonlydir/theirs', aof)
  group.a.boot()
  return group
}

test('hashes with templates load as ordinary ones', () => {
  const ask = loaded(TEMPLATES)
  expect(['HGETALL packed', 'HGET plain 7', 'HSTRLEN plain name', 'HEXISTS other only'].map(ask)).toEqual([
    ADA,
    '$2\r\n42',
    ':300',
    ':1',
  ])
})

test.each<[string, string]>([
  ['unknown template 1', file('REDIS0015', 242, 0, 1, 'f', 32, 'k', 1, 'v')],
  ['2 values for the 1 fields', file('REDIS0015', 242, 0, 1, 'f', 30, 'k', listpack(0, 1, 2))],
  ['is no number', file('REDIS0015', 242, 0, 1, 'f', 30, 'k', listpack('x', 1))],
  ['a field is twice', file('REDIS0015', 242, 0, 2, 'f', 'f', 32, 'k', 0, 'v', 'w')],
  ['a second hash template 0', file('REDIS0015', 242, 0, 1, 'f', 242, 0, 1, 'g')],
  ['without fields', file('REDIS0015', 242, 0, 0)],
  ['unknown RDB opcode or type 242', file('VALKEY080', 242, 0, 1, 'f')],
  ["the key 'tree' has the unsupported type pathhash", file('VALKEY081', ...PATHS)],
  ["'0018' without 'rdb-version-check relaxed'", file('REDIS0018')],
  ["only a server's start", file('VALKEY081', 242)],
  ["can't handle Valkey's compression", 'VCS\x01\x03\x00\x01\x04\x22\x4d\x18'],
])('refused: %s', (words, text) => {
  expect(() => loaded(text)).toThrow(words)
})

test('RESTORE takes each form without a checksum', () => {
  const group = new NodeGroup()
  const replica = group.replica('b')
  for (const [at, parts] of PAYLOADS.entries()) {
    expect(group.ask(group.a, 'RESTORE', `k${at}`, '0', unsummed(15, ...parts))).toBe('+OK')
    group.world.run(50)
    expect(group.ask(replica, 'HGETALL', `k${at}`)).toBe(ADA)
  }
  const restore = (text: string) => group.ask(group.a, 'RESTORE', 'k', '0', text)
  expect(restore(unsummed(10, 0, 'v'))).toContain('checksum are wrong')
  expect(restore(`${unsummed(15, 0, 'v').slice(0, -1)}x`)).toContain('checksum are wrong')
  expect(restore(unsummed(15, 32, 0, 'v'))).toBe('-ERR Bad data format')
  expect(restore(payload(bytes(23, 0), 81).latin1Slice())).toContain('the type pathhash is not supported')
})

test('no damage to a payload crashes or leaks', () => {
  const room = new ValueRoom()
  for (const whole of PAYLOADS.map(parts => bytes(...parts))) {
    for (let at = 1; at < whole.length; at++) {
      expect(room.restore(payload(whole.subarray(0, at), 15))).toBe(false)
      for (const byte of [0, 1, 2, 0x3f, 0x80, 0x81, 0xc3, 0xff])
        room.restore(payload(whole.with(at, byte), 15))
    }
  }
  expect(room.leaked()).toBe(0)
})

test('a damaged file with templates is loaded or refused', () => {
  const whole = Buffer.from(TEMPLATES, 'latin1')
  for (let at = 'REDIS0015'.length; at < whole.length - 8; at++) {
    if (TEMPLATES[at] === 'x') continue
    try {
      loaded(Buffer.from(whole.with(at, 0x80)).latin1Slice())
    } catch (error) {
      expect(error).toBeInstanceOf(RdbError)
    }
  }
})

test('an append only file of Redis 8.10', () => {
  const commands = [
    ['RESTORE', 'imported', '0', unsummed(15, ...PAYLOADS[0]!), 'REPLACE'],
    ...['RPUSH l a b c', 'LMOVEM l m LEFT RIGHT EXACTLY 2 BULK'].map(line => line.split(' ')),
  ]
  const group = startedFrom(TEMPLATES + commands.map(words => request(words)).join(''))
  for (const key of ['packed', 'imported']) expect(group.ask(group.a, 'HGETALL', key)).toBe(ADA)
  expect(group.ask(group.a, 'LLEN', 'm')).toBe(':2')
})

test('path hashes and their commands can be skipped', () => {
  const [text, skips] = [file('VALKEY081', ...PATHS), 'skip-unsupported-keys yes']
  expect(loaded(text, skips)('KEYS *')).toBe('*1\r\n$1\r\nk')
  const commands = ['PHSET tree a FIELDS 1 f v', 'phdelprefix tree a', 'PHPATHDEL tree a', 'APPEND k w']
  const group = startedFrom(text + commands.map(line => request(line.split(' '))).join(''), skips)
  expect(group.ask(group.a, 'GET', 'k')).toBe('$2\r\nvw')
})

test('rdb-version-check relaxed reads on until it meets a type that it does not know', () => {
  const relaxed = 'rdb-version-check relaxed\nskip-unsupported-keys yes'
  for (const text of [file('REDIS0018', 241, 0, 'k', 'v'), file('VALKEY099', 0, 'k', 'v')])
    expect(loaded(text, relaxed)('GET k')).toBe('$1\r\nv')
  expect(() => loaded(file('VALKEY082', 24, 's', 0), relaxed)).toThrow(
    "'s' has the unsupported type set with",
  )
  expect(() => loaded(file('REDIS0020', 50, 's', 0), relaxed)).toThrow('type 50 of RDB version 20')
  expect(() => loaded(file('REDIS0080'), relaxed)).toThrow(RdbError)
  const group = new NodeGroup()
  const strict = group.replica('b')
  const restore = () => group.ask(group.a, 'RESTORE', 'k', '0', payload(bytes(0, 'v'), 18).latin1Slice())
  expect(restore()).toContain('version or checksum')
  group.ask(group.a, 'CONFIG', 'SET', 'rdb-version-check', 'relaxed')
  expect(restore()).toBe('+OK')
  group.world.run(50)
  expect(group.ask(strict, 'GET', 'k')).toBe('$1\r\nv')
})

test('MOVE REPLACE overwrites, and the stream goes on in the database that it was in', () => {
  const group = new NodeGroup()
  const replica = group.replica('b')
  const lines = ['RPUSH k old', 'MOVE k 1', 'SET k new', 'MOVE k 1', 'MOVE k 1 REPLACE', 'MOVE k 1 REPLACE']
  const replies = [...lines, 'MOVE k 1 X', 'SET k 0', 'SWAPDB 0 1'].map(line =>
    group.ask(group.a, ...line.split(' ')),
  )
  expect(replies.slice(3, 7)).toEqual([':0', ':1', ':0', '-ERR syntax error'])
  group.world.run(50)
  for (const server of [group.a, replica]) expect(group.ask(server, 'GET', 'k')).toBe('$3\r\nnew')
})

test.each([
  ['', '8.8.0', 0x080800],
  ['reported-redis-version 7.4.1', '7.4.1', 0x070401],
])('clients are told one version, and files keep theirs: "%s"', (config, version, number) => {
  const group = new NodeGroup(config)
  const ask = (...words: string[]) => group.ask(group.a, ...words)
  expect(ask('INFO', 'server')).toContain(`redis_version:${version}`)
  for (const words of [['HELLO'], ['LOLWUT'], ['EVAL', 'return redis.REDIS_VERSION', '0']])
    expect(ask(...words)).toContain(version)
  expect(ask('EVAL', 'return redis.REDIS_VERSION_NUM', '0')).toBe(`:${number}`)
  ask('SAVE')
  group.restart(group.a)
  expect(group.a.log).toContain('Loading RDB produced by version 7.2.4')
})

function startedFromRdb(text: string, config = '') {
  const group = new NodeGroup(config)
  group.a.kill()
  group.a.disk.install('/dump.rdb', text)
  group.a.boot()
  return group
}

const answers = (group: NodeGroup, ...lines: string[]) =>
  lines.map(line => group.ask(group.a, ...line.split(' ')))
/** The opcode of an expiry, and a time in 1970 or in 2109. */
const EXPIRED = [252, 1, 0, 0, 0, 0, 0, 0, 0]
const EXPIRING = [252, 0, 0, 0, 0, 0, 4, 0, 0]

test.each([
  ['Redis 8.12', file('REDIS0017', ...EXPIRING, 241, 0, 'k', 'v')],
  ['Redis Enterprise', file('REDIS0012', 121, 0x7f, 0xff, ...EXPIRING, 107, 0x80, 0, 1, 2, 3, 0, 'k', 'v')],
])('the marks that %s puts before a key leave it its expiry', (_, text) => {
  expect(['GET k', 'PEXPIRETIME k'].map(loaded(text))).toEqual(['$1\r\nv', `:${2 ** 42}`])
})

test.each<[string, number, Part[]]>([
  ['bitmap', 33, [9, 'containers']],
  ['gcra', 36, [0x40, 200]],
])(
  'the type %s (%i) is refused by name, and skipped where no command can write to it',
  (name, type, value) => {
    const [text, skips] = [
      file('REDIS0017', type, 'later', ...value, 0, 'k', 'v'),
      'skip-unsupported-keys yes',
    ]
    expect(() => loaded(text, name === 'gcra' ? '' : skips)).toThrow(
      `'later' has the unsupported type ${name}`,
    )
    const group = startedFromRdb(text, skips)
    expect(answers(group, 'KEYS *')).toEqual(['*1\r\n$1\r\nk'])
    expect(group.ask(group.a, 'RESTORE', 'r', '0', unsummed(17, type, ...value))).toContain(
      `type ${name} is not`,
    )
  },
)

test.each<[number, Part[]]>([
  [34, [...EXPIRING.slice(1), listpack('m', 2 ** 42, 7, 0)]],
  [35, [...EXPIRING.slice(1), 2, 1, 'm', 0, 0xc0, 7]],
])('a set with members that expire, of type %i', (type, value) => {
  const times = `*2\r\n:${2 ** 42}\r\n:-1`
  expect(loaded(file('REDIS0017', type, 's', ...value))('SPEXPIRETIME s MEMBERS 2 m 7')).toBe(times)
  const commands = [
    ['RESTORE', 's', '0', unsummed(17, type, ...value)],
    'SADDEX s PXAT 9 MEMBERS 1 old'.split(' '),
  ]
  const group = startedFrom(commands.map(words => request(words)).join(''))
  expect(answers(group, 'SPEXPIRETIME s MEMBERS 2 m 7', 'SISMEMBER s old')).toEqual([times, ':0'])
})

test.each([1, 2, 4, 8])('a count-min sketch with counters of %i bytes', cell => {
  const sketch = (counter: string) =>
    rdbWithModule(
      'CMSk-TYPE',
      1,
      [3000, 2, 200, cell, counter.padEnd(cell, '\0').repeat(6000)],
      'k',
    ).latin1Slice()
  expect(loaded(sketch('\xc8'))('CMS.INCRBY k a 100 b 1')).toBe('*2\r\n:300\r\n:201')
  expect(() => loaded(sketch('12345'))).toThrow(cell === 8 ? 'more than 32 bits' : 'wrong number')
})

const inline = (...lines: string[]): number[] =>
  lines.flatMap(line => [242, ...Buffer.from(request(line.split(' ')))])

test.each([startedFromRdb, startedFrom])("Valkey's commands between the keys are run in order", start => {
  const library = (name: string) =>
    `#!lua\tname=${name}\nredis.register_function('${name}',function()return(1)end)`
  const text = file(
    'VALKEY081',
    ...[245, library('first'), ...EXPIRED, 0, 'kept', 'a', ...EXPIRED, 0, 'gone', 'a', 0, 'n', '1'],
    ...inline('MULTI', 'PERSIST kept', 'APPEND kept b', 'EXEC', 'PING', `FUNCTION LOAD ${library('second')}`),
    ...[254, 1, 0, 'n', '5', ...inline('INCR n', 'SWAPDB 0 1', 'INCR n'), 0, 'last', 'z'],
  )
  const lines = [
    'INCR n',
    'SWAPDB 0 1',
    'INCR n',
    'STRLEN kept',
    'EXISTS gone',
    'EXISTS last',
    'FCALL first 0',
  ]
  expect(answers(start(text), ...lines, 'FCALL second 0').join(' ')).toBe(':7 +OK :3 :2 :0 :1 :1 :1')
})

test.each([
  ["'INCR' between the keys has failed (ERR value", inline('INCR k')],
  ['(unknown command)', inline('PHSET t a FIELDS 1 f v')],
  ['(wrong number of arguments)', inline('SET k')],
  ['a malformed command', [242, ...Buffer.from('*1\r\n$2\r\nPING\r\n')]],
])('a bad command between the keys ends the load: %s', (words, parts) => {
  const { engine, server } = new NodeGroup().a.node
  const loader = RdbLoader.ofFile(server, server.keyspace.databases, engine)
  const text = Buffer.from(file('VALKEY081', 0, 'k', 'v', ...parts), 'latin1')
  expect(() => text.map(byte => loader.push(Buffer.of(byte), 0, 1))).toThrow(words)
})

test('a compressed file is loaded at the start, also as the beginning of an append only file', () => {
  const text = `VCS\x01\x02\x00\x01${zstdCompressSync(Buffer.from(file('VALKEY081', 0, 'k', LONG), 'latin1')).latin1Slice()}`
  expect(answers(startedFromRdb(text, 'rdbcompression zstd'), 'STRLEN k')).toEqual([':300'])
  expect(answers(startedFrom(text + request(['APPEND', 'k', 'y'])), 'STRLEN k')).toEqual([':301'])
})
