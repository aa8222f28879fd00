/* CLIENT TRACKING with REDIRECT, whose receiver is at another proxy. */
import { expect, test } from 'vitest'
import { request, VirtualClient } from '../world/client.ts'
import { ProxyMachine } from '../world/proxy-machine.ts'
import { A, B, C, start, stringsOf } from './start.ts'

const UNKNOWN = '-ERR The client ID you want redirect to does not exist'

function startPair() {
  const it = start()
  const other = new ProxyMachine(it.world, '10.0.3.2', [], `shards ${it.scene.servers[0].host}`)
  other.boot()
  it.world.runUntil(() => other.node.backend.connected === it.scene.servers.length)
  const receiver = new VirtualClient(it.world, other.host)
  const id = receiver.ask('CLIENT ID')!.slice(1)
  const reader = it.connect()
  return {
    ...it,
    other,
    receiver,
    reader,
    id,
    /** A primary that the receiver has not used. */
    unknowing: () =>
      [A, B, C]
        .map(key => it.scene.owner(key)!)
        .find(node => !it.scene.ask(node, 'CLIENT LIST')!.includes(`id=${id} `))!,
    track(to = id): void {
      expect(reader.ask(`CLIENT TRACKING ON REDIRECT ${to}`)).toBe('+OK')
      reader.ask(`MGET ${A} ${B} ${C}`)
    },
    /** Changes a key at each shard, and returns those of which the receiver hears. */
    changeAll(): string[] {
      it.connect(...[A, B, C].map(key => `INCR ${key}`))
      it.world.run(50)
      return receiver.replies.splice(0).map(reply => stringsOf(reply).join(' '))
    },
  }
}

const ALL = [A, B, C].map(key => `message __redis__:invalidate ${key}`)

test('the receiver hears of the keys of every shard, while it is subscribed', { tags: 'release' }, () => {
  const it = startPair()
  it.track()
  expect(it.changeAll()).toEqual([])
  it.receiver.ask('SUBSCRIBE __redis__:invalidate')
  it.reader.ask(`MGET ${A} ${B} ${C}`)
  expect(it.changeAll()).toEqual(ALL)
})

test('the ID that CLIENT LIST shows for a subscriber names it too', { tags: 'release' }, () => {
  const it = startPair()
  it.receiver.ask('SUBSCRIBE __redis__:invalidate')
  it.track(/id=(\d+) .* flags=P/.exec(it.reader.ask('CLIENT LIST')!)![1])
  expect(it.changeAll()).toEqual(ALL)
})

test('a connection to one node cannot be the receiver', () => {
  const { reader, scene, world } = startPair()
  const direct = new VirtualClient(world, scene.owner(A)!.host)
  expect(reader.ask(`CLIENT TRACKING ON REDIRECT ${direct.ask('CLIENT ID')!.slice(1)}`)).toBe(UNKNOWN)
})

test('tracking does not begin while the receiver is out of reach of a shard', { tags: 'release' }, () => {
  const it = startPair()
  it.world.network.cut(it.unknowing().host, it.other.host)
  expect([it.reader.ask(`CLIENT TRACKING ON REDIRECT ${it.id}`), it.reasons()]).toEqual([null, ['state']])
})

type Pair = ReturnType<typeof startPair>

test.each<[string, (it: Pair) => void]>([
  ['a slot has moved', it => it.move(B, it.scene.owner(C)!)],
  ['a primary has failed', it => it.scene.owner(B)!.kill()],
  ['a primary has handed over', it => it.scene.elect(it.scene.b[1], '')],
])('both connections close when %s', (_, change) => {
  const it = startPair()
  it.receiver.ask('SUBSCRIBE __redis__:invalidate')
  it.track()
  it.world.run(5000)
  expect([it.reader.isClosed, it.receiver.isClosed]).toEqual([false, false])
  change(it)
  it.world.run(5000)
  expect([it.reader.isClosed, it.receiver.isClosed]).toEqual([true, true])
})

test('the receiver closes after RESET', () => {
  const it = startPair()
  it.track()
  expect(it.receiver.ask('RESET')).toBe('+RESET')
  it.world.run(50)
  expect(it.receiver.isClosed).toBe(true)
})

