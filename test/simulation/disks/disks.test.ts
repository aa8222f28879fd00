/* Slow and hung disks, with the settings of `holdfast up`. */
import { describe, expect, test } from 'vitest'
import { runTask } from '../../../server/scheduler/task.ts'
import { FileError } from '../../../shared/ports/files.ts'
import { withRepeats } from '../../support/suite.ts'
import { Scene } from '../cluster-quorum/scene.ts'
import { Trio } from '../quorum/trio.ts'
import { Appliance, SERVER_PORT } from '../scenarios/appliance.ts'
import { Caller } from '../world/caller.ts'
import { VirtualClient } from '../world/client.ts'
import { Life } from '../world/life.ts'
import { sentinelSite, shardSite } from './sites.ts'
import { holdTrial, TRIALS } from './trial.ts'

const HANGS = "the primary's disk hangs"
const SLOW = 'all disks are slow'
const DIES = 'the primary dies, and all disks are slow'

function appliance(directives: string[], downAfterMs = 1000, servers = 3) {
  const it = new Appliance(1, {
    servers,
    sentinels: 3,
    downAfterMs,
    failoverTimeoutMs: 10 * downAfterMs,
    directives: ['appendonly yes', 'save ""', ...directives],
    lastNeverPromoted: false,
  })
  for (const host of it.hosts) it.bootIn(host, it.servers.includes(host) ? 0 : 200)
  it.world.run(3000)
  return it
}

const SITES = {
  sentinels: directives => sentinelSite(appliance(directives)),
  'a cluster'(directives) {
    const scene = new Scene(3, [...directives, 'quorum-lease 1000', 'quorum-timeout 2000'], 9, 2000)
    return shardSite(scene, 'b')
  },
}

function testSite(kind: string): void {
  const passes = (directives, trial, syncMs = 700) =>
    expect(() => holdTrial(SITES[kind](directives), trial, syncMs)).not.toThrow()

  test.each(Object.keys(TRIALS))('%s', { tags: 'release' }, trial => passes(['quorum-writes receipt'], trial))
  withRepeats(
    test,
    [DIES],
    [HANGS, SLOW],
  )('%s, in the mode fsync', trial => passes(['quorum-writes fsync'], trial, 300))
  test.each([HANGS, SLOW, DIES])('%s, without quorum writes', { tags: 'release' }, trial => passes([], trial))
  withRepeats(
    test,
    [HANGS],
    [SLOW, DIES],
  )('%s, with appendfsync always', trial => passes(['quorum-writes receipt', 'appendfsync always'], trial))
  withRepeats(
    test,
    [DIES],
    [SLOW],
  )('%s: 3 s for a sync', trial => passes(['quorum-writes receipt'], trial, 3000))

  test.each([
    ['appendonly no', 'no'],
    ['appendonly no', 'receipt'],
    ['appendfsync no', 'receipt'],
  ])(`${HANGS}, and its replicas have %s; quorum-writes %s`, { tags: 'release' }, (line, mode) => {
    const site = SITES[kind]([`quorum-writes ${mode}`])
    for (const { host } of site.group.filter(({ node }) => node.replication.isReplica()))
      expect(new VirtualClient(site.world, host).ask(`CONFIG SET ${line} force yes`)).toBe('+OK')
    const primary = site.group.find(({ node }) => !node.replication.isReplica())!
    holdTrial(site, HANGS, 0)
    expect(primary.node.replication.isReplica()).toBe(true)
  })

  test(`${HANGS} in the sync of a snapshot`, () => {
    const { group, key, world } = SITES[kind](['quorum-writes receipt'])
    const primary = group.find(({ node }) => !node.replication.isReplica())!
    const client = new VirtualClient(world, primary.host)
    primary.disk.hangs = 'at a sync'
    client.ask('BGSAVE')
    world.runUntil(() => primary.disk.hangs === 'yes')
    expect(primary.node.persistence.aof.progress.syncsNow).toBe(false)
    client.send(`SET ${key} 1`)
    world.run(3000)
    expect([primary.isPaused, primary.node.replication.isReplica()]).toEqual([false, true])
  })

  test('the primary stays if only a replica that is never promoted has a faster disk', () => {
    const { group, key, world } = SITES[kind]([])
    const [fast, slow] = group.filter(({ node }) => node.replication.isReplica())
    const primary = group.find(server => server !== fast && server !== slow)!
    const never = kind === 'sentinels' ? 'replica-priority 0' : 'cluster-replica-no-failover yes'
    const send = ({ host }, line) =>
      runTask(new Caller(world.network, new Life(world.time, line), host, SERVER_PORT).ask([line], 1000))
    send(fast, `CONFIG SET ${never}`)
    world.run(11_000) // The sentinels ask for INFO every 10 s.
    for (const { disk } of [primary, slow]) disk.syncMs = 2500
    send(primary, `SET ${key} 1`)
    world.run(5000)
    expect(primary.node.replication.isReplica()).toBe(false)
    expect(world.trace.filter(line => /try-failover|Manual failover/.test(line))).toEqual([])
  })
}

