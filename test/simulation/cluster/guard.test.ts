/* Who may use the bus of nodes that have a password, with real nodes on virtual time. */
import { expect, test } from 'vitest'
import { encode } from '../../../server/cluster/bus/encode.ts'
import { encodeLogin, proofOf } from '../../../server/cluster/bus/login.ts'
import { HoldfastFlag, PREFIX_BYTES } from '../../../server/cluster/bus/packet.ts'
import { header } from '../../../server/cluster/core/packets.ts'
import { hashOf } from '../../../shared/acl/user.ts'
import { VirtualClient } from '../world/client.ts'
import { Life } from '../world/life.ts'
import type { Machine } from '../world/machine.ts'
import { formed, logOf } from './formed.ts'
import { clusterOf, idOf, PORT } from './shards.ts'

const CHALLENGE_BYTES = PREFIX_BYTES + 20

/** Three primaries with the password `first`, and a user `admin` for the tests' own requests. */
function guarded(passwords = ['first', 'first', 'first']) {
  const cluster = formed({
    servers: 3,
    nodeTimeoutMs: 1000,
    directives: ['user admin on nopass ~* &* +@all'],
  })
  const { shards, world } = cluster
  const connect = (server: Machine): VirtualClient => {
    const client = new VirtualClient(world, server.host)
    client.ask('AUTH admin x')
    return client
  }
  const ask = (server: Machine, line: string): string | null => connect(server).ask(line)
  const restartWith = (server: Machine, password: string): void => {
    ask(server, `CONFIG SET requirepass ${password}`)
    expect(ask(server, 'CONFIG REWRITE')).toBe('+OK')
    server.kill()
    world.run(100)
    server.boot()
  }
  /** Until every node has heard every other on both links. */
  const expectWhole = (): void => {
    world.run(3000)
    expect(shards.illness()).toBeNull()
    for (const server of shards.servers) {
      const peers = clusterOf(server).state.peers()
      expect(peers.filter(node => node.inbound !== null && node.outbound?.isAnswered)).toHaveLength(
        shards.servers.length - 1,
      )
    }
  }
  const started = (...lines: string[]): Machine => {
    const server = shards.addServer(...lines)
    server.boot()
    world.run(50)
    return server
  }
  for (const [i, password] of passwords.entries()) restartWith(shards.servers[i]!, password)
  expectWhole()
  return { ...cluster, connect, ask, restartWith, expectWhole, started }
}

/** A connection to a node's bus, from a host that is no node. */
function dial({ world }: ReturnType<typeof guarded>, { host }: Machine) {
  let received = Buffer.alloc(0)
  const socket = world.network.dial(new Life(world.time, '10.0.9.9'), host, PORT + 10_000, {
    opened() {},
    data: (chunk, n) => void (received = Buffer.concat([received, chunk.subarray(0, n)])),
    closed() {},
  })
  world.run(20)
  /** Returns all that has arrived so far. */
  return (bytes: Buffer): Buffer => {
    socket.send(bytes, 0, bytes.length)
    world.run(100)
    return received
  }
}

/** A PING in the name of a node, which claims every slot. */
function claimAs(server: Machine, holdfastFlags: number | null): Buffer {
  const claim = { configEpoch: 99n, currentEpoch: 99n, slots: new Uint8Array(2048).fill(255), holdfastFlags }
  const forged = { ...header(clusterOf(server).state), ...claim }
  return encode({ type: 'ping', header: forged, gossip: [], extensions: {} })
}

test.each([
  ['no password', [], 'send this node CLUSTER MEET 10.0.1.4 6379 16379'],
  ['another password', ['requirepass other'], 'it has another password'],
  ['the password of backups', ['requirepass backup', 'masterauth backup'], 'it has another password'],
])('a node with %s cannot join', (_, lines, reason) => {
  const { world, a, ask, started } = guarded()
  ask(a, 'ACL SETUSER backup on >backup +sync +replconf')
  const stranger = started(...lines)
  ask(stranger, `CLUSTER MEET ${a.host} ${PORT}`)
  world.run(1500)
  expect(logOf(a)).toContain(reason)
  expect([a, stranger].map(server => clusterOf(server).state.members.size)).toEqual([3, 1])
})

test.each([
  ['the same password', ['requirepass first']],
  ['only its hash', [`user default on #${hashOf(Buffer.from('first'))} ~* +@all`]],
  ['it as masterauth', ['requirepass other', 'masterauth first']],
])('a node with %s joins by its own MEET', (_, lines) => {
  const { a, ask, started, expectWhole } = guarded()
  ask(started(...lines), `CLUSTER MEET ${a.host} ${PORT}`)
  expectWhole()
})

