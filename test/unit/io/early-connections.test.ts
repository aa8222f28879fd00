/* Connections that arrive while the server starts wait for it, without receiving anything. */
import { once } from 'node:events'
import { type AddressInfo, connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { setImmediate as nextRound } from 'node:timers/promises'
import { afterAll, expect, test } from 'vitest'
import { offlineParts } from '../../../server/io/offline-parts.ts'
import { defaultConfig } from '../../../server/node/config.ts'
import { createNode } from '../../../server/node/create-node.ts'
import { offlinePorts } from '../../../server/node/offline-node.ts'
import { Connection } from '../../../shared/io/net/connection.ts'
import { listen } from '../../../shared/io/net/listener.ts'
import { SystemTimers } from '../../../shared/io/timers.ts'

function unstarted() {
  return createNode(defaultConfig(), { ...offlinePorts(offlineParts()), timers })
}

const timers = new SystemTimers()
afterAll(() => timers.close())

test('they are served when it is ready, but for those that have gone', async () => {
  const { server, sessions } = unstarted()
  const known = server.clients.byId.size
  let came = 0
  const internalClient = await listen({ host: '127.0.0.1', port: 0 }, 10, socket => {
    came++
    sessions.accept(new Connection(socket), null)
  })
  const { port } = internalClient.address() as AddressInfo
  const [patient, other] = [connect(port, '127.0.0.1'), connect(port, '127.0.0.1')]
  patient.write('PING\r\n')
  while (came < 2) await nextRound()
  other.resetAndDestroy()
  expect(server.clients.byId.size).toBe(known)
  sessions.welcome()
  const [reply] = await once(patient, 'data')
  expect(String(reply)).toBe('+PONG\r\n')
  patient.destroy()
  internalClient.close()
})

test('they count against maxclients, and keep their places', async () => {
  const { server, sessions } = unstarted()
  server.store.set([['maxclients', String(server.clients.byId.size + 1)]])
  const internalClient = await listen({ host: '127.0.0.1', port: 0 }, 10, socket =>
    sessions.accept(new Connection(socket), null),
  )
  const { port } = internalClient.address() as AddressInfo
  const first = connect(port, '127.0.0.1')
  first.write('PING\r\n')
  await once(internalClient, 'connection')
  expect(await text(connect(port, '127.0.0.1'))).toBe('-ERR max number of clients reached\r\n')
  sessions.welcome()
  expect(String(await once(first, 'data'))).toBe('+PONG\r\n')
  first.destroy()
  internalClient.close()
})
