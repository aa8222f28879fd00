/* The client's order and limits; the test plays the peer. */
import { expect, test } from 'vitest'
import { NullTransport } from '../../../shared/client/null-transport.ts'
import type { DialEvents } from '../../../shared/ports/dial.ts'
import { RespClient } from '../../../shared/resp/client.ts'

function connect() {
  const told: unknown[] = []
  const note = (what: unknown): void => void told.push(what)
  let peer!: DialEvents
  const dial = {
    connect(_host: string, _port: number, events: DialEvents) {
      peer = events
      return { destroy: () => note('destroyed') }
    },
  }
  const transport = new NullTransport()
  transport.send = bytes =>
    told.push(
      `> ${Buffer.from(bytes)
        .latin1Slice()
        .match(/[A-Z]+/g)}`,
    ) > 0
  const limits = { replyBytes: 16, requests: 2 }
  const client = new RespClient(dial, 'peer', 1, limits, { closed: reason => note(`closed: ${reason}`) })
  return {
    client,
    peer,
    told,
    ask: (name: string) => client.ask([name], note),
    open: () => peer.opened(transport, 'peer:1', 'here:2'),
    say(text: string) {
      const chunk = Buffer.from(`${text}beyond`)
      peer.data(chunk, text.length)
      chunk.fill(0)
    },
  }
}

test('requests wait for the connection, and get their replies in order', () => {
  const { ask, open, say, told, client } = connect()
  ask('A')
  ask('B')
  open()
  say('-ERR no\r\n$2\r\no')
  expect(client.pending).toBe(1)
  say('k\r\n')
  expect(told).toEqual(['> A,B', { error: 'ERR no' }, 'ok'])
})

test('a request that the peer never answered stays pending, and nothing is sent afterwards', () => {
  const { ask, open, peer, told, client } = connect()
  open()
  ask('A')
  peer.closed(null)
  ask('B')
  expect([told, client.pending, client.isOpen]).toEqual([['> A', 'closed: null'], 2, false])
})

test('nothing follows destroy, not even the rest of the chunk', () => {
  const { ask, open, peer, say, told, client } = connect()
  client.ask(['A'], () => client.destroy())
  ask('B')
  open()
  say('+a\r\n+b\r\n?\r\n')
  peer.closed(null)
  expect(told).toEqual(['> A,B', 'destroyed'])
})

test('one request too many ends the connection', () => {
  const { ask, told } = connect()
  for (const name of 'ABC') ask(name)
  expect(told).toEqual(['destroyed', 'closed: More than 2 requests have no reply'])
})

test.each([
  [`+${'x'.repeat(14)}\r\n`, 'reply too large'],
  [`+${'x'.repeat(16)}`, 'reply too large'],
  ['$17\r\n', 'bulk string too large'],
  ['HTTP/1.1 400\r\n', 'unexpected byte 0x48'],
])('so does the reply %j', (reply, reason) => {
  const { ask, open, say, told } = connect()
  open()
  ask('A')
  say(reply)
  expect(told).toEqual(['> A', 'destroyed', `closed: Protocol error: ${reason}`])
})
