/* The first requests of many connections are spread over rounds of the event loop, and none is lost. */
import { once } from 'node:events'
import { type AddressInfo, connect, type Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { setImmediate as nextRound } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { Connection } from '../../../shared/io/net/connection.ts'
import { listen } from '../../../shared/io/net/listener.ts'

const CROWD = 320

/** Clients of a server that echoes, and what it has read. */
async function connected(count: number) {
  const reads: string[] = []
  const connections: Connection[] = []
  const listener = await listen({ host: '127.0.0.1', port: 0 }, count, socket => {
    const connection = new Connection(socket)
    connections.push(connection)
    connection.open({
      data(bytes, n) {
        const copy = Buffer.from(bytes.subarray(0, n))
        reads.push(String(copy))
        connection.write(copy, 0, n)
      },
      closed: () => {},
    })
  })
  const clients: Socket[] = []
  while (clients.length < count) {
    const client = connect((listener.address() as AddressInfo).port, '127.0.0.1').setNoDelay()
    clients.push(client)
    await Promise.all([once(client, 'connect'), once(listener, 'connection')])
  }
  onTestFinished(() => {
    for (const each of [...clients, ...connections]) each.destroy()
    listener.close()
  })
  const untilRead = async (least: number) => {
    while (reads.length < least) await nextRound()
  }
  return { clients, connections, reads, untilRead }
}

test('an older connection does not wait for a crowd of new ones', async () => {
  const { clients, reads, untilRead } = await connected(CROWD + 1)
  const older = clients.pop()!
  for (let n = 1; n <= 8; n++) {
    older.write('before')
    await untilRead(n)
  }
  reads.length = 0
  for (const client of clients) client.write('greeting')
  older.write('heartbeat')
  await untilRead(CROWD + 1)
  expect(reads.slice(0, CROWD / 2)).toContain('heartbeat')
})

test.for([0, 10, 5000])('%i further bytes and the end of the stream follow those that wait', async more => {
  const { clients, untilRead } = await connected(CROWD)
  for (const [at, client] of clients.entries()) client.write(`${at}`)
  await untilRead(1)
  const rest = 'x'.repeat(more)
  const echoes = await Promise.all(clients.map(client => text(client.end(rest))))
  expect(echoes).toEqual(clients.map((_, at) => `${at}${rest}`))
})

test('bytes that wait outlast a reset by the client, but not a close by the server', async () => {
  const { clients, connections, reads, untilRead } = await connected(CROWD)
  for (const [at, client] of clients.entries()) client.write(`${at}`)
  await untilRead(64)
  clients[300]!.resetAndDestroy()
  connections[301]!.destroy()
  await untilRead(CROWD - 1)
  expect([reads.includes('300'), reads.includes('301')]).toEqual([true, false])
})
