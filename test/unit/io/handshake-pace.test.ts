/* TLS hellos that arrive together are answered a few in each round of the event loop. */
import { once } from 'node:events'
import { type AddressInfo, connect, type Socket } from 'node:net'
import { setImmediate as nextRound } from 'node:timers/promises'
import { createSecureContext } from 'node:tls'
import { expect, test } from 'vitest'
import { listen } from '../../../shared/io/net/listener.ts'
import { shakeHands } from '../../../shared/io/tls/handshake.ts'

const CLIENTS = 20

test('four in a round', async () => {
  const accepted: Socket[] = []
  const listener = await listen({ host: '127.0.0.1', port: 0 }, CLIENTS, socket => accepted.push(socket))
  const { port } = listener.address() as AddressInfo
  const clients = Array.from({ length: CLIENTS }, () => connect(port, '127.0.0.1').on('error', () => {}))
  await Promise.all(clients.map(client => new Promise(resolve => client.write('no hello\r\n', resolve))))
  while (accepted.length < CLIENTS) await once(listener, 'connection')
  // The answer to such a hello is a failure.
  let answered = 0
  const outcomes = { secured: () => {}, failed: () => answered++ }
  const context = createSecureContext()
  for (const raw of accepted) shakeHands(raw, context, { authentication: 'no', seconds: 60 }, outcomes)
  const perRound: number[] = []
  for (let before = 0; answered < CLIENTS; before = answered) {
    await nextRound()
    perRound.push(answered - before)
  }
  expect(Math.max(...perRound)).toBe(4)
  for (const client of clients) client.destroy()
  listener.close()
})
