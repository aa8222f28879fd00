/**
 * Loading a file of commands: which commands of a truncated file count, byte by byte, and what is refused at
 * which offset.
 */
import { expect, test } from 'vitest'
import { replicationCommands } from '../../../../server/commands/replication/index.ts'
import { dataDigest } from '../../../../server/keyspace/digest.ts'
import { FRAME_MAX } from '../../../../server/log/frame.ts'
import { AofError } from '../../../../server/persistence/aof/aof-error.ts'
import { AofLoader } from '../../../../server/persistence/aof/aof-loader.ts'
import { AofReader } from '../../../../server/persistence/aof/aof-reader.ts'
import { placeLine } from '../../../../server/persistence/aof/place-line.ts'
import { openRdb, type StreamPlace } from '../../../../server/persistence/rdb-start.ts'
import { withView } from '../../../../shared/bytes/view.ts'
import { ServerRoom } from '../../commands/server-room.ts'
import { rdbOf } from '../saving-scene.ts'

function commands(...lines: string[]): string {
  return lines
    .map(line => line.split(' '))
    .map(words => `*${words.length}\r\n${words.map(word => `$${word.length}\r\n${word}\r\n`).join('')}`)
    .join('')
}

interface Loaded {
  room: ServerRoom
  valid: number
  torn: boolean
  open: boolean
  place: StreamPlace | null
  offset: number | null
}

/** Loads a text in pieces of `step` bytes. */
function load(text: string, step = text.length + 1): Loaded {
  const room = new ServerRoom({}, replicationCommands)
  const bytes = Buffer.from(text, 'latin1')
  const loader = new AofLoader(room.engine)
  room.server.setLoading(true)
  for (let at = 0; at < bytes.length; at += step) {
    // In a buffer that is reused, as in the real driver.
    const piece = Buffer.concat([Buffer.from('??'), bytes.subarray(at, at + step), Buffer.from('??')])
    loader.push(piece, 2, piece.length - 4)
    piece.fill(0)
  }
  const { valid, torn, openTransaction, place, offset } = loader.finish()
  room.server.setLoading(false)
  return { room, valid, torn, open: openTransaction, place, offset }
}

function refusal(text: string, step?: number): string {
  try {
    load(text, step)
  } catch (error) {
    if (error instanceof AofError)
      return `${error.offset} ${error.image === null ? 'commands' : 'image'}: ${error.message}`
    throw error
  }
  return 'taken'
}

function digest({ room }: Loaded): string {
  return dataDigest(room.server.keyspace)
}

const STAMP = '#TS:1700000000\r\n'
const PIECES = [
  commands('SELECT 3', 'SET a 1'),
  STAMP,
  commands('RPUSH l x y z'),
  commands('MULTI', 'SET b 2', 'SELECT 5', 'INCRBY b 40', 'EXEC'),
  commands('SELECT 3', 'PEXPIREAT a 1700000000001', 'PEXPIREAT b 1600000000000', 'SADD s 1 2 3'),
]
/** The offsets where the file may end: after each command and annotation outside a transaction. */
const WHOLE = [
  '',
  commands('SELECT 3'),
  PIECES[0]!,
  PIECES.slice(0, 2).join(''),
  PIECES.slice(0, 3).join(''),
  PIECES.slice(0, 4).join(''),
  ...['SELECT 3', 'PEXPIREAT a 1700000000001', 'PEXPIREAT b 1600000000000'].map(
    (_, i, all) => PIECES.slice(0, 4).join('') + commands(...all.slice(0, i + 1)),
  ),
  PIECES.join(''),
]

test('a file torn at any byte is whole commands and transactions up to where it is valid', () => {
  const whole = WHOLE.map(text => ({ at: text.length, digest: digest(load(text)) }))
  const text = PIECES.join('')
  for (let length = 0; length <= text.length; length++) {
    const torn = load(text.slice(0, length))
    const expected = whole.findLast(({ at }) => at <= length)!
    expect([length, torn.valid, torn.torn]).toEqual([length, expected.at, expected.at < length])
    expect(digest(torn)).toBe(expected.digest)
  }
})

