/*
 * maxmemory-clients: connections are closed when together they use more, but only those that may be closed.
 */
import { expect, test } from 'vitest'
import { type Client, clientState } from '../../../shared/client/client.ts'
import { clientMemory } from '../../../shared/client/describe.ts'
import { ServerRoom } from '../commands/server-room.ts'

function begin(room: ServerRoom, client: Client, bytes: number): void {
  const request = Buffer.from(`*2\r\n$3\r\nGET\r\n$${2 * bytes}\r\n${'x'.repeat(bytes)}`)
  room.engine.receive(client, request, request.length)
}

function closed(clients: Client[]): boolean[] {
  return clients.map(client => client.has(clientState.closed))
}

test('the largest go first, and nobody who asked to be spared', () => {
  const room = new ServerRoom()
  const clients = Array.from({ length: 4 }, () => room.connect())
  const [spared, small, large, last] = clients as [Client, Client, Client, Client]
  room.say('CLIENT NO-EVICT ON', spared)
  begin(room, spared, 200_000)
  begin(room, small, 40_000)
  begin(room, large, 60_000)
  const limit = clientMemory(small) + clientMemory(large) + 40_000
  room.server.store.set([['maxmemory-clients', String(limit)]])
  room.engine.clientEviction.check()
  expect(closed(clients)).toEqual([false, false, false, false])
  begin(room, last, 50_000)
  expect(closed(clients)).toEqual([false, false, true, false])
  expect(room.server.stats.evictedClients).toBe(1)
})

test.each(['10', '1%'])('a limit of %s leaves 128 KiB, as the peers do', limit => {
  const room = new ServerRoom({ maxmemory: '10kb', 'maxmemory-clients': limit })
  const [small, large] = [room.connect(), room.connect()]
  begin(room, small, 90_000)
  begin(room, large, 135_000)
  expect(closed([small, large])).toEqual([false, true])
})

test('what a transaction has queued counts, too', () => {
  const room = new ServerRoom({ 'maxmemory-clients': '150000' })
  const client = room.connect()
  room.say('MULTI', client)
  for (let i = 0; i < 6; i++) room.say(`SET ${i} ${'x'.repeat(30_000)}`, client)
  expect(closed([client])).toEqual([true])
})

test('a share of maxmemory, which may change while nobody sends anything', () => {
  const room = new ServerRoom({ maxmemory: '100mb', 'maxmemory-clients': '1%' })
  const client = room.connect()
  begin(room, client, 500_000)
  expect(closed([client])).toEqual([false])
  room.server.store.set([['maxmemory', '20mb']])
  expect(room.server.settings.maxmemoryClientsBytes).toBe(209_715)
  room.engine.clientEviction.check()
  expect(closed([client])).toEqual([true])
})

test('a lower limit applies with the next request of anybody', () => {
  const room = new ServerRoom({ 'maxmemory-clients': '1mb' })
  const [client, spared] = [room.connect(), room.connect()]
  begin(room, client, 500_000)
  room.server.store.set([['maxmemory-clients', '100kb']])
  room.say('CLIENT NO-EVICT ON', spared)
  expect(closed([client, spared])).toEqual([true, false])
})

test('an incomplete request counts by what has arrived, not by its buffer', () => {
  const room = new ServerRoom({ 'maxmemory-clients': '300000' })
  const client = room.connect()
  begin(room, client, 200_000)
  room.engine.receive(client, Buffer.alloc(80_000), 80_000)
  expect(closed([client])).toEqual([false])
})

test('a request whose last bytes exceed the limit does not run', () => {
  const room = new ServerRoom({ 'maxmemory-clients': '300000' })
  const client = room.connect()
  begin(room, client, 200_000)
  room.engine.receive(client, Buffer.from(`${'x'.repeat(200_000)}\r\n`), 200_002)
  expect([closed([client]), client.commandsRun]).toEqual([[true], 0])
})

test.each(['WATCH', 'SUBSCRIBE', 'PSUBSCRIBE', 'CLIENT TRACKING ON BCAST PREFIX'])(
  'what a client listens to counts: %s',
  command => {
    const room = new ServerRoom({ 'maxmemory-clients': '140000' })
    const client = room.connect()
    for (let i = 1000; i < 2400; i++) room.say(`${command} ${i}`, client)
    expect(closed([client])).toEqual([true])
  },
)
