/* Messages of TLS handshakes that arrive together are answered a few in each round of the event loop. */
import { once } from 'node:events'
import { type AddressInfo, connect, type Socket } from 'node:net'
import { duplexPair } from 'node:stream'
import { text } from 'node:stream/consumers'
import { setImmediate as nextRound } from 'node:timers/promises'
import { connect as connectTls, createSecureContext } from 'node:tls'
import { expect, test } from 'vitest'
import { listen } from '../../../shared/io/net/listener.ts'
import { shakeHands } from '../../../shared/io/tls/handshake.ts'
import { Certificates } from '../../support/certificates.ts'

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

test('handshakes whose last messages arrive together end in several rounds', async () => {
  const count = 60
  const certificates = new Certificates()
  const context = createSecureContext(certificates.shown('server'))
  certificates.remove()
  let secured = 0
  const outcomes = {
    secured(socket: Socket) {
      secured++
      socket.pipe(socket)
    },
    failed: ({ text }: { text: string }) => expect.unreachable(text),
  }
  const listener = await listen({ host: '127.0.0.1', port: 0 }, count, raw =>
    shakeHands(raw, context, { authentication: 'no', seconds: 600 }, outcomes),
  )
  const wires = Array.from({ length: count }, () =>
    connect((listener.address() as AddressInfo).port, '127.0.0.1'),
  )
  const clients = wires.map(wire => {
    const [socket, other] = duplexPair()
    // What follows the server's answer is held back.
    wire
      .once('data', () => wire.cork())
      .pipe(other)
      .pipe(wire)
    return connectTls({ socket, secureContext: context, rejectUnauthorized: false })
  })
  while (wires.some(wire => wire.writableCorked === 0 || wire.writableLength === 0)) await nextRound()
  await nextRound()
  for (const wire of wires) wire.uncork()
  for (let before = 0; secured < count; before = secured) {
    await nextRound()
    expect(secured - before).toBeLessThanOrEqual(9)
  }
  for (const client of clients) expect(await text(client.end('echo'))).toBe('echo')
  listener.close()
})

test('the hello of a client that has given up is not answered, and is no warning', async () => {
  const accepted = Promise.withResolvers<Socket>()
  const listener = await listen({ host: '127.0.0.1', port: 0 }, 1, accepted.resolve)
  const [socket, other] = duplexPair()
  const client = connectTls({ socket })
  const [hello] = await once(other, 'data')
  const wire = connect((listener.address() as AddressInfo).port, '127.0.0.1').end(hello)
  await once(wire, 'finish')
  const certificates = new Certificates()
  const context = createSecureContext(certificates.shown('server'))
  certificates.remove()
  const { promise, resolve } = Promise.withResolvers()
  const outcomes = { secured: resolve, failed: resolve }
  shakeHands(await accepted.promise, context, { authentication: 'no', seconds: 600 }, outcomes)
  expect([await promise, await text(wire)]).toEqual([expect.objectContaining({ level: 'verbose' }), ''])
  client.destroy()
  listener.close()
})
