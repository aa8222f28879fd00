// The load of the benchmark must count replies exactly, wherever a read ends.
import { expect, test } from 'vitest'
import { ReplyCounter } from '../../benchmark/reply-counter.ts'

test('replies and misses, in pieces of every size', () => {
  const replies = [
    '+OK',
    ':-12',
    '$4\r\n-\r\n*',
    '$0\r\n',
    '$-1',
    '*0',
    '*-1',
    '*2\r\n*2\r\n:1\r\n$-1\r\n+a-b',
  ]
  const bytes = Buffer.from(replies.map(reply => `${reply}\r\n`).join(''))
  for (let size = 1; size <= bytes.length; size++) {
    const counter = new ReplyCounter()
    for (let at = 0; at < bytes.length; at += size) {
      expect(counter.replies).toBeLessThan(replies.length)
      counter.feed(bytes.subarray(at), Math.min(size, bytes.length - at))
    }
    expect([counter.replies, counter.takeMisses(), counter.takeMisses()]).toEqual([replies.length, 4, 0])
    expect(counter.error).toBeUndefined()
  }
})

test('an error inside a reply', () => {
  const counter = new ReplyCounter()
  const bytes = Buffer.from('*2\r\n+OK\r\n-OOM no room\r\n')
  counter.feed(bytes, bytes.length)
  expect(counter.error).toBe('OOM no room')
})
