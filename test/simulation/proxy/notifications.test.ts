/* Subscribers to keyspace notifications behind a proxy. */
import { expect, test } from 'vitest'
import { VirtualClient } from '../world/client.ts'
import { start } from './start.ts'

type Scene = ReturnType<typeof start>

const EXPIRED = 'SUBSCRIBE __keyevent@0__:expired'
const KEYS = Array.from({ length: 100 }, (_, n) => `k${n}`)

/** The last word of each message. */
function heard({ replies }: VirtualClient): string[] {
  return replies.map(reply => reply.split('\r\n').at(-1))
}

function expireInTurn({ ask }: Scene): void {
  ask("EVAL for\tn=0,99\tdo\tredis.call('SET','k'..n,1,'PX',20*n+20)end 0")
}

function handOver({ deployment }: Scene): void {
  deployment.command(deployment.sentinels[0], 'SENTINEL FAILOVER m')
}

test.each([
  ['a crash', 'receipt', (it: Scene) => it.servers[0].losePower()],
  ['a planned failover', 'receipt', handOver],
  ['a planned failover without quorum writes', 'no', handOver],
] as const)('each expiry is heard once through %s', (_, mode, strike) => {
  const it = start(mode, ['notify-keyspace-events E$x'])
  const subscriber = it.connect(EXPIRED)
  const direct = new VirtualClient(it.world, it.servers[1].host)
  direct.ask('SUBSCRIBE __keyevent@0__:set')
  expireInTurn(it)
  it.world.run(300)
  if (mode !== 'no') it.world.network.cut(it.servers[0].host, it.proxy.host)
  it.world.run(150)
  // The next primary is at work before the subscriber is back.
  for (const { host } of it.servers.slice(1)) it.world.network.cut(it.proxy.host, host)
  strike(it)
  it.world.run(1200)
  it.world.network.heal()
  it.world.run(2000)
  expect(it.deployment.primaries[0]).not.toBe(it.servers[0])
  expect([subscriber.isClosed, heard(subscriber).sort()], 'the subscriber').toEqual([false, KEYS.toSorted()])
  expect(heard(direct).length, 'a subscriber at a replica').toBe(KEYS.length)
})

test.each([
  ['an expiry', 'PEXPIRE k 5', 'holdfast-message', 'expired'],
  ['a write of a direct client', 'DEL k', 'DEL', 'del'],
])('%s is one transaction with its notification', (_, line, firstLost, event) => {
  const it = start('receipt', [`notify-keyspace-events E${event === 'del' ? 'g' : 'x'}`])
  const { servers, world } = it
  const subscriber = it.connect('SET k 1', `SUBSCRIBE __keyevent@0__:${event}`)
  const writer = new VirtualClient(world, servers[0].host)
  const torn = new Set()
  for (const socket of world.network.sockets) {
    if (socket.life.host !== servers[0].host || !servers.some(({ host }) => host === socket.remoteHost))
      continue
    const write = socket.write.bind(socket)
    socket.write = (buf, from, to, taken) => {
      if (torn.has(socket)) return true
      const at = Buffer.from(buf.subarray(from, to)).indexOf(firstLost)
      if (at >= 0) torn.add(socket)
      return write(buf, from, at < 0 ? to : from + at, taken)
    }
  }
  writer.send(line)
  world.runUntil(() => torn.size === 2)
  world.run(10)
  it.failOver()
  it.ask('DEL k')
  world.run(50)
  expect(heard(subscriber), 'the notifications').toEqual(['k'])
})

test('notifications are logged only while somebody at a proxy listens', () => {
  const it = start('receipt', ['notify-keyspace-events KEA'])
  const { messageLog } = it.servers[0].node.server
  const kept = (): number => {
    const { last } = messageLog
    it.ask('SET k 1')
    return messageLog.last - last
  }
  const other = it.connect('SUBSCRIBE news')
  expect(kept()).toBe(0)
  const listener = it.connect('PSUBSCRIBE __keyspace@*')
  expect(kept()).toBe(2)
  listener.close()
  it.world.run(61_000)
  expect(kept()).toBe(0)
  it.failOver()
  expect(other.isClosed).toBe(false)
})

test('a subscriber is closed if the next primary has notifications that it has not kept', () => {
  const it = start()
  const [listener, other] = [it.connect(EXPIRED), it.connect('SUBSCRIBE news')]
  for (const server of it.servers.slice(1)) it.ask('CONFIG SET notify-keyspace-events Ex', server)
  it.failOver()
  expect([listener.isClosed, other.isClosed], 'the connections').toEqual([true, false])
})