describe.each(Object.keys(SITES))('with %s', testSite)

test('with the timeouts of holdfast init, a hung disk costs no more', () => {
  expect(holdTrial(sentinelSite(appliance(['quorum-writes receipt'], 5000)), HANGS, 0)).toBeLessThan(3000)
})

test('a replica whose disk has recovered takes over from one that hangs', () => {
  const it = appliance(['quorum-writes receipt'])
  const [primary, ...replicas] = it.servers
  for (const { disk } of replicas) disk.hangs = 'at a sync'
  it.command(primary, 'SET k 1')
  it.world.run(4000)
  for (const { disk } of replicas) disk.repair()
  expect(holdTrial(sentinelSite(it), HANGS, 0)).toBeLessThan(3000)
})

describe('while a snapshot is being synced', () => {
  function syncing(config: string) {
    const it = new Trio(`appendfsync no\n${config}`)
    const [primary] = it.servers
    expect(it.ask(primary, 'RPUSH jobs one')).toBe(':1')
    primary.disk.syncMs = 5000
    it.ask(primary, 'BGSAVE')
    it.world.run(500)
    return { it, primary }
  }

  test('without quorum writes, a popped element does not wait for another thread', () => {
    const { it, primary } = syncing('')
    primary.disk.slowestMs = 1000
    const client = it.connect(primary)
    client.send('LPOP jobs')
    it.world.run(5)
    expect(client.replies).toEqual(['$3\r\none'])
  })

  test('a disk that fills refuses a write before it runs', () => {
    const { it, primary } = syncing('quorum-writes receipt')
    const { file } = primary.node.persistence.aof.progress
    // The simulated disk reserves nothing by itself.
    file.reserved = 0
    file.file.reserveNow = () => {
      throw new FileError('ENOSPC', 'No space left on device')
    }
    expect(it.ask(primary, 'SET a 1')).toBe('+OK')
    expect(it.ask(primary, 'SET b 1')).toMatch(/^-MISCONF/)
  })
})

test('sentinels with slow disks need one election', () => {
  const it = appliance(['quorum-writes receipt'])
  holdTrial(sentinelSite(it), DIES, 700)
  expect(it.sentinels.map(({ state }) => state.currentEpoch)).toEqual([1, 1, 1])
})

test.each([0, 1, 2])('a failover does not wait for sentinel %i, whose disk hangs', index => {
  const it = appliance([])
  it.sentinels[index].syncMs = 60_000
  it.servers[0].kill()
  it.world.run(1500)
  expect(it.primaries).toHaveLength(1)
})

test('of five servers, one whose disk hangs is not promoted', { tags: 'release' }, () => {
  const it = appliance(['quorum-writes receipt'], 1000, 5)
  const [, preferred] = it.servers
  it.command(preferred, 'CONFIG SET replica-priority 1')
  preferred.disk.hangs = 'at a sync'
  it.world.run(3000)
  expect(holdTrial(sentinelSite(it), DIES, 0)).toBeLessThan(1000)
})

test.each(['a slow disk', 'shutdown-successor'])(
  '%s makes the sentinels pass over their favourite',
  cause => {
    const it = appliance([])
    const [primary, favourite, other] = it.servers
    it.command(favourite, 'CONFIG SET replica-priority 1')
    it.command(primary, `CONFIG SET shutdown-successor ${other.host}:${SERVER_PORT}`)
    it.world.run(11_000)
    if (cause === 'a slow disk') for (const { disk } of [primary, favourite]) disk.syncMs = 2500
    it.command(primary, cause === 'a slow disk' ? 'SET a 1' : 'SHUTDOWN FAILOVER')
    it.world.run(5000)
    expect(it.primaries.map(({ host }) => host)).toEqual([other.host])
    expect(it.world.trace.filter(line => line.includes('+try-failover'))).toHaveLength(1)
  },
)

test.each([
  ['all disks hang', [], 3],
  ['no majority has a better disk', [], 2],
  ['disk-stall-timeout is 0', ['disk-stall-timeout 0'], 1],
])('the primary stays if %s', { tags: 'release' }, (_, directives, hung) => {
  const it = appliance(['quorum-writes receipt', ...directives])
  for (const { disk } of it.servers.slice(0, hung)) disk.hangs = 'at a sync'
  it.world.run(8000)
  expect(it.servers.map(({ node }) => node.quorum.state)).toEqual(['leader', 'follower', 'follower'])
  expect(it.world.trace.join()).not.toMatch(/Handing over|try-failover/)
})

