/* What random runs have found, step by step. test/rules/areas/quorum-finds.ts has the mend that each needs. */
import { expect, test } from 'vitest'
import { parseInfo } from '../../../shared/health/fields.ts'
import { byLatestData } from '../../../shared/replication/sync-set-summary.ts'
import { infoAt } from './status.ts'
import { Trio } from './trio.ts'

const MODE = 'quorum-writes receipt'

test('a member with appendfsync always confirms nothing that a failed sync cuts off again', () => {
  const it = new Trio(`${MODE}\nappendfsync always`)
  const [a, b, c] = it.servers
  c.kill()
  Object.assign(b.disk, { syncMs: 50, failsSyncs: true })
  expect(it.ask(a, 'SET k 1'), 'the reply to a write that only one file keeps').toBe(null)
})

test('a failed sync is repeated with appendfsync always, although there is nothing to write', () => {
  const it = new Trio('quorum-writes fsync\nappendfsync always')
  const [a] = it.servers
  it.demand(a, 'SET k 1')
  it.world.runUntil(() => a.node.persistence.aof.progress.durable === a.node.server.replicationLog.end)
  a.disk.failsSyncs = true
  it.untilLogged(a, 'Fail to fsync')
  a.disk.failsSyncs = false
  it.world.run(2500)
  expect(it.ask(a, 'SET k 2')).toBe('+OK')
})

test('a primary that syncs each write stays during a rewrite on slow disks', () => {
  const it = new Trio(`${MODE}\nappendonly no`)
  const [a] = it.servers
  it.demand(a, 'CONFIG SET appendonly yes appendfsync always')
  const sentinel = it.watch(200)
  a.disk.syncMs = 150
  for (let n = 0; n < 20; n++) for (const line of ['BGREWRITEAOF', 'INCR n']) it.ask(a, line)
  expect(
    sentinel.log.filter(line => line.includes('+sdown')),
    'suspicions',
  ).toEqual([])
})

test('a leader whose lease has just ended accepts no change of the mode', () => {
  const it = new Trio()
  const [a] = it.servers
  const { quorum } = a.node
  const operator = it.connect(a)
  it.isolate(a)
  it.world.runUntil(() => quorum.now() >= quorum.leader.leaseUntil)
  expect(quorum.state).toBe('leader')
  expect(operator.ask('CONFIG SET quorum-writes fsync'), 'the refusal').toContain('there is no quorum')
})

test('a loss is accepted on a leader that never got its lease', () => {
  const it = new Trio(MODE, 4)
  const [a, b, c, d] = it.servers
  for (const server of [a, b]) it.when(d, 'elected as the leader', () => server.kill())
  it.ask(d, 'REPLICAOF NO ONE')
  it.world.run(3000)
  const [{ server }] = byLatestData(
    [c, d].map(server => ({
      server,
      address: server.host,
      info: parseInfo(infoAt(server, 'replication', 'quorum')),
    })),
  )
  expect(it.ask(server, 'QUORUM ACCEPT-LOSS')).toBe('+OK')
})

// Members of this release learn the epoch with the data (latest-data.test.ts), but the tools also meet others.
test('a loss is accepted on a candidate that has copied later data', () => {
  const member = (address: string, epoch: string, offset: string) => ({
    address,
    info: {
      quorum_generation: '1',
      quorum_data_epoch: epoch,
      master_replid: 'same',
      master_repl_offset: offset,
    },
  })
  expect(byLatestData([member('donor', '2', '100'), member('candidate', '1', '200')])[0].address).toBe(
    'candidate',
  )
})

test('a primary that rewrites its file does not hand over to disks that are as slow', () => {
  const it = new Trio('quorum-writes fsync\ndisk-stall-timeout 400')
  const [a] = it.servers
  it.demand(a, 'CONFIG SET hz 50')
  it.watch()
  for (const { disk } of it.servers) disk.syncMs = 80
  const writer = it.connect(a)
  for (let n = 0; n < 200; n++) {
    writer.send(n % 20 === 0 ? 'BGREWRITEAOF' : 'INCR n')
    it.world.run(20)
  }
  expect(
    a.log.filter(line => line.includes('Handing over')),
    'handovers',
  ).toEqual([])
})

test.each([
  ['slow', { syncMs: 5000 }],
  ['hung', { hangs: 'at a sync' }],
])('a leader hands over while its %s disk saves a new version of the set', (_, trouble) => {
  const it = new Trio(`${MODE}\ndisk-stall-timeout 400`)
  const [a] = it.servers
  it.watch()
  Object.assign(a.disk, trouble)
  it.demand(a, 'SET k 1')
  it.world.runUntil(() => a.node.quorum.isDiskWaiting)
  it.connect(a).send('CONFIG SET quorum-lease 1100')
  it.untilLogged(a, 'Handing over')
  expect(a.node.quorum.core.ctx.isSaving).toBe(true)
  it.world.run(600)
  expect(
    it.servers.slice(1).map(({ node }) => node.quorum.state),
    'the successors',
  ).toContain('leader')
})

test('two candidates do not split the votes again and again', () => {
  const it = new Trio()
  const [a, b, c] = it.servers
  a.kill()
  it.elect(b)
  it.demand(b, 'CONFIG REWRITE')
  c.kill()
  it.part(a, b)
  for (const server of [a, b]) it.restart(server)
  it.world.run(2000)
  // Both take themselves for the primary. Each answer to a PreVote is held up until the other is on its way.
  const held = new Set()
  it.world.network.heal()
  for (let n = 0; n < 50_000 && new Set([...held].map(({ life }) => life)).size < 2; n++) {
    for (const { peer, underWay } of it.world.network.sockets)
      if (underWay.includes('leaseHolder') && !peer.isClosed) held.add(peer)
    for (const socket of held) socket.pause(true)
    it.world.run(0.04)
  }
  for (const server of [a, b]) server.pause(5)
  Object.assign(it.world.network, { slowestMs: 0, splitsPackets: false })
  for (const socket of held) socket.pause(false)
  for (const server of [a, b]) it.untilLogged(server, 'standing for election in epoch 3')
  it.world.run(800)
  expect(
    [a, b].map(server => it.info(server, 'state')),
    'within a lease time',
  ).toContain('leader')
})

test('a member that has joined anew and is damaged again leaves the others a majority', () => {
  const it = new Trio()
  const [a, , c] = it.servers
  c.kill()
  it.wipe(c)
  it.when(a, 'of the sync set, mode', () => c.losePower())
  c.boot()
  it.world.runUntil(() => !c.isRunning)
  it.world.run(1500)
  expect(it.ask(a, 'SET k 1'), 'a write with two of three servers').toBe('+OK')
})
