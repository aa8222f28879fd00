/* A slot with a filter that is too large for one RESTORE moves, whatever happens between its chunks. */
import { expect, test } from 'vitest'
import { contents, leaked } from '../../unit/keyspace/snapshot-scene.ts'
import { VirtualClient } from '../world/client.ts'
import type { Machine } from '../world/machine.ts'
import { Scene } from './migration-scene.ts'

const dataOf = (server: Machine): string => contents(server.node.server.keyspace)

class FilterScene extends Scene {
  readonly before: string

  constructor(servers: 3 | 6, directives: string[] = []) {
    super(servers, directives)
    this.load(this.source, ['BF.RESERVE b 0.01 1000000', 'BF.MADD b one two', 'EXPIRE b 9000'])
    this.before = dataOf(this.source)
  }

  /** The target's replica. */
  get replica(): Machine {
    return this.servers[4]!
  }

  /** Stops the stream when the target has read some of the chunks. */
  beginAndHold(): void {
    const { keyspace } = this.target.node.server
    this.begin()
    for (let n = 0; n < 100_000 && keyspace.chunks.doubled() < 200_000; n++) this.world.run(0.01)
    this.world.network.cut(this.source.host, this.target.host)
    this.world.run(20)
    expect(keyspace.chunks.doubled()).toBeGreaterThan(0)
    expect(this.ask(this.target, 'KEYS *')).toBe('*0')
  }

  expectMoved(...servers: Machine[]): void {
    this.reach(this.source, 'success')
    this.world.run(500)
    for (const server of servers) expect([this.keysOf(server), dataOf(server)]).toEqual([1, this.before])
  }

  /** As if the target's replica were Redis. */
  ageReplica(): void {
    for (const peer of this.target.node.replication.primary.peers) peer.isHoldfast = false
  }
}

const hadChunks = (server: Machine): boolean => server.node.server.keyspace.chunks.loggedAt >= 0

test('a rewrite and a full sync between two chunks lose nothing', () => {
  const scene = new FilterScene(6, ['appendonly yes', 'aof-use-rdb-preamble no', 'enable-debug-command yes'])
  const { target, replica, world } = scene
  scene.beginAndHold()
  scene.ask(target, 'BGREWRITEAOF')
  scene.demand(target, 'DEBUG CHANGE-REPL-ID')
  const { stats } = target.node.server
  const { syncFull } = stats
  scene.ask(target, 'CLIENT KILL TYPE replica')
  scene.until(() => stats.syncFull > syncFull)
  world.run(1000)
  world.network.heal()
  scene.expectMoved(target, replica)
  expect([hadChunks(replica), replica.node.server.stats.divergences]).toEqual([true, 0])
  world.run(2000)
  target.kill()
  target.boot()
  scene.until(() => target.isReady)
  expect(dataOf(target)).toBe(scene.before)
})

test.each<[string, (scene: FilterScene) => void]>([
  ['it is cancelled', scene => scene.demand(scene.source, 'CLUSTER CANCELSLOTMIGRATIONS')],
  ['the target is full', ({ target }) => target.node.server.store.set([['maxmemory', '1']])],
  ["the target's replica takes over", scene => scene.demand(scene.replica, 'CLUSTER FAILOVER')],
  ['a replica comes that does not know chunks', scene => scene.ageReplica()],
  [
    'the target restarts',
    ({ target }) => {
      target.kill()
      target.boot()
    },
  ],
])('nothing is left of the chunks when %s', (_, disturb) => {
  const scene = new FilterScene(6, ['appendonly yes', 'appendfsync always'])
  const { source, target, replica, world } = scene
  scene.beginAndHold()
  disturb(scene)
  world.run(1000)
  world.network.heal()
  scene.until(() => scene.job(source)!.isOver && scene.keysOf(target) + scene.keysOf(replica) === 0)
  expect(dataOf(source)).toBe(scene.before)
  for (const { node } of [target, replica])
    expect([node.server.keyspace.chunks.doubled(), leaked(node.server.keyspace)]).toEqual([0, 0])
})

test.each<[string, (scene: FilterScene) => void]>([
  ['a replica does not know chunks', scene => scene.ageReplica()],
  ['the user may not send them', scene => scene.demand(scene.target, 'ACL SETUSER default -restore-finish')],
  [
    'the user may not name their list',
    scene => scene.demand(scene.target, 'ACL SETUSER default resetkeys ~b'),
  ],
  ['the file is for Redis', scene => scene.demand(scene.target, 'CONFIG SET rdb-dialect redis-8.8')],
])('the value is one RESTORE if %s', (_, prepare) => {
  const scene = new FilterScene(6, ['appendonly yes'])
  prepare(scene)
  scene.begin()
  scene.expectMoved(scene.target, scene.replica)
  expect(hadChunks(scene.target)).toBe(false)
})

test('a replica that does not know chunks does not continue from before one', () => {
  const scene = new FilterScene(6, ['repl-backlog-size 10mb'])
  const { target, world } = scene
  const { server, replication } = target.node
  const answer = (offset: number, capability: string): string => {
    const client = new VirtualClient(world, target.host)
    client.ask(`REPLCONF capa ${capability}`)
    const { syncPartialOk } = server.stats
    client.send(`PSYNC ${replication.history.id} ${offset + 1}`)
    world.run(5)
    client.close()
    return server.stats.syncPartialOk > syncPartialOk ? 'partial' : 'full'
  }
  const before = server.replicationLog.end
  scene.begin()
  scene.expectMoved(target)
  const after = server.replicationLog.end
  expect([answer(before, 'holdfast'), answer(after, 'eof'), answer(before, 'eof')]).toEqual([
    'partial',
    'partial',
    'full',
  ])
})
