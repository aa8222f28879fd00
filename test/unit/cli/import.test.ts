/* The parts of `holdfast import` that need no server. */
import { expect, test } from 'vitest'
import { Changes } from '../../../cli/import/changes.ts'
import { ValueDigest } from '../../../cli/import/digests.ts'
import { TOO_LARGE, ValueParser } from '../../../cli/tools/connect/values.ts'

test('replies are the same wherever their bytes are cut, and one that is too large spares the next', () => {
  const text =
    '*3\r\n$3\r\n\r\n\xff\r\n*0\r\n*2\r\n$-1\r\n$0\r\n\r\n:9223372036854775807\r\n-ERR no\r\n' +
    '*2\r\n$9\r\n123456789\r\n+OK\r\n$1\r\na\r\n'
  for (let size = 1; size <= text.length; size++) {
    const parser = new ValueParser(5, 10)
    for (let at = 0, unread = ''; at < text.length; at += size) {
      unread += text.slice(at, at + size)
      unread = unread.slice(parser.feed(unread))
    }
    expect(parser.values).toEqual([
      ['\r\n\xff', [], [null, '']],
      '9223372036854775807',
      { error: 'ERR no' },
      TOO_LARGE,
      'a',
    ])
  }
  expect(new ValueParser(1, 10).feed('HTTP/1.1 400\r\n')).toBe(-1)
})

test('the digest of a hash ignores order, pieces and expired fields, and nothing else', () => {
  const digest = (now: number, ...pieces: [string[], string[]?][]) => {
    const value = new ValueDigest('key', 0)
    for (const [items, expiries] of pieces) value.members('HSET', items, 2, expiries)
    value.end('-1')
    return value.textAt(now)
  }
  expect(digest(0, [['a', '1', 'b', '2']])).toBe(digest(0, [['b', '2'], ['-1']], [['a', '1']]))
  expect(digest(0, [['a', '1', 'b', '2']])).not.toBe(digest(0, [['a', '2', 'b', '1']]))
  expect(digest(0, [['ab', 'c']])).not.toBe(digest(0, [['a', 'bc']]))
  expect(digest(0, [['a', '1'], ['5000']])).not.toBe(digest(0, [['a', '1'], ['5001']]))
  expect(digest(5000, [['a', '1'], ['5000']], [['b', '2']])).toBe(digest(5000, [['b', '2']]))
  expect(digest(5000, [['a', '1'], ['5000']])).toBe('')
})

test('databases take turns, and changes that do not fit call for a comparison', () => {
  const changes = new Changes()
  for (const key of 'aab') changes.add(0, key)
  changes.add(3, 'a')
  expect([1, 2, 3, 4].map(() => String(changes.take(1)))).toEqual(['0,a', '3,a', '0,b', 'null'])
  expect(changes.needsSweep).toBe(false)
  for (let n = 0; n < 5000; n++) changes.add(0, String(n).padEnd(10_000))
  expect(changes.size).toBeLessThan(5000)
  expect(changes.needsSweep).toBe(true)
})
