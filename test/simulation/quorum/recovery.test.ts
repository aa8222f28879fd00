/* All servers lose power at once, and come back with their own disks. */
import { expect, test } from 'vitest'
import { parseInfo } from '../../../shared/health/fields.ts'
import { summarizeSyncSet } from '../../../shared/replication/sync-set-summary.ts'
import { Estate } from '../members-tool/estate.ts'
import { start } from '../proxy/start.ts'
import type { Machine } from '../world/machine.ts'
import { Recorded } from './recorded.ts'
import { infoAt } from './status.ts'
import { Trio } from './trio.ts'

const leaders = ({ servers }: Trio) =>
  servers.filter(({ isReady, node }) => isReady && node.quorum.state === 'leader')

/** The first write is synced everywhere. Of the second, only the files that are `kept` have anything. */
function powerCut(config = '', kept: number[] = [], it = new Trio(`quorum-writes receipt\n${config}`)) {
  const [a] = it.servers
  for (let second = 0; second < 4; second++) {
    it.demand(a, 'SET early v')
    it.world.run(1500)
  }
  const texts = it.servers.map(server => server.disk.text(partOf(server)))
  const [lateSecond] = /\d{10}/.exec(it.ask(a, 'TIME'))!
  it.demand(a, 'SET late v')
  it.world.run(20)
  const paths = it.servers.map(partOf)
  for (const at of kept) texts[at] = it.servers[at].disk.text(paths[at])
  for (const [at, server] of it.servers.entries()) {
    server.losePower()
    server.disk.install(`/${paths[at]}`, texts[at])
  }
  return Object.assign(it, { lateSecond: Number(lateSecond) })
}

function partOf({ node }: Machine): string {
  return `appendonlydir/${node.persistence.aof.files.manifest.incremental.at(-1).name}`
}

function boot(it: Trio, servers = it.servers): void {
  for (const server of servers) server.boot()
  it.world.run(6000)
}

function stateOf({ servers }: Trio): string | undefined {
  const infoOf = (server: Machine) => parseInfo(infoAt(server, 'replication', 'quorum'))
  return summarizeSyncSet(
    servers.map(each => ({ address: `${each.host}:6379`, info: each.isReady ? infoOf(each) : null })),
  )?.state
}

test('the servers go on when all are back after a loss of power', () => {
  const it = powerCut()
  const [a] = it.servers
  boot(it)
  expect(leaders(it).length, 'the number of leaders').toBe(1)
  expect([it.info(a, 'generation'), it.info(a, 'members_online'), it.ask(a, 'SET more v')]).toEqual([
    '2',
    '3',
    '+OK',
  ])
  for (const server of it.servers) expect(it.ask(server, 'EXISTS early late')).toBe(':1')
  const since = Number(it.info(a, 'writes_lost_since'))
  expect(since).toBeLessThanOrEqual(it.lateSecond)
  expect(since).toBeGreaterThan(it.lateSecond - 10)
})

/** A recorded deployment whose servers are back after a loss of power. */
async function withJournal(...directives: string[]) {
  const it = new Estate('receipt', 'one', 1, directives)
  // Only processes that start in such a world keep a journal.
  it.world.written = { server: [], sentinel: [], proxy: [] }
  for (const each of [...it.servers.values(), ...it.sentinels.values()]) {
    each.kill()
    each.boot()
  }
  await it.found()
  it.world.run(3000)
  for (const server of it.servers.values()) server.losePower()
  for (const server of it.servers.values()) server.boot()
  it.world.run(15_000)
  const { journal } = it.sentinels.get(1).node.sentinel.journals.get('m')
  const critical = () =>
    journal.entries.filter(({ kind, severity }) => kind === 'failover' && severity === 'critical')
  return { it, critical: () => critical().map(({ text }) => text) }
}

test('a recovery is a critical event that says from when writes may be missing', async () => {
  const { critical } = await withJournal()
  expect(critical()).toEqual([expect.stringMatching(/\d\d:\d\d:\d\d.* may be missing. The primary is 10\./)])
})

test('a loss that an operator accepts is a critical event too', async () => {
  const { it, critical } = await withJournal('quorum-after-power-loss wait')
  expect(critical()).toEqual([])
  expect(it.ask(1, 'QUORUM ACCEPT-LOSS')).toBe('+OK')
  it.world.run(5000)
  expect(critical()).toEqual([expect.stringContaining('was sent QUORUM ACCEPT-LOSS')])
})