test('zeros at the end, as after a loss of power, are a torn end; zeros before more bytes are data', () => {
  const whole = commands(`SET a ${'\0'.repeat(40)}`, 'SET b 1')
  for (const step of [1, 7, 1000]) {
    expect(load(whole, step)).toMatchObject({ valid: whole.length, torn: false })
    for (const rest of ['', '*3\r\n$3\r\nSE']) {
      const loaded = load(whole + rest + '\0'.repeat(100), step)
      expect(loaded).toMatchObject({ valid: whole.length, torn: true })
      expect(digest(loaded)).toBe(digest(load(whole)))
    }
  }
  expect(refusal(`${whole}\0\0${whole}`)).toBe(
    `${whole.length} commands: neither a command nor an annotation`,
  )
})

test('it does not matter in which pieces a file comes', () => {
  const text = PIECES.join('')
  const whole = digest(load(text))
  for (let step = 1; step < 40; step++) expect(digest(load(text, step))).toBe(whole)
})

test('databases are followed, inside transactions too; what has expired is loaded, and then expires', () => {
  const { room } = load(PIECES.join(''))
  const client = room.connect()
  expect(room.say('DBSIZE', client)).toBe(':0')
  room.say('SELECT 3', client)
  expect(room.say('MGET a b', client)).toBe('["1" (nil)]')
  expect(room.say('SCARD s', client)).toBe(':3')
  room.pass(10)
  expect(room.say('GET a', client)).toBe('(nil)')
  room.say('SELECT 5', client)
  expect(room.say('GET b', client)).toBe('"40"')
})

test('what has expired in the base is still there for the commands that follow', () => {
  const before = new ServerRoom()
  before.pass(-1000)
  for (const key of ['kept', 'extended', 'gone']) before.say(`SET ${key} v PX 500`)
  before.say('HSETEX hash PX 500 FIELDS 2 kept v gone v')
  const later = commands(
    'PERSIST kept',
    `PEXPIREAT extended ${before.now + 9000}`,
    'HPERSIST hash FIELDS 1 kept',
  )
  const { room } = load(Buffer.from(rdbOf(before)).latin1Slice() + later)
  expect(room.say('MGET kept extended gone')).toBe('["v" "v" (nil)]')
  expect(room.say('HKEYS hash')).toBe('["kept"]')
})

test('an open transaction is told apart', () => {
  const text = commands('SET a 1', 'MULTI', 'SET a 2')
  const { open, torn, valid } = load(text)
  expect([open, torn, valid]).toEqual([true, true, commands('SET a 1').length])
})

test('nothing of a load is counted, logged or answered', () => {
  const { room } = load(commands('SET a 1', 'PING', 'REPLCONF GETACK *', 'SET b 1'))
  const { server } = room
  expect([server.stats.commands, server.replicationLog.end, server.dirty]).toEqual([0, 0, 2])
})

test('the place in history holds at the very end, and nowhere else', () => {
  const place = { id: 'ab'.repeat(20), offset: 1234, db: 3, origin: '::1 6379' }
  const told = (of: StreamPlace | null): string => Buffer.from(placeLine(of)).latin1Slice()
  const line = told(place)
  const start = commands('SET a 1')
  for (let step = 1; step < 40; step++) expect(load(start + line, step).place).toEqual(place)
  expect(load(start + told({ ...place, origin: null })).place).toEqual({ ...place, origin: null })
  expect(load(start + line + commands('SET a 2')).place).toBe(null)
  expect(load(start + line + STAMP).place).toBe(null)
  expect(load(start + line + told(null)).place).toBe(null)
  expect(load(start + commands('MULTI', 'SET a 2') + line).place).toBe(null)
  expect(load(start + line.replace('1234', '12x')).place).toBe(null)
  const torn = load((start + line).slice(0, -1))
  expect([torn.place, torn.valid]).toEqual([null, start.length])
})

