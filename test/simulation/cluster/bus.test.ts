/* Membership, messages and the limits of the bus, with real nodes on virtual time. */
import { expect, test } from 'vitest'
import { encode } from '../../../server/cluster/bus/encode.ts'
import { PACKET_TYPES } from '../../../server/cluster/bus/packet.ts'
import { NodeFlag } from '../../../server/cluster/cluster-node.ts'
import { header } from '../../../server/cluster/core/packets.ts'
import type { Transport } from '../../../shared/ports/transport.ts'
import { VirtualClient } from '../world/client.ts'
import { Life } from '../world/life.ts'
import type { Machine } from '../world/machine.ts'
import { formed, logOf } from './formed.ts'
import { clusterOf, idOf, PORT, slotOf } from './shards.ts'

test('CLUSTER LINKS always tells the same create-time for a link', () => {
  const { shards, a } = formed({ servers: 3 })
  const times = () => shards.ask(a, 'CLUSTER LINKS')!.match(/create-time\r\n:\d+/g)
  // A link from another node is listed once that has sent a heartbeat as a member.
  shards.world.run(8000)
  const first = times()
  expect(first).toHaveLength(4)
  for (let n = 0; n < 20; n++) expect(times()).toEqual(first)
})

test('MEET is repeated if the other node has given up its handshake', () => {
  const { shards, world, a } = formed({ shards: 1, servers: 1, nodeTimeoutMs: 1000 })
  const joiner = shards.addServer()
  joiner.boot()
  world.run(50)
  clusterOf(a).bus.droppedType = PACKET_TYPES.indexOf('pong')
  shards.demand(joiner, `CLUSTER MEET ${a.host} ${PORT}`)
  shards.until(() => logOf(a).includes('No node has answered'))
  clusterOf(a).bus.droppedType = -1
  world.run(2000)
  expect(clusterOf(a).node(idOf(joiner))).not.toBeNull()
})

test.each([1, 2, 3])('nodes that have just met agree on the IDs of all shards (seed %i)', seed => {
  const { shards } = formed({ servers: 7 }, seed)
  const views = shards.servers.map(server =>
    shards.servers.map(each => clusterOf(server).node(idOf(each))!.shardId),
  )
  expect(new Set(views[0]).size).toBe(3)
  expect(views).toEqual(views.map(() => views[0]))
})

test('one FORGET removes a node everywhere', () => {
  const { shards, world, a, ofC } = formed({ nodeTimeoutMs: 1000 })
  shards.demand(a, `CLUSTER FORGET ${idOf(ofC)}`)
  world.run(3000)
  expect(shards.servers.filter(server => clusterOf(server).node(idOf(ofC)) !== null)).toEqual([ofC])
})

test('REPLICATE NO ONE makes a replica the empty primary of a new shard', () => {
  const { shards, world, key, a, b, ofA } = formed()
  shards.demand(a, `SET ${key} v`)
  world.run(10)
  for (const server of [a, ofA]) shards.demand(server, 'CLUSTER REPLICATE NO ONE')
  shards.settle()
  const [former, left] = [a, ofA].map(server => clusterOf(b).node(idOf(server))!)
  expect([left!.isPrimary, left!.slotCount, left!.shardId === former!.shardId]).toEqual([true, 0, false])
  expect([a, ofA].map(server => shards.ask(server, 'DBSIZE'))).toEqual([':1', ':0'])
})

test.each(['refuse', 'are silent'])('nodes find each other by name when all their old addresses %s', how => {
  const { shards, world, key, a, ofA } = formed({ hasNames: true, directives: ['appendonly yes'] })
  shards.demand(a, `SET ${key} v`)
  for (const server of shards.servers) {
    server.kill()
    if (how === 'are silent') world.network.unplug(server.host)
  }
  shards.readdress(new Map(shards.servers.map((server, i) => [server, `10.0.2.${i + 1}`])))
  for (const server of shards.servers) server.boot()
  shards.settle()
  expect([shards.ask(a, `EXISTS ${key}`), shards.ask(ofA, `GET ${key}`)]).toEqual([
    ':1',
    `-MOVED ${slotOf(key)} 10.0.2.1:${PORT}`,
  ])
})

test('a replica restarts as one, also after CONFIG REWRITE; RESET empties it for good', () => {
  const { shards, world, key, a, ofA } = formed({ servers: 4, directives: ['appendonly yes'] })
  const restart = (): void => {
    ofA.signal('SIGTERM')
    world.run(1000)
  }
  shards.demand(a, `SET ${key} v`)
  shards.demand(ofA, 'CONFIG REWRITE')
  restart()
  shards.settle()
  expect(shards.ask(ofA, 'DBSIZE')).toBe(':1')
  shards.demand(ofA, 'CLUSTER RESET HARD')
  restart()
  expect([shards.ask(ofA, 'DBSIZE'), clusterOf(ofA).state.members.size]).toEqual([':0', 1])
  expect(clusterOf(a).topology.myself.replicas[0]!.has(NodeFlag.noAddress)).toBe(true)
})

