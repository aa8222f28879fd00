import { createHmac } from 'node:crypto'
import { expect, test } from 'vitest'
import { BusConnection } from '../../../server/cluster/bus/connection.ts'
import { hmac } from '../../../server/cluster/bus/secret.ts'
import { NullTransport } from '../../../shared/client/null-transport.ts'

test.each([16, 64, 65, 200])('the proof for a secret of %i bytes is HMAC-SHA-1', length => {
  const [key, message] = [Buffer.alloc(length, 'key'), Buffer.from('challenge')]
  expect(hmac(key, message)).toEqual(createHmac('sha1', key).update(message).digest())
})

test('a heartbeat passes the messages that wait for a slow peer, and they keep their order', () => {
  const sent: Buffer[] = []
  const later: (() => void)[] = []
  let pending = 0
  const transport = Object.assign(new NullTransport(), {
    send(bytes: Buffer): boolean {
      sent.push(bytes)
      pending += bytes.length
      return false
    },
    pending: () => pending,
    drained: (callback: () => void) => later.push(callback),
  })
  const events = { ready() {}, packet() {}, login() {}, refused() {}, publicationMax: () => 0 }
  const connection = new BusConnection(transport, events, { soon: run => later.push(run) })
  for (let i = 1; i <= 10; i++) connection.enqueue(Buffer.alloc(100_000, i))
  later.shift()!()
  connection.send(Buffer.alloc(100_000, 0))
  expect(connection.unsent).toBe(1_100_000)
  for (; later.length > 0; later.shift()!()) pending = 0
  const order = Buffer.concat(sent).filter((_, at) => at % 100_000 === 0)
  expect([...order]).toEqual([1, 2, 3, 0, 4, 5, 6, 7, 8, 9, 10])
})