describe('the state file', () => {
  /** Returns when `b` has begun to save a promise. */
  function promising() {
    const it = new Trio()
    const [, b, c] = it.servers
    b.disk.syncMs = 500
    it.ask(c, 'REPLICAOF NO ONE')
    it.world.run(50)
    return { it, b }
  }

  test('is not brought back by a save that QUORUM LEAVE overtakes', () => {
    const { it, b } = promising()
    const { memberId } = b.node.quorum
    expect([it.ask(b, 'QUORUM LEAVE'), b.disk.text('quorum.state')]).toEqual(['+OK', null])
    it.world.run(3000)
    // It may have saved the record again, under its new ID.
    const last = b.disk.text('quorum.state')?.trim().split('\n').at(-1)
    expect(JSON.parse(last ?? '{}').id).not.toBe(memberId)
  })

  test('has one line after a shutdown during a save, and the member is intact', () => {
    const { it, b } = promising()
    b.signal('SIGTERM')
    it.world.runUntil(() => b.exitCode === 0)
    expect(JSON.parse(b.disk.text('quorum.state')!)).toMatchObject({ epoch: 2, intact: true })
    expect(JSON.parse(b.disk.text('quorum.state')!).closedAt).toBe(b.node.server.replicationLog.end)
  })

  test.each(['{"format":1,"id', '\0\0\0}\n'])('is read without a torn last line: %j', torn => {
    const it = new Trio()
    const [, b] = it.servers
    const id = it.info(b, 'member_id')
    b.kill()
    b.disk.install('/quorum.state', b.disk.text('quorum.state') + torn)
    b.boot()
    it.until(b, 'state', 'follower')
    expect([id?.length, it.info(b, 'member_id')]).toEqual([40, id])
  })
})

test('no sync blocks a server that shares a user, rewrites its configuration and begins an append only file', () => {
  const it = new Trio('shared-config yes\nappendonly no')
  const [a] = it.servers
  const { blockingSyncs } = a.disk
  const lines = ['ACL SETUSER app on >secret', 'CONFIG REWRITE', 'CONFIG SET appendonly yes']
  expect(lines.map(line => it.ask(a, line))).toEqual(['+OK', '+OK', '+OK'])
  it.world.run(500)
  expect([a.node.persistence.aof.state, a.disk.blockingSyncs]).toEqual(['on', blockingSyncs])
})

test('on slow disks, no second replica wins on the bus while the first is saving its claim', () => {
  const it = new Scene(3, [], 9, 2000)
  const [primary, ...replicas] = it.a
  it.world.run(1500)
  for (const { disk } of it.servers) disk.syncMs = 1500
  primary.kill()
  it.world.run(20)
  replicas.find(({ log }) => !log.join().includes('Starting a failover'))!.pause(2600)
  it.world.run(16_000)
  expect(it.world.trace.filter(line => line.includes('election won'))).toHaveLength(1)
})

test('a primary does not hand over to replicas whose first base is still being written', () => {
  const it = appliance([])
  const [primary, ...replicas] = it.servers
  for (const replica of replicas) it.commands(replica, ['CONFIG SET appendonly no force yes'], 1000, () => {})
  it.world.run(100)
  for (const { disk } of it.servers) disk.syncMs = 2500
  for (const replica of replicas) it.command(replica, 'CONFIG SET appendonly yes')
  it.world.run(6000)
  expect(it.primaries.map(({ host }) => host)).toEqual([primary.host])
})

test('with appendfsync always and no file on the replicas, a primary whose disk hangs is replaced', () => {
  const it = appliance(['appendonly no', 'appendfsync always'])
  const [primary] = it.servers
  it.command(primary, 'CONFIG SET appendonly yes')
  it.world.run(500)
  primary.disk.hangs = 'at a sync'
  it.command(primary, 'SET a 1')
  it.world.run(3000)
  expect(it.primaries.map(({ host }) => host === primary.host)).toEqual([false])
})

test.each(['disk-stall-timeout 0', 'appendfsync no'])('and also with: %s', line => {
  const it = appliance(['appendfsync always'])
  const [primary] = it.servers
  for (const server of it.servers) it.command(server, `CONFIG SET ${line}`)
  it.world.run(100)
  it.command(primary, 'CONFIG SET appendfsync always')
  it.world.run(100)
  primary.disk.hangs = 'at a sync'
  it.command(primary, 'SET a 1')
  it.world.run(5000)
  expect(it.primaries.map(({ host }) => host === primary.host)).toEqual([false])
})