test('messages reach every node once, those of a shard channel only its shard', () => {
  const { shards, world, key, a, ofA } = formed()
  const subscribers = shards.servers.map(({ host }) => new VirtualClient(world, host))
  for (const client of subscribers)
    for (const line of ['SUBSCRIBE news', `SSUBSCRIBE ${key}`]) client.ask(line)
  shards.ask(a, 'PUBLISH news x')
  shards.ask(ofA, `SPUBLISH ${key} y`)
  world.run(50)
  expect(subscribers.map(({ replies }) => replies.map(reply => reply.at(-1)).join(''))).toEqual([
    'xy',
    'x',
    'x',
    'xy',
    'x',
    'x',
  ])
})

test('SLOT-STATS has the time of commandstats, and counts replication and messages on both nodes', () => {
  const { shards, world } = formed({ shards: 1, servers: 2 })
  const { servers } = shards
  for (const server of servers) {
    new VirtualClient(world, server.host).ask('SSUBSCRIBE c')
    shards.demand(server, 'CONFIG SET cluster-slot-stats-enabled yes')
  }
  shards.demand(servers[0]!, 'SET b 1')
  shards.ask(servers[0]!, 'SPUBLISH c m')
  world.run(20)
  const figures = (server: Machine, key: string): number[] => {
    const reply = shards.ask(server, `CLUSTER SLOT-STATS SLOTSRANGE ${slotOf(key)} ${slotOf(key)}`)!
    return [...reply.matchAll(/:(\d+)/g)].slice(2).map(([, figure]) => Number(figure))
  }
  const usec = (server: Machine): number =>
    Number(/cmdstat_set:calls=1,usec=([1-9]\d*)/.exec(shards.ask(server, 'INFO commandstats')!)![1])
  expect(servers.map(server => figures(server, 'b'))).toEqual([
    [usec(servers[0]!), 27, 5 + 27],
    [usec(servers[1]!), 27, 0],
  ])
  expect(servers.map(server => figures(server, 'c')[2])).toEqual([4 + 32, 32])
})

test('a replica publishes to a shard channel within a transaction', () => {
  const { world, key, ofA } = formed({ servers: 4 })
  const client = new VirtualClient(world, ofA.host)
  expect(['MULTI', `SPUBLISH ${key} x`, 'EXEC'].map(line => client.ask(line)).at(-1)).toBe('*1\r\n:0')
})

test('a link whose peer does not read is closed at cluster-link-sendbuf-limit', () => {
  const { shards, a, b } = formed({ servers: 3, directives: ['cluster-link-sendbuf-limit 100kb'] })
  b.pause(1000)
  for (let i = 0; i < 5; i++) shards.ask(a, `PUBLISH news ${'x'.repeat(50_000)}`)
  expect(shards.ask(a, 'CLUSTER INFO')).toContain('total_cluster_links_buffer_limit_exceeded:1')
})

test('a malformed or oversized packet closes its link and nothing else', () => {
  const { shards, world, a, b } = formed({ servers: 3 })
  const valid = encode({ type: 'mfstart', header: { ...header(clusterOf(b).state), sender: 'f'.repeat(40) } })
  const edited = (at: number, value: number): Buffer => Buffer.from(valid).fill(value, at, at + 1)
  const links = [...clusterOf(a).state.links]
  const closed = [
    valid,
    Buffer.from('GET / HTTP/1.1\r\n\r\n'),
    edited(4, 127),
    edited(13, 3),
    edited(50, 32),
  ].map(bytes => {
    let isClosed = false
    world.network.dial(new Life(world.time, 'client'), a.host, PORT + 10_000, {
      opened: (socket: Transport) => socket.send(bytes, 0, bytes.length),
      data() {},
      closed: () => (isClosed = true),
    })
    world.run(20)
    return isClosed
  })
  expect(closed).toEqual([false, true, true, true, true])
  expect(links.every(({ isOpen }) => isOpen)).toBe(true)
  expect(shards.illness()).toBeNull()
})

test.each([
  [
    'cluster-secret 0123456789abcdef',
    'cluster-secret 0123456789abcdeg',
    'the peer has another cluster-secret',
  ],
  ['cluster-secret 0123456789abcdef', 'cluster-secret ""', 'the peer has no cluster-secret'],
  ['cluster-secret ""', 'cluster-secret 0123456789abcdef', 'this node has none'],
  ['protected-mode yes', 'protected-mode no', 'protected mode is enabled'],
])('a node with %s refuses one with %s', (own, other, reason) => {
  const { shards, world, a } = formed({ shards: 1, servers: 1, nodeTimeoutMs: 1000 })
  shards.demand(a, `CONFIG SET ${own.replace('""', '')}`)
  const stranger = shards.addServer(other)
  stranger.boot()
  world.run(50)
  shards.demand(stranger, `CLUSTER MEET ${a.host} ${PORT}`)
  world.run(1500)
  expect(logOf(a)).toContain(reason)
  expect([a, stranger].map(server => clusterOf(server).state.members.size)).toEqual([1, 1])
})
