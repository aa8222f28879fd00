/* For each rule in test/rules/areas/proxy.ts, the events in which a client would be deceived without it. */
import { expect, test } from 'vitest'
import { addItem, ID_BYTES } from '../../../server/log/session-table.ts'
import { ByteQueue } from '../../../shared/bytes/byte-queue.ts'
import { VirtualClient } from '../world/client.ts'
import type { Host } from '../world/host.ts'
import { start } from './start.ts'

type Scene = ReturnType<typeof start>

/** The ends at `near` of its connections with `far`. */
function socketsOf({ world }: Scene, near: Host, far: Host) {
  return [...world.network.sockets].filter(
    ({ life, remoteHost }) => life.host === near.host && remoteHost === far.host,
  )
}

function cutOff({ world }: Scene, one: Host, others: readonly Host[]): void {
  for (const { host } of others) {
    world.network.cut(one.host, host)
    world.network.cut(host, one.host)
  }
}

function expectOnce(it: Scene): void {
  expect(Number(it.ask('INCRBY n 0')?.slice(1)), 'the runs of INCR').toBe(1)
}

test.each([
  ['a trailer is one transaction with its writes', 'holdfast-proxy'],
  ['a trailer counts only with the end of its transaction', 'EXEC'],
])('%s', (_, firstLost) => {
  const it = start()
  const [primary, ...replicas] = it.servers
  const client = it.connect('SET other 1')
  const torn = new Set()
  for (const socket of replicas.flatMap(replica => socketsOf(it, primary, replica))) {
    const write = socket.write.bind(socket)
    socket.write = (buf, from, to, taken) => {
      if (torn.has(socket)) return true
      const at = Buffer.from(buf.subarray(from, to)).indexOf(firstLost)
      if (at >= 0) torn.add(socket)
      return write(buf, from, at < 0 ? to : from + at, taken)
    }
  }
  it.unheard(client, 'INCR n')
  expect(torn.size).toBe(2)
  it.failOver()
  expectOnce(it)
  expect(client.replies).toEqual([':1'])
})

test.each([
  ['a trailer has the earlier replies that the proxy may lack', 10],
  ['a write waits until the proxy has the large replies before it', 500_000],
])('%s', (_, size) => {
  const it = start()
  const client = it.connect(`SETRANGE k ${size - 1} x`)
  it.unheard(client, 'GET k', 'DEL k')
  it.failOver()
  expect(
    client.replies.map(reply => reply.split('\r')[0]),
    'the replies',
  ).toEqual([`$${size}`, ':1'])
})

test("an attachment ends the session's older connection", () => {
  const it = start()
  const client = it.connect()
  const [old] = socketsOf(it, it.servers[0], it.proxy)
  // The request is held up on its way, and the proxy gives that connection up.
  old.pause(true)
  client.send('INCR n')
  it.world.run(10)
  old.peer.destroy()
  it.world.runUntil(() => client.replies.length > 0)
  old.pause(false)
  it.world.run(50)
  expectOnce(it)
})

test('a connection ends with its epoch', () => {
  const it = start()
  const { deployment, world } = it
  const [first, ...others] = it.servers
  const client = it.connect()
  const [old] = socketsOf(it, first, it.proxy)
  old.pause(true)
  client.send('INCR n')
  world.run(10)
  // Its cancellation is lost.
  old.peer.write = () => true
  cutOff(it, first, [...others, ...deployment.sentinels])
  world.runUntil(() => client.replies.length > 0)
  // No sentinel closes the connection, and no new attachment does.
  for (const sentinel of deployment.sentinels) sentinel.losePower()
  it.proxy.pause(60_000)
  others.find(({ node }) => node.quorum.state === 'leader').losePower()
  world.run(1000)
  world.network.heal()
  world.runUntil(() => first.node.quorum.state === 'leader')
  old.pause(false)
  world.run(500)
  expectOnce(it)
})

test('the answer waits until the end of the log is committed', () => {
  const it = start()
  const [primary, ...replicas] = it.servers
  const client = it.connect()
  it.world.run(1100)
  cutOff(it, primary, replicas)
  client.send('INCR n')
  it.world.run(10)
  for (const socket of socketsOf(it, it.proxy, primary)) socket.reset()
  it.world.run(150)
  it.failOver()
  expect(client.replies).toEqual([':1'])
  expectOnce(it)
})

test('a forgotten entry means unknown', () => {
  const it = start()
  const client = it.connect()
  it.unheard(client, 'INCR n')
  // The records of more sessions than a table keeps.
  const records = new ByteQueue()
  const { end } = it.servers[0].node.server.replicationLog
  for (let n = 0; n < 70_000; n++) addItem(records, String(n).padEnd(ID_BYTES), end, 0, 1, 0)
  for (const { node } of it.servers) node.server.sessionTable.apply(records.buf, 0, records.end)
  it.failOver()
  expectOnce(it)
  expect([client.replies, it.reasons()]).toEqual([[], ['unknown-outcome']])
})

test('a resume token holds only in its sync set', () => {
  const it = start()
  const [primary, survivor, third] = it.servers
  // A connection that has had replies is closed for the accepted loss anyway.
  const client = new VirtualClient(it.world, it.proxy.host)
  it.world.run(30)
  cutOff(it, primary, [survivor])
  it.unheard(client, 'INCR n')
  expectOnce(it)
  for (const server of [primary, third]) server.losePower()
  it.world.run(1000)
  expect(it.ask('QUORUM ACCEPT-LOSS', survivor)).toBe('+OK')
  it.world.runUntil(() => client.isClosed || client.replies.length > 0)
  expect(client.replies, 'the replies').toEqual([])
  expect(it.reasons()).toEqual(['unknown-outcome'])
})

test('a missing reply means unknown', () => {
  const it = start()
  const client = it.connect()
  it.unheard(client, 'INCR n')
  // A snapshot has the entry without its replies.
  for (const replica of it.servers.slice(1)) {
    it.ask('BGREWRITEAOF', replica)
    it.world.run(300)
    replica.kill()
    replica.boot()
    it.world.run(1500)
  }
  it.failOver()
  expectOnce(it)
  expect([client.replies, it.reasons()]).toEqual([[], ['unknown-outcome']])
})

test("a deployment's first session outlasts a primary that dies before it has replicated anything", () => {
  const it = start()
  const [primary, ...replicas] = it.servers
  cutOff(it, primary, replicas)
  const client = new VirtualClient(it.world, it.proxy.host)
  client.send('INCR n')
  it.world.run(30)
  it.failOver()
  expect([client.replies, it.reasons()]).toEqual([[':1'], []])
})