test('the offset is that of its last line plus the complete commands after it', () => {
  const set = commands('SET a 1')
  const start = `${set}#OFFSET:7\r\n${set}#OFFSET:1000\r\n${set}${STAMP}${set}`
  expect(load(set).offset).toBe(null)
  for (const end of ['', set.slice(0, -1), commands('MULTI', 'SET a 2')]) {
    expect(load(start + end, 7).offset).toBe(1000 + 2 * set.length)
  }
})

test('a piece that is no Buffer, and begins with a command, is read like any other', () => {
  const room = new ServerRoom()
  const loader = new AofLoader(room.engine)
  for (const text of [commands('SET a 1'), `${commands('XGROUP CREATE s g $ MKSTREAM')}#OFFSET:5\r\n`]) {
    loader.push(new Uint8Array(Buffer.from(text)), 0, text.length)
  }
  expect([loader.finish().offset, room.say('TYPE s')]).toEqual([5, '+stream'])
})

test('what is no command is refused at its byte', () => {
  const start = commands('SET a 1')
  expect(refusal(`${start}SET a 2\r\n`)).toBe('27 commands: neither a command nor an annotation')
  expect(refusal(`${start}*0\r\n${start}`)).toBe('27 commands: a command without a name')
  expect(refusal(`${start}*x\r\n`)).toBe('27 commands: invalid multibulk length')
  expect(refusal(`${start}*1\r\n:3\r\nfoo\r\n`)).toBe("27 commands: expected '$', got ':'")
  expect(refusal(`${start}*1\r\n$-3\r\nfoo\r\n`)).toBe('27 commands: invalid bulk length')
  expect(refusal(`${start}*1\r\n$2147483648\r\n`)).toBe('27 commands: invalid bulk length')
  // A string may be longer than clients may send, because BITFIELD can create such.
  expect(load(`${start}*1\r\n$536870913\r\nfoo`)).toMatchObject({ torn: true, valid: 27 })
  expect(refusal(start + commands('FOO bar'))).toBe("27 commands: unknown command 'FOO'")
  expect(refusal(start + commands('SET a'))).toBe("27 commands: 'set' with 1 arguments")
  expect(refusal(start + commands('SELECT 99'))).toBe('27 commands: ERR DB index is out of range')
  // As in Redis, these are reported and skipped.
  expect(refusal(start + commands('MULTI', 'MULTI', 'SET b 1', 'EXEC'))).toBe('taken')
  expect(refusal(start + commands('EXEC'))).toBe('taken')
  expect(refusal(`${start}*0\r\n`)).toBe('27 commands: a command without a name')
  expect(refusal(`${start}*1\r\n$3\r\nfoobar\r\n`)).toMatch(/^27 commands: an argument that does not end/)
})

test('line ends that were changed are named, wherever they begin and however long the file is', () => {
  const LF = 'commands: a line that ends in LF instead of CRLF'
  const set = commands('SET a 1')
  const changed = set.replaceAll('\r', '')
  for (const step of [1, 7, undefined]) {
    for (const times of [1, 50]) expect(refusal(changed.repeat(times), step)).toBe(`0 ${LF}`)
    expect(refusal(set + changed, step)).toBe(`27 ${LF}`)
    expect(refusal(`#TS:1\n${changed}${set}`, step)).toBe(`6 ${LF}`)
  }
  expect(refusal(`\xef\xbb\xbf${set}`)).toBe('0 commands: a byte order mark')
  expect(refusal(changed.repeat(5000))).toBe(`0 ${LF}`)
  for (const { index } of set.matchAll(/\r/g)) {
    const one = set.slice(0, index) + set.slice(index + 1)
    for (const after of ['', set]) expect(refusal(set + one + after)).toBe(`27 ${LF}`)
  }
})

