/* Atomic slot migrations between real nodes on virtual time. MIGRATION_SEEDS=n runs that many random ones. */
import { describe, expect, test } from 'vitest'
import { recover } from '../../../cli/jobs/cluster/recover.ts'
import { removeNodes } from '../../../cli/jobs/cluster/shrink.ts'
import { markerKey } from '../../../server/cluster/migration/marker-keys.ts'
import { keySlot, SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import { contents } from '../../unit/keyspace/snapshot-scene.ts'
import { VirtualClient } from '../world/client.ts'
import type { Machine } from '../world/machine.ts'
import { Scene, SLOT, times } from './migration-scene.ts'
import { clusterOf, idOf, PORT, slotOf } from './shards.ts'
import { useTool } from './tool.ts'
import { Writer } from './writer.ts'

const dataOf = (server: Machine): string => contents(server.node.server.keyspace)

test('every slot has a name for the marker key of release 0.1.0', () => {
  const slots = times(SLOT_COUNT, slot => keySlot(markerKey(slot), 0, markerKey(slot).length))
  expect(slots.findIndex((slot, n) => slot !== n)).toBe(-1)
})

test('values of every type arrive as they are, with the changes meanwhile, also at the replica', {
  tags: 'release',
}, () => {
  const scene = new Scene(6, ['enable-debug-command yes'])
  const { source, target, servers } = scene
  const words = (prefix: string): string => times(3000, n => `${n} ${prefix}${n}`.padEnd(40, '.')).join(' ')
  scene.fill()
  scene.load(source, [
    ...['RPUSH', 'SADD', 'HSET', 'ZADD'].map(name => `${name} {b}${name} ${words(name)}`),
    `SET {b}long ${'y'.repeat(300_000)} EX 1000`,
    'HEXPIRE {b}HSET 1000 FIELDS 1 7',
    'SEXPIRE {b}SADD 1000 MEMBERS 1 7',
    'BLESS SET {b}long NO-EVICT',
    ...times(5, n => `XADD {b}stream IDMP producer id${n} * field ${n}`),
    'XADD {b}stream 9999999999999-1 field deleted',
    'XGROUP CREATE {b}stream group 0',
    'XREADGROUP GROUP group consumer STREAMS {b}stream >',
    'XDEL {b}stream 9999999999999-1',
    'SET {f}other slot',
  ])
  scene.begin()
  scene.reach(source, 'snapshotting')
  source.node.server.store.set([['cluster-slot-migration-handoff-max-lag-bytes', '0']])
  scene.world.network.cut(source.host, target.host)
  scene.load(source, [
    ...['MULTI', 'LPOP {b}RPUSH 10', 'SPOP {b}SADD', 'RENAME {b}ZADD {b}renamed', 'EXEC'],
    ...['APPEND {b}long z', 'DEL {b}1', 'INCR {b}new', 'XCFGSET {b}stream IDMP-MAXSIZE 7'],
    "EVAL redis.call('hset',KEYS[1],'by','script') 1 {b}HSET",
  ])
  const [before, pending] = [dataOf(source), scene.ask(source, 'XPENDING {b}stream group')]
  scene.load(source, [`SET ${scene.keys[0]} stays`])
  scene.world.network.heal()
  scene.reach(source, 'success')
  scene.settle()
  scene.world.run(500)
  expect([dataOf(target), dataOf(servers[4]!)]).toEqual([before, before])
  expect(scene.ask(servers[4]!, 'DEBUG DIGEST')).toBe(scene.ask(target, 'DEBUG DIGEST'))
  expect(scene.ask(target, 'XPENDING {b}stream group')).toBe(pending)
  expect([scene.keysOf(source), scene.keysOf(servers[3]!)]).toEqual([1, 1])
  expect(scene.ask(source, 'GET {b}0')).toBe(`-MOVED ${SLOT} ${target.host}:${PORT}`)
  expect(scene.job(target)!.state).toBe('success')
})

test.each([
  ['noeviction', 'IDLETIME'],
  ['allkeys-lfu', 'FREQ'],
])('with %s, a key keeps its %s, and a consumer its times', { tags: 'release' }, (policy, use) => {
  const scene = new Scene(3, [`maxmemory-policy ${policy}`, 'lfu-log-factor 0', 'lfu-decay-time 0'])
  const { source, target } = scene
  const keys = ['{b}small', '{b}long', '{b}set', '{b}stream']
  scene.load(source, [
    'SET {b}small x EX 1000',
    `SET {b}long ${'y'.repeat(300_000)}`,
    `SADD {b}set ${times(9000, n => `member-${n}`).join(' ')}`,
    'XADD {b}stream * field value',
    'XGROUP CREATE {b}stream group 0',
    'XREADGROUP GROUP group busy STREAMS {b}stream >',
    'XGROUP CREATECONSUMER {b}stream group idle',
    ...keys.flatMap((key, n) => times(10 + n, () => `TOUCH ${key}`)),
  ])
  scene.world.run(20_000)
  const uses = (server: Machine): number[] =>
    keys.map(key => Number(scene.ask(server, `OBJECT ${use} ${key}`).slice(1)))
  const before = uses(source)
  const stream = scene.ask(source, 'XINFO STREAM {b}stream FULL')
  // That has been a use.
  before[3] = uses(source)[3]
  scene.begin()
  scene.reach(source, 'success')
  for (const [i, after] of uses(target).entries())
    expect(after - before[i]).toBeOneOf(use === 'FREQ' ? [0] : [0, 1])
  expect(before[0]).toBeGreaterThan(10)
  expect(scene.ask(target, 'XINFO STREAM {b}stream FULL')).toBe(stream)
})

test('a transaction during a migration is one in the log of the target, although it comes in pieces', () => {
  const scene = new Scene(6, ['repl-backlog-size 10mb'])
  const { source, target } = scene
  scene.fill()
  scene.begin()
  scene.reach(source, 'snapshotting')
  scene.world.network.cut(source.host, target.host)
  scene.load(source, ['MULTI', 'INCR {b}n', `APPEND {b}long ${'y'.repeat(300_000)}`, 'DECR {b}n', 'EXEC'])
  scene.load(source, ['INCR {b}n', 'MULTI', ...times(1000, () => 'INCR {b}n'), 'EXEC'])
  const log = target.node.server.replicationLog
  const from = log.end
  scene.world.network.heal()
  scene.reach(source, 'success')
  let text = ''
  while (from + text.length < log.end)
    text += Buffer.from(log.read(from + text.length, log.end - from - text.length)).toString('latin1')
  expect(text.match(/^(MULTI|EXEC|INCR|DECR|APPEND)/gm).join(' ')).toContain(
    'MULTI INCR APPEND DECR EXEC INCR',
  )
  expect(scene.ask(target, 'INCR {b}n')).toBe(':1002')
})

test('slots move to a target with an append only file, whose reply to WAITAOF has several lines', () => {
  const scene = new Scene(3, ['appendonly yes'])
  scene.fill()
  scene.begin()
  scene.until(() => scene.job(scene.source)!.isOver)
  expect(scene.job(scene.source)).toMatchObject({ outcome: 'success', message: '' })
})

test('the target neither shows, expires nor evicts what it imports', () => {
  const scene = new Scene(3, ['maxmemory-policy allkeys-lru'])
  const { source, target, world } = scene
  scene.load(source, ['SET {b}soon 1 PX 2000', 'HSETEX {b}hash PX 2000 FIELDS 1 soon 1'])
  scene.load(target, ['SET c own'])
  scene.begin()
  scene.reach(source, 'waiting-for-replicas')
  world.network.cut(target.host, source.host)
  scene.until(() => scene.keysOf(target) === 3)
  scene.load(source, ['PERSIST {b}soon', 'HPERSIST {b}hash FIELDS 1 soon'])
  const seen = ['DBSIZE', 'KEYS *', 'SCAN 0 COUNT 100', 'RANDOMKEY'].map(line => scene.ask(target, line))
  expect(
    seen.map(reply =>
      reply!
        .split('\r\n')
        .filter(line => !/^[*$]/.test(line))
        .join(),
    ),
  ).toEqual([':1', 'c', '0,c', 'c'])
  expect(scene.ask(target, `CLUSTER FLUSHSLOT ${SLOT}`)).toBe('-ERR Slot import in progress.')
  expect(scene.ask(target, `CLUSTER SETSLOT ${SLOT} IMPORTING ${idOf(source)}`)).toContain('is being moved')
  scene.demand(target, 'CONFIG SET maxmemory 1')
  world.run(500)
  scene.demand(target, 'CONFIG SET maxmemory 0')
  world.run(2500)
  expect(scene.keysOf(target)).toBe(2)
  world.network.heal()
  scene.reach(source, 'success')
  expect([scene.ask(target, 'TTL {b}soon'), scene.ask(target, 'HLEN {b}hash')]).toEqual([':-1', ':1'])
})

describe('a migration is rolled back, and can be repeated', () => {
  test.each<[string, (scene: Scene) => void, string]>([
    ['when it is cancelled', scene => scene.demand(scene.source, 'CLUSTER CANCELSLOTMIGRATIONS'), 'CANCEL'],
    ['when the target is flushed', scene => scene.demand(scene.target, 'FLUSHALL'), 'flushed'],
    ['when the target is full', ({ target }) => target.node.server.store.set([['maxmemory', '1']]), 'OOM'],
    [
      'when a slot is opened',
      s => s.demand(s.source, `CLUSTER SETSLOT 3001 MIGRATING ${idOf(s.target)}`),
      'opened',
    ],
    ['when the target falls silent', () => {}, 'repl-timeout'],
  ])('%s', (_, disturb, message) => {
    const scene = new Scene(3, ['repl-timeout 3'])
    const { source, target, world } = scene
    scene.fill()
    const before = dataOf(source)
    scene.begin()
    world.runUntil(() => scene.keysOf(target) > 1)
    world.network.cut(source.host, target.host)
    disturb(scene)
    world.run(message === 'repl-timeout' ? 4000 : 10)
    world.network.heal()
    scene.until(() => scene.job(source)!.isOver && scene.job(target)!.state === 'failed')
    expect(scene.job(source)!.message).toContain(message)
    expect([dataOf(source), scene.keysOf(target)]).toEqual([before, 0])
    expect(source.node.server.replicationLog.active).toBe(false)
    scene.demand(target, 'CONFIG SET maxmemory 0')
    scene.demand(source, 'CLUSTER SETSLOT 3001 STABLE')
    scene.begin()
    scene.reach(source, 'success')
    expect([dataOf(target), scene.keysOf(source)]).toEqual([before, 0])
  })
})

test.each([
  ['target', 'no room for more data'],
  ['source', 'no room for copies'],
] as const)(
  'a migration fails if the arena of its %s ends, and can be repeated',
  { tags: 'release' },
  (end, message) => {
    const scene = new Scene(3)
    const { source, target } = scene
    const { arena } = scene[end].node.server.keyspace
    const pushes = times(3000, () => `RPUSH {b}list x ${'y'.repeat(2000)}`)
    scene.load(source, pushes)
    scene.begin()
    if (end === 'target') {
      scene.until(() => scene.keysOf(target) > 0)
      arena.confine(0)
    } else {
      scene.reach(source, 'snapshotting')
      arena.confine(10 << 20)
      expect(scene.ask(source, 'LREM {b}list 0 x')).toBe(':3000')
    }
    scene.until(() => scene.job(source)!.isOver && scene.job(target)!.state === 'failed')
    expect(scene.job(source)!.message).toContain(message)
    expect([scene.keysOf(source), scene.keysOf(target)]).toEqual([1, 0])
    const before = dataOf(source)
    arena.confine(999 << 20)
    scene.begin()
    scene.reach(source, 'success')
    expect(dataOf(target)).toEqual(before)
  },
)

test('requests wait while the target of a handover is cut off, and no other requests do', () => {
  const scene = new Scene(3)
  const { source, target, servers, world } = scene
  scene.load(source, ['SET b old'])
  const client = new VirtualClient(world, source.host)
  scene.begin()
  scene.reach(target, 'claiming')
  scene.isolate(target)
  client.send('GET b')
  expect(scene.ask(source, `SET ${scene.keys[0]} served`)).toBe('+OK')
  world.run(5000)
  const moved = (to: Machine): string => `-MOVED ${SLOT} ${to.host}:${PORT}`
  expect([client.replies, scene.ask(target, 'SET b new')]).toEqual([[], '+OK'])
  world.network.heal()
  scene.reach(source, 'success')
  expect([client.replies, scene.ask(target, 'GET b')]).toEqual([[moved(target)], '$3\r\nnew'])
  expect(servers.map(each => scene.keysOf(each))).toEqual([1, 1, 0])
})

describe.each([false, true])('what the target has acknowledged stays (mixed: %s)', isMixed => {
  /** The target serves the slots, and nobody in the source's shard knows. */
  function handOverUnheard(scene: Scene, target: Machine, ...deaf: Machine[]): void {
    scene.load(scene.source, ['SADD b old'])
    scene.begin('3000 3999', scene.source, target)
    scene.reachClaim(target)
    scene.isolate(...deaf)
    expect(scene.ask(target, 'SADD b new')).toBe(':1')
  }

  function expectMoved(scene: Scene, target: Machine): void {
    scene.world.network.heal()
    scene.reach(target, 'success')
    scene.settle()
    expect([scene.owner('b')?.host, scene.ask(target, 'SCARD b')]).toEqual([target.host, ':2'])
    scene.until(() =>
      scene.servers.every(each => scene.keysOf(each) === Number(clusterOf(each).topology.isOfOurShard(SLOT))),
    )
  }

  test.each(['has other slots', 'has no other'])(
    'if the source takes a higher epoch, and the target %s',
    { tags: 'release' },
    kind => {
      const scene = new Scene(3, [], 1, isMixed)
      const target = kind === 'has no other' ? scene.join() : scene.target
      handOverUnheard(scene, target, scene.source)
      const { state } = clusterOf(scene.source)
      state.currentEpoch += 5n
      expect(scene.ask(scene.source, 'CLUSTER BUMPEPOCH')).toContain('BUMPED')
      expectMoved(scene, target)
    },
  )

  test("if the source's replica takes over, which does not serve the slots", () => {
    const scene = new Scene(6, [], 1, isMixed)
    const { source, target, servers, world } = scene
    const replica = servers[3]!
    handOverUnheard(scene, target, source, replica)
    clusterOf(replica).state.currentEpoch += 5n
    // It has not even heard which shard the target belongs to.
    for (const each of [target, servers[4]!]) {
      Object.assign(clusterOf(replica).node(idOf(each))!, { shardId: 'f'.repeat(40), hasToldShard: false })
    }
    scene.demand(replica, 'CLUSTER FAILOVER TAKEOVER')
    const client = new VirtualClient(world, replica.host)
    client.send('SADD b lost')
    world.run(500)
    expectMoved(scene, target)
    expect(client.replies).toEqual([`-MOVED ${SLOT} ${target.host}:${PORT}`])
  })

  test('if it dies, and its replica has the keys but has not heard of the claim', { tags: 'release' }, () => {
    const scene = new Scene(6, [], 1, isMixed)
    const { target, servers, world } = scene
    const replica = servers[4]!
    scene.load(scene.source, ['SADD b old'])
    scene.begin()
    scene.reachClaim()
    for (const server of servers) clusterOf(server).bus.droppedType = -2
    expect(scene.ask(target, 'SADD b new')).toBe(':1')
    world.run(10)
    target.kill()
    scene.demand(replica, 'CLUSTER FAILOVER TAKEOVER')
    for (const server of servers) clusterOf(server).bus.droppedType = -1
    scene.bootIn(target, 5000)
    expectMoved(scene, replica)
  })
})

test.each([false, true])('an offer follows its target to another address (mixed: %s)', isMixed => {
  const scene = new Scene(3, [], 1, isMixed)
  const { source, target, servers, world } = scene
  const other = servers[2]!
  scene.load(source, ['SET b old'])
  scene.begin()
  scene.reach(source, 'committing')
  for (const server of [target, other]) server.kill()
  scene.readdress(
    new Map([
      [target, other.host],
      [other, target.host],
    ]),
  )
  world.network.cut(source.host, target.host)
  clusterOf(source).bus.droppedType = -2
  for (const server of [target, other]) server.boot()
  world.run(500)
  world.network.heal()
  clusterOf(source).bus.droppedType = -1
  scene.reach(source, 'failed')
  scene.settle()
  expect(scene.ask(source, 'GET b')).toBe('$3\r\nold')
})

test('an export ends as soon as its silent target has been replaced', () => {
  const scene = new Scene(6, ['cluster-node-timeout 1000'])
  const { source, target, world } = scene
  scene.fill()
  scene.begin()
  scene.reach(source, 'snapshotting')
  scene.isolate(target)
  world.run(3000)
  expect(scene.job(source)!.message).toBe('The target has failed, or has become a replica')
})

test.each([false, true])(
  'an offer to a dead node is named, and ends when that is removed (mixed: %s)',
  { tags: 'release' },
  async isMixed => {
    const scene = new Scene(3, [], 1, isMixed)
    const { source, world } = scene
    const target = scene.join()
    scene.load(source, ['SET b old'])
    scene.begin('3000 3999', source, target)
    scene.reach(source, 'committing')
    target.kill()
    world.run(1000)
    expect(scene.job(source)!.state).toBe('committing')
    await expect(useTool(scene, cluster => recover(cluster, []))).rejects.toThrow(
      `If the target ${idOf(target)} is down, start it`,
    )
    await useTool(scene, cluster => removeNodes(cluster, [idOf(target)]))
    scene.reach(source, 'failed')
    expect([scene.ask(source, 'GET b'), scene.keysOf(source)]).toEqual(['$3\r\nold', 1])
  },
)

test('slots can move on, and back, as soon as they have arrived', () => {
  const scene = new Scene(6)
  const { source, target, servers } = scene
  scene.fill()
  const before = dataOf(source)
  for (const [from, to] of [
    [source, target],
    [target, source],
    [source, servers[2]!],
  ] as const) {
    scene.begin('3000 3999', from, to)
    for (let n = 0; n < 100_000 && scene.owner('b') !== to; n++) scene.world.run(0.1)
    scene.until(() => clusterOf(from).topology.owner(SLOT)?.id === idOf(to))
  }
  scene.reach(source, 'success')
  expect([dataOf(servers[2]!), scene.keysOf(source), scene.keysOf(target)]).toEqual([before, 0, 0])
})

test('a source that is cut off during the handover does not serve the slots again', () => {
  const scene = new Scene(3)
  const { source, target, world } = scene
  scene.load(source, ['SET b old'])
  const client = new VirtualClient(world, source.host)
  scene.begin()
  scene.reachClaim()
  scene.isolate(source)
  client.send('SET b lost')
  world.run(12_000)
  expect([scene.ask(target, 'SET b new'), client.replies]).toEqual(['+OK', []])
  world.network.heal()
  scene.reach(source, 'success')
  expect([scene.ask(target, 'GET b'), client.replies]).toEqual([
    '$3\r\nnew',
    [`-MOVED ${SLOT} ${target.host}:${PORT}`],
  ])
})

test('nodes export and import at the same time', () => {
  const scene = new Scene(3)
  const { servers } = scene
  const keys = ['b', 'c', 'a']
  const writers = keys.map(key => new Writer(scene, key, 3))
  scene.world.run(50)
  keys.forEach((key, i) => {
    const request = `CLUSTER MIGRATESLOTS SLOTSRANGE ${slotOf(key)} ${slotOf(key)} NODE ${idOf(servers[(i + 1) % 3]!)}`
    scene.command([servers[i]!, request])
  })
  scene.world.run(3000)
  for (const writer of writers) writer.stop()
  scene.settle()
  expect(keys.map(key => servers.indexOf(scene.owner(key)!))).toEqual([1, 2, 0])
  for (const each of writers)
    expect(each.missingFrom(scene.ask(scene.owner(each.key)!, `SMEMBERS ${each.key}`)!)).toEqual([])
})

test('a target that restarts from its files deletes what it had imported', () => {
  const scene = new Scene(3, ['appendonly yes', 'appendfsync always'])
  const { source, target, world } = scene
  scene.fill()
  scene.begin()
  scene.reach(source, 'waiting-for-replicas')
  target.kill()
  target.boot()
  scene.settle()
  world.run(200)
  expect(target.log.join('\n')).toContain('Cleaning up after an interrupted migration of 1000 slots')
  expect([scene.keysOf(source), scene.keysOf(target), clusterOf(target).topology.importing.size]).toEqual([
    300, 0, 0,
  ])
})

test('a shutdown saves although an export has the snapshot, and a source without slots follows its target', () => {
  const scene = new Scene(3, ['save 3600 1'])
  const { source, target, world } = scene
  scene.fill()
  scene.begin()
  scene.reach(source, 'snapshotting')
  world.network.cut(source.host, target.host)
  scene.ask(source, 'SHUTDOWN')
  world.network.heal()
  scene.settle()
  expect(scene.keysOf(source)).toBe(300)
  scene.begin(`0 ${scene.firstSlot(1) - 1}`)
  scene.reach(source, 'success')
  scene.settle()
  expect([scene.ask(source, 'DBSIZE'), source.node.replication.link.host]).toEqual([':300', target.host])
})

test('SYNCSLOTS runs nothing but permitted writes to the slots that it imports', () => {
  const scene = new Scene(3)
  const { source, target, world } = scene
  scene.demand(target, 'ACL SETUSER mover on nopass +cluster|syncslots +set ~{b}*')
  const { shardId } = clusterOf(target).topology.myself
  const ends = `${idOf(source)} ${'0'.repeat(40)} ${idOf(target)} ${shardId}`
  const attempt = (data: string, user = 'default'): string | null => {
    const client = new VirtualClient(world, target.host)
    client.ask(`AUTH ${user} any`)
    expect(client.ask(`CLUSTER SYNCSLOTS BEGIN ${ends} 3000-3999`)).toBe(
      user === 'mover' ? '+OK' : '+OK CHUNKS',
    )
    return client.ask(`CLUSTER SYNCSLOTS DATA ${data}`)
  }
  const resp = (...words: string[]): string =>
    `*${words.length}\r\n${words.map(word => `$${word.length}\r\n${word}\r\n`).join('')}`
  expect(attempt(resp('SET', '{b}1', 'x'), 'mover')).toBe('+OK')
  expect(attempt(resp('SET', 'b', 'x'), 'mover')).toContain('NOPERM')
  for (const words of [['FLUSHALL'], ['SET', 'c', 'x'], ['MSET', 'b', '1', 'c', '2'], ['GET', 'b']]) {
    expect(attempt(resp(...words))).toContain('is no write to the slots')
  }
  expect(attempt(resp('SET'))).toContain('wrong number of arguments')
  expect(attempt('*1\r\n!\r\n')).toContain('Protocol error')
  expect(scene.ask(target, 'CLUSTER SYNCSLOTS DATA x')).toBe('-ERR This connection imports no slots')
  expect(scene.ask(target, `CLUSTER SYNCSLOTS COMMIT ${ends} 3000`)).toMatch(/^\+ABORTED Protocol error/)
  scene.until(() => scene.keysOf(target) === 0)
})

test.each(times(Number(process.env.MIGRATION_SEEDS ?? 6), n => n + 1))(
  'one shard has all keys, whichever end is killed or fails over, and when (seed %i)',
  { tags: 'release' },
  seed => {
    const scene = new Scene(6, [], seed, seed % 6 > 2)
    const { world, servers } = scene
    scene.fill()
    const writer = new Writer(scene, 'b', 3)
    world.run(100)
    scene.begin()
    const states = ['snapshotting', 'waiting-for-replicas', 'committing', 'committing']
    scene.reach(scene.source, world.random.pick(states))
    world.run(world.random.below(8) ** 2 / 4)
    const side = seed % 2
    const isPlanned = seed % 3 === 0
    if (isPlanned) scene.command([servers[3 + side]!, 'CLUSTER FAILOVER'])
    else servers[side]!.kill()
    scene.bootIn(servers[side]!, 1000)
    world.run(300)
    writer.stop()
    scene.until(() => servers.every(server => server.isReady && scene.job(server)?.isOver !== false))
    scene.settle()
    scene.until(() => writer.isStopped)
    world.run(2500)
    const owner = scene.owner('b')!
    const counts = servers.map(server => (clusterOf(server).topology.isOfOurShard(SLOT) ? 301 : 0))
    expect(servers.map(server => scene.keysOf(server))).toEqual(counts)
    expect(scene.ask(owner, 'DBSIZE')).toBe(':301')
    // A killed primary takes with it what had not reached its replica.
    const lost = writer.missingFrom(scene.ask(owner, 'SMEMBERS b')!)
    expect(lost.length).toBeLessThanOrEqual(isPlanned ? 0 : 3)
  },
)

test('a migration ends although more data follows its wait for the replicas', () => {
  const scene = new Scene(3, ['appendonly yes', 'appendfsync no'])
  const { source, target } = scene
  scene.fill()
  scene.begin()
  scene.reach(source, 'waiting-for-replicas')
  scene.fill()
  expect(scene.job(source)!.state).toBe('waiting-for-replicas')
  scene.reach(source, 'success')
  expect([scene.keysOf(source), scene.keysOf(target)]).toEqual([0, 300])
})
