/* What the reader passes over: the values, metadata and auxiliary data of modules. */
import { describe, expect, test } from 'vitest'
import { dumpPayload } from '../../../server/rdb/dump-payload.ts'
import { madeUpEntry } from '../../support/made-up-module.ts'
import { ServerRoom } from '../commands/server-room.ts'
import { read } from './recorder.ts'

const file = (body: string, header = 'REDIS0014') =>
  Buffer.from(`${header}${body}\xff${'\0'.repeat(8)}`, 'latin1')

/** One class, named KMT1, with a number and a string. */
const meta = (optional: boolean) => `\xf3\x01${optional ? '\x01' : '\x00'}\xf5\xc4\x28\x02\x05\x05\x02xy\x00`
const EXPIRES = '\xfc\x01\0\0\0\0\0\0\0'
const KEY = '\x00\x01k\x01v'

function skipping(bytes: Buffer, size: number) {
  const told: string[] = []
  const { events } = read(bytes, [size], {
    onUnsupported: ({ key, type }) => told.push(`${key}: ${type}`),
    onIgnored: what => told.push(what),
  })
  return { told, keys: events.filter(event => event.startsWith('k=')) }
}

describe.each([1, 3, 1000])('in pieces of %i bytes', size => {
  const plain = skipping(file(KEY), size).keys

  test('each unsupported key is reported once, and its expiry does not pass to the next', () => {
    const body = madeUpEntry('a') + meta(false) + madeUpEntry('b') + EXPIRES + madeUpEntry('c\n') + KEY
    expect(plain).toHaveLength(1)
    expect(skipping(file(body), size)).toEqual({
      told: ['a: made-type', 'b: made-type', 'c\\x0a: made-type'],
      keys: plain,
    })
  })

  test('a key is loaded without its metadata, and keeps its expiry', () => {
    const keys = skipping(file(EXPIRES + KEY), size).keys
    expect(skipping(file(EXPIRES + meta(false) + KEY), size)).toEqual({ told: ['k: metadata KMT1'], keys })
    expect(read(file(EXPIRES + meta(true) + KEY), [size]).events).toContain(keys[0])
  })

  test("Valkey's opcode 243 is an import of slots", () => {
    const found = skipping(file(`\xf3\x03job\x02\x00\x05\x07\x7f\xff${KEY}`, 'VALKEY080'), size)
    expect(found).toEqual({ told: [expect.stringContaining('import of cluster slots')], keys: plain })
  })
})

test.each([
  ["the key 'v' has the unsupported type made-type at byte offset 9", madeUpEntry('v')],
  ["the key 'k' has the unsupported module metadata KMT1", meta(false) + KEY],
])('unless keys may be skipped: %s', (message, body) => {
  expect(() => read(file(body))).toThrow(message)
})

test.each([
  ['8 classes of metadata for one key', '\xf3\x08'],
  ['in a pre-release form', '\x06\x01a\x01'],
])('what cannot be skipped is an error: %s', (message, body) => {
  expect(() => skipping(file(body), 5)).toThrow(message)
})

test('RESTORE drops optional metadata, and refuses any other', () => {
  const room = new ServerRoom()
  const restore = (optional: boolean) => {
    const value = Buffer.from(`${meta(optional)}\x00\x01v`, 'latin1')
    const payload = dumpPayload(writer => writer.raw(value, 0, value.length), false, 14)
    return room.raw(['RESTORE', 'k', '0', Buffer.from(payload).toString('latin1')])
  }
  expect(restore(false)).toBe('-ERR Bad data format: the module metadata KMT1 is not supported\r\n')
  expect(restore(true)).toBe('+OK\r\n')
  expect(room.raw(['GET', 'k'])).toBe('$1\r\nv\r\n')
})