test.each([
  '* a list',
  '*x',
  '*-1',
  '*03',
  '*3\r$',
  '*3\r\nSET',
  '*3\r\n$3x',
  '*3\r\n$3\r\nSETx',
  '*3\r\n$3\r\nSETxx$1\r\na',
  '*3\r\n$\0\0\0a',
  '*0\r\n*3\r\n',
  '# a note',
  '#TS:1\r*3\r$3\rSET',
])('%j at the end is the beginning of no command, and so no torn end', end => {
  for (const step of [1, undefined]) {
    for (const zeros of ['', '\0\0']) expect(refusal(commands('SET a 1') + end + zeros, step)).toMatch(/^27 /)
  }
})

test('a length that reaches over the commands after it is no torn end', () => {
  const set = commands('SET a 1')
  const closed = Buffer.from(placeLine(null)).latin1Slice()
  for (const damaged of [commands('SET key value'), commands('SET key '), commands(`SET key ${set}`)]) {
    for (const { index } of [...damaged.matchAll(/\$/g)].slice(0, 3)) {
      const longer = `${damaged.slice(0, index)}$999${damaged.slice(index + 1)}`
      for (const after of [set, STAMP + set + set, closed, set + set.slice(0, 9), `${set}\0\0`]) {
        expect(refusal(set + longer + after, 7)).toMatch(/^27 commands: a length that reaches past the end/)
      }
    }
  }
})

test('a torn value may hold line ends, zeros and commands', () => {
  const set = commands('SET a 1')
  for (const value of [set + STAMP + set, 'a\n*3\n$3\nSET\n', '\r\n*\r\n#EXTINF:1\r\n*1\r\n$9\r\n\0\0\r']) {
    const last = commands(`SET key ${value}`)
    for (let length = 1; length < last.length; length++) {
      expect(load(set + last.slice(0, length))).toMatchObject({ valid: 27, torn: true })
    }
  }
})

test('in a torn frame, a value may end in what looks like commands, but not in a checksum', () => {
  const set = commands('SET a 1')
  for (const padding of ['', 'x'.repeat(FRAME_MAX + 99)]) {
    const last = commands(`SET key reply:\r\n${set}${set}${padding}`)
    const head = `${set}#W:${last.length}\r\n`
    for (let length = 1; length < 90; length++)
      expect(load(head + last.slice(0, length))).toMatchObject({ valid: 27, torn: true })
    expect(refusal(`${head}${last.slice(0, 40)}\r\n#CRC:00000000\r\n`)).toMatch(/a length that reaches past/)
  }
})

test('a reader without a loader, as in `holdfast check`, judges a torn frame alike', () => {
  const set = commands('SET a 1')
  const last = commands(`SET key reply:\r\n${set}${set}${set}`)
  const read = (text: string): number => {
    const reader = new AofReader({ done: false, takeCommand() {}, takeAnnotation() {} })
    reader.push(withView(Buffer.from(text, 'latin1')), text.length)
    reader.finish()
    return reader.at
  }
  const head = `${set}#W:${last.length}\r\n`
  for (let length = 1; length < last.length; length++)
    expect(read(head + last.slice(0, length))).toBe(head.length)
  // Another program has gone on after the crash, so the frame explains nothing.
  const appended = `${commands('SELECT 0')}${set.replace('$1', '$999')}${set}`
  expect(() => read(head + appended)).toThrow('a length that reaches past')
})

test('an RDB image may stand before the commands, in whatever pieces; a damaged one is refused', () => {
  const chunks: Buffer[] = []
  const writer = openRdb(
    new ServerRoom().server,
    (chunk, n) => chunks.push(Buffer.from(chunk.subarray(0, n))),
    null,
    { aofBase: true },
  )
  writer.eof()
  const image = Buffer.concat(chunks).latin1Slice()
  const text = image + commands('SELECT 1', 'SET a 1')
  const whole = digest(load(text))
  expect(whole).not.toBe(digest(load('')))
  for (let step = 1; step < 40; step++) expect(digest(load(text, step))).toBe(whole)
  expect(load(text.slice(0, -1)).valid).toBe(image.length + commands('SELECT 1').length)
  for (const length of [3, 5, 9, image.length - 1]) {
    expect(refusal(text.slice(0, length))).toMatch(length < 5 ? /commands/ : /image/)
  }
})