test('a recovery takes the longest log', () => {
  for (const longest of [0, 1, 2]) {
    const it = powerCut('', [longest])
    boot(it)
    expect(
      it.servers.map(server => it.ask(server, 'EXISTS late')),
      'the last write',
    ).toEqual([':1', ':1', ':1'])
  }
})

test('a recovery waits for every member', () => {
  const it = powerCut('', [2])
  const [a, b, c] = it.servers
  boot(it, [a, b])
  expect(leaders(it).length, 'the number of leaders').toBe(0)
  expect(stateOf(it)).toBe('halted')
  boot(it, [c])
  expect(it.ask(a, 'EXISTS late')).toBe(':1')
})

test('a member with an empty disk prevents a recovery', () => {
  const it = powerCut()
  it.wipe(it.servers[2])
  boot(it)
  expect([leaders(it), stateOf(it)]).toEqual([[], 'halted'])
})

test('members whose append only files are gone do not recover', () => {
  const it = powerCut()
  for (const { disk } of it.servers) disk.root.names.delete('appendonlydir')
  boot(it)
  expect(leaders(it).length, 'the number of leaders').toBe(0)
})

test('a member that cannot save its vote starts no elections, and the recovery follows when it can', () => {
  const it = powerCut()
  const [a, b, c] = it.servers
  boot(it, [c])
  c.disk.room = 0
  boot(it, [a, b])
  expect([Number(it.info(a, 'epoch')) < 4, stateOf(it)], 'it rests').toEqual([true, 'halted'])
  c.disk.room = Number.POSITIVE_INFINITY
  it.leader()
})

test('no recovery replaces a leader that has kept its power', () => {
  const it = new Trio()
  const [a, b, c] = it.servers
  it.world.run(2000)
  for (const server of [b, c]) server.losePower()
  // They hear the leader, and have yet to catch up.
  it.demand(a, 'ACL SETUSER default -psync -sync')
  boot(it, [b, c])
  it.demand(b, 'REPLICAOF NO ONE')
  it.world.run(1000)
  it.demand(a, 'ACL SETUSER default +psync +sync')
  it.world.run(6000)
  expect(it.info(it.leader(), 'generation'), 'the generation').toBe('1')
})

test('a recovery takes the log of a replica outside the set, if that has more', () => {
  const it = powerCut('', [3], Recorded.founded('receipt', 4))
  boot(it)
  expect(it.ask(it.leader(), 'EXISTS late'), 'the last write').toBe(':1')
})

test('a second recovery does not choose a branch that the first has passed over', () => {
  const it = new Trio()
  const [a, b, c] = it.servers
  it.isolate(a)
  it.connect(a).send(`SET abandoned ${'x'.repeat(5000)}`)
  it.elect(b)
  it.demand(b, 'SET confirmed 1', 'CONFIG REWRITE')
  it.world.run(3000)
  for (const server of it.servers) server.losePower()
  it.world.network.heal()
  boot(it, [a])
  it.demand(a, `REPLICAOF ${b.host} 6379`)
  for (const server of [b, c]) server.boot()
  // The leader of the first recovery dies just after it has saved the new set.
  it.world.runUntil(() => b.isReady && b.node.quorum.core.ctx.saved.set?.generation === 2)
  b.kill()
  boot(it, [b])
  expect(it.ask(it.leader(), 'EXISTS confirmed'), 'the last write').toBe(':1')
})

test('a second loss of power that takes the copy of the longest log stops the servers', () => {
  const it = powerCut('', [2])
  const [a, b] = it.servers
  const [path, text] = [partOf(a), a.disk.text(partOf(a))]
  const seal = a.disk.text('appendonlydir.seal')
  for (const server of it.servers) server.boot()
  it.when(a, 'Most servers have lost power', () => it.isolate(a))
  it.world.runUntil(() => a.isReady && a.node.quorum.core.ctx.saved.set?.generation === 2)
  a.losePower()
  a.disk.install(`/${path}`, text)
  a.disk.install('/appendonlydir.seal', seal)
  it.world.network.heal()
  boot(it, [a])
  expect(leaders(it).length, 'the number of leaders').toBe(0)
  expect(it.info(b, 'recoverable')).toBe('1')
})