test('after tracking has ended, the reader stays open when a slot moves', { tags: 'release' }, () => {
  const it = startPair()
  it.track()
  expect(it.reader.ask(`CLIENT TRACKING OFF REDIRECT ${it.id}`)).toBe('+OK')
  it.move(B, it.scene.owner(C)!)
  expect(it.reader.ask(`INCR ${B}`)).toBe(':1')
})

test('a receiver that has only subscribed since RESET is found', () => {
  const it = startPair()
  it.receiver.ask('RESET')
  it.receiver.ask('SUBSCRIBE __redis__:invalidate')
  it.track()
  expect(it.changeAll()).toEqual(ALL)
})

test('the reader does not wait for a receiver that has left meanwhile', () => {
  const it = startPair()
  it.world.network.cut(it.unknowing().host, it.other.host)
  it.reader.send(`CLIENT TRACKING ON REDIRECT ${it.id}`)
  it.world.run(200)
  it.receiver.close()
  it.world.run(500)
  expect([it.reader.isClosed, it.reader.replies]).toEqual([true, []])
})

test('the limit on the output to subscribers holds for the receiver', () => {
  const it = startPair()
  it.receiver.ask('SUBSCRIBE __redis__:invalidate')
  expect(it.reader.ask(`CLIENT TRACKING ON BCAST REDIRECT ${it.id}`)).toBe('+OK')
  const node = it.scene.owner(B)!
  const admin = new VirtualClient(it.world, node.host)
  admin.write(request(['CONFIG', 'SET', 'client-output-buffer-limit', 'pubsub 1000 0 0']))
  it.world.runUntil(() => admin.replies.length > 0)
  admin.ask(`SET {${B}}${'x'.repeat(2000)} 1`)
  it.world.run(500)
  expect(it.receiver.isClosed).toBe(true)
})

test('no push follows the reply to HELLO 2', () => {
  const { connect, proxy, scene, world } = start()
  const [client, writer] = [connect(), connect(`GET ${B}`)]
  client.keepsBytes = true
  client.sendAtOnce(['HELLO 3', 'CLIENT TRACKING ON BCAST', `GET ${A}`, 'PING'])
  world.runUntil(() => client.received.endsWith('+PONG\r\n'))
  client.received = ''
  world.network.cut(scene.owner(A)!.host, proxy.host)
  client.sendAtOnce(['HELLO 2'])
  writer.ask(`SET ${B} 1`)
  world.network.heal()
  world.run(500)
  expect(client.received.match(/invalidate|proto/g)).toEqual(['invalidate', 'proto'])
})

test('no message of RESP2 precedes the reply to HELLO 2', () => {
  const { connect, proxy, scene, world } = start()
  const [client, writer] = [connect(), connect('PUBLISH news first')]
  const slow = [A, B, C].find(key => scene.owner(key) !== scene.owner('{06S}'))!
  client.keepsBytes = true
  client.sendAtOnce(['HELLO 3', `GET ${slow}`, 'SUBSCRIBE news', 'GET {06S}', 'PING'])
  world.runUntil(() => client.received.endsWith('+PONG\r\n'))
  client.received = ''
  world.network.cut(scene.owner(slow)!.host, proxy.host)
  client.sendAtOnce(['HELLO 2'])
  world.run(50)
  writer.ask('PUBLISH news second')
  world.network.heal()
  world.run(500)
  expect(client.received.match(/.3\r\n\$7\r\nmessage|proto/g)).toEqual(['proto', '*3\r\n$7\r\nmessage'])
})

test('MIGRATE with KEYS goes to the shard of its keys at once, and so closes no reader', () => {
  const { proxy, reader, track } = startPair()
  track()
  const migrate = (key: string): string | null =>
    reader.ask(`MIGRATE 10.0.9.9 6379  0 100 KEYS {${key}}absent`)
  expect([...[A, B, C].map(migrate), proxy.node.stats.redirects]).toEqual(['+NOKEY', '+NOKEY', '+NOKEY', 0])
})