test('a node that proves nothing joins when it is invited, or with cluster-bus-auth no', () => {
  const { a, b, c, ask, started, expectWhole, restartWith } = guarded()
  ask(a, `CLUSTER MEET ${started().host} ${PORT}`)
  expectWhole()
  ask(b, 'CONFIG SET cluster-bus-auth no')
  ask(started(), `CLUSTER MEET ${b.host} ${PORT}`)
  expectWhole()
  restartWith(c, 'first')
  expectWhole()
  expect(ask(c, 'CLUSTER INFO')).toContain('cluster_bus_auth:1\r\ncluster_unguarded_nodes:2\r\n')
})

test.each([
  ['runs', null],
  ['runs', HoldfastFlag.guarded],
  ['is down', null],
  ['is down', HoldfastFlag.guarded],
])('nobody speaks in the name of a node that %s (flags %s)', (state, flags) => {
  const cluster = guarded()
  const { a, b, connect } = cluster
  const claim = claimAs(b, flags)
  const [channel, message] = [Buffer.from('news'), Buffer.from('forged')]
  const news = encode({
    type: 'publish',
    header: header(clusterOf(b).state),
    purpose: 'plain',
    isKept: false,
    channel,
    message,
  })
  const subscriber = connect(a)
  subscriber.ask('SUBSCRIBE news')
  if (state === 'is down') b.kill()
  const send = dial(cluster, a)
  const challenge = send(claim).subarray(PREFIX_BYTES)
  send(news)
  send(encodeLogin({ kind: 'voucher', digests: [Buffer.concat([challenge], 20)] }))
  send(encodeLogin(proofOf([hashOf(Buffer.from('other'))], challenge)))
  // One attempt for each link.
  send(encodeLogin(proofOf([hashOf(Buffer.from('first'))], challenge)))
  expect(send(claim)).toHaveLength(flags === null ? 0 : CHALLENGE_BYTES)
  expect([clusterOf(a).topology.myself.slotCount, subscriber.replies]).toEqual([5461, []])
})

test('a proof holds only for its own challenge', () => {
  const cluster = guarded()
  const [first, second] = [dial(cluster, cluster.a), dial(cluster, cluster.a)]
  const claim = claimAs(cluster.b, HoldfastFlag.guarded)
  const proof = encodeLogin(proofOf([hashOf(Buffer.from('first'))], first(claim).subarray(PREFIX_BYTES)))
  second(claim)
  expect(second(proof)).toHaveLength(CHALLENGE_BYTES)
  expect(first(proof).length).toBeGreaterThan(CHALLENGE_BYTES)
})

test('nobody at another address takes the place of a node that proves nothing, while that is heard', () => {
  const cluster = guarded(['first', 'first'])
  const { a, c } = cluster
  expect(dial(cluster, a)(claimAs(c, null))).toHaveLength(0)
  expect(clusterOf(a).topology.myself.slotCount).toBe(5461)
})

test('nodes stay together while they restart with other passwords', () => {
  const { a, b, c, restartWith, expectWhole, connect, ask, world } = guarded()
  for (const [server, password] of [
    [a, 'second'],
    [b, 'third'],
    [c, ''],
  ] as const) {
    restartWith(server, password)
    expectWhole()
  }
  const subscriber = connect(b)
  subscriber.ask('SUBSCRIBE news')
  ask(a, 'PUBLISH news x')
  world.run(20)
  expect(subscriber.replies).toHaveLength(1)
})

test('a node is found at a new address, with a password or without', () => {
  const { shards, b, c, expectWhole } = guarded(['first', 'first'])
  for (const [i, server] of [b, c].entries()) {
    const id = idOf(server)
    server.kill()
    shards.readdress(new Map([[server, `10.0.2.${i + 1}`]]))
    server.boot()
    expectWhole()
    expect(clusterOf(shards.servers[0]!).node(id)!.ip).toBe(server.host)
  }
})

test('cluster-bus-port-protected-mode demands more than a password', () => {
  const { a, ask } = guarded()
  const protect = 'CONFIG SET cluster-bus-port-protected-mode yes'
  expect(ask(a, protect)).toContain('needs tls-cluster yes')
  expect(ask(a, `${protect} cluster-secret 0123456789abcdef`)).toContain('OK')
  expect(a.node.server.store.set([['cluster-secret', '']])).toContain('needs tls-cluster yes')
})