test('a loss that is accepted on a voter that was cut off replaces the recovery', () => {
  const it = powerCut()
  const [a, b] = it.servers
  it.when(a, 'Most servers have lost power', () => it.isolate(b))
  boot(it)
  it.demand(b, 'QUORUM ACCEPT-LOSS')
  it.world.network.heal()
  it.world.run(10_000)
  expect(leaders(it).length, 'the number of leaders').toBe(1)
})

test('a damaged member prevents a recovery', () => {
  const it = powerCut()
  const { disk } = it.servers[2]
  const path = partOf(it.servers[2])
  disk.install(`/${path}`, disk.text(path).replace('early', 'yearl'))
  boot(it)
  expect(leaders(it).length, 'the number of leaders').toBe(0)
})

test('a member that is told to wait prevents a recovery', () => {
  const it = powerCut('quorum-after-power-loss wait')
  boot(it)
  for (const server of it.servers.slice(1)) it.demand(server, 'CONFIG SET quorum-after-power-loss continue')
  it.world.run(3000)
  expect(leaders(it).length, 'the number of leaders').toBe(0)
  it.demand(it.servers[0], 'CONFIG SET quorum-after-power-loss auto')
  expect(stateOf(it)).toBe('leaderless')
  it.leader()
})

test('a sync set of an earlier release waits, unless it is told to continue', () => {
  const it = powerCut()
  for (const { disk } of it.servers) {
    const { set, ...rest } = JSON.parse(disk.text('quorum.state').trim().split('\n').at(-1))
    disk.install('/quorum.state', JSON.stringify({ ...rest, set: { ...set, autoRecovery: undefined } }))
  }
  boot(it)
  expect(leaders(it).length, 'the number of leaders').toBe(0)
  for (const server of it.servers) it.demand(server, 'CONFIG SET quorum-after-power-loss continue')
  it.leader()
})

test('restarts and further losses of power before the recovery do not prevent it', () => {
  const it = powerCut('', [1])
  const [a, b, c] = it.servers
  boot(it, [a, b])
  it.restart(a)
  b.losePower()
  boot(it, [b, c])
  expect(it.ask(it.leader(), 'EXISTS early late')).toBe(':2')
})

test('a recovery is repeated if its leader is killed before anybody has caught up', () => {
  const it = powerCut()
  const [a, b] = it.servers
  it.when(b, 'the leader of epoch 1', () => {
    a.kill()
    it.world.time.after(500, () => a.boot())
  })
  boot(it)
  expect(leaders(it).length, 'the number of leaders').toBe(1)
  expect([it.info(a, 'generation'), it.ask(a, 'EXISTS early')]).toEqual(['3', ':1'])
})

test('an operator cannot accept the loss on a member that has voted for a recovery', () => {
  const it = powerCut()
  const [, b] = it.servers
  for (const server of it.servers) server.boot()
  it.untilLogged(b, 'voting for')
  expect(it.ask(b, 'QUORUM ACCEPT-LOSS'), 'the reply').toContain('about to go on')
})

test('if a member goes during a recovery, an operator can accept the loss on any other', () => {
  const it = powerCut()
  const [a, b, c] = it.servers
  it.when(a, 'standing for election', () => c.losePower())
  boot(it)
  expect(it.ask(b, 'QUORUM ACCEPT-LOSS'), 'the reply').toBe('+OK')
})

test('the warning outlasts a failover, and ends when it is acknowledged', () => {
  const it = powerCut()
  const [a, b] = it.servers
  boot(it)
  const since = it.info(a, 'writes_lost_since')
  it.elect(b)
  expect(it.info(b, 'writes_lost_since')).toBe(since)
  expect(it.ask(a, 'QUORUM ACKNOWLEDGE-LOSS')).toContain('run this on the primary')
  it.demand(b, 'QUORUM ACKNOWLEDGE-LOSS', 'QUORUM ACKNOWLEDGE-LOSS')
  it.world.run(500)
  expect(it.servers.map(server => it.info(server, 'writes_lost_since'))).toEqual([
    undefined,
    undefined,
    undefined,
  ])
})

test('a proxy closes the connections that may have lost writes, and serves new ones', () => {
  const { connect, servers, world } = start()
  const client = connect('SET k 1')
  for (const server of servers) server.losePower()
  for (const server of servers) server.boot()
  world.run(4000)
  expect([client.ask('GET k'), connect().ask('SET k 2')]).toEqual([null, '+OK'])
})
