/* The parts of `holdfast import` that need no server. */
import { expect, test } from 'vitest'
import { TOO_LARGE, ValueParser } from '../../../cli/core/connect/values.ts'
import { Backlog } from '../../../cli/jobs/import/backlog.ts'
import { Changes } from '../../../cli/jobs/import/changes.ts'
import { ValueDigest } from '../../../cli/jobs/import/digests.ts'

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

test('a busy key is read as often as writes pay for, and no size shuts out another', () => {
  const backlog = new Backlog()
  const sizes = { session: 2000, queue: 300_000, huge: 1e9 }
  const reads = { session: 0, queue: 0, huge: 0 }
  for (let ms = 0; ms < 600_000; ms += 100) {
    for (const [key, bytes] of Object.entries(sizes)) backlog.add(0, key, bytes, ms)
    backlog.earn(100)
    for (const { key } of backlog.take(ms, ms)) reads[key]++
  }
  expect(reads.session * sizes.session + reads.queue * sizes.queue).toBeLessThan(11 * 600_000)
  expect([reads.session > 100, reads.queue > 1, reads.huge]).toEqual([true, true, 0])
})

test('all keys are read when the writers have stopped, but not in each pause of a slow one', () => {
  const backlog = new Backlog()
  const readAt: number[] = []
  for (let second = 0; second < 1000; second++) {
    const lastWrite = Math.min(800, second - (second % 8))
    if (second === lastWrite) backlog.add(0, 'huge', 1e9, 1000 * second)
    if (backlog.take(1000 * second, 1000 * lastWrite).length > 0) readAt.push(second)
  }
  expect(readAt).toEqual([5, 810])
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
