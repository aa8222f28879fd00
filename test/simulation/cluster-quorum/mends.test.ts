/* What random runs have found, step by step. test/rules/areas/quorum-finds.ts has the mend that each needs. */
import { expect, test } from 'vitest'
import type { Operation } from '../../../cli/core/operation/operation.ts'
import { addReplica } from '../../../cli/jobs/cluster/grow.ts'
import { moveByKeys } from '../../../cli/jobs/cluster/legacy-move.ts'
import { recover } from '../../../cli/jobs/cluster/recover.ts'
import { clusterOf, idOf, PORT } from '../cluster/shards.ts'
import { startTool, useTool } from '../cluster/tool.ts'
import { VirtualClient } from '../world/client.ts'
import { isServing, KEY, ONE, Scene, SLOT } from './scene.ts'

const MODE = 'quorum-writes receipt'

test('keys that an accepted loss brings back to the source of a migration are not left there', () => {
  const it = new Scene(2, [MODE, 'appendonly no'])
  const [source, target] = [it.a[0], it.b[0]]
  for (const line of [`SET ${KEY} 1`, 'SAVE']) it.demand(source, line)
  it.migrate(source, target)
  it.until(() => it.job(source).state === 'success')
  it.world.run(500)
  for (const server of it.a) server.losePower()
  for (const server of it.a) server.boot()
  it.world.run(3000)
  it.demand(source, 'QUORUM ACCEPT-LOSS')
  it.heal()
  expect(it.ask(source, 'CLUSTER NODES'), 'the slot is open for fix').toContain(`[${SLOT}-<-${idOf(target)}]`)
})

test('a key whose move an accepted loss has undone in both shards never reads as missing', async () => {
  const it = new Scene(2, [MODE, 'appendonly no'])
  const [source, target] = [it.a[0], it.b[0]]
  for (const line of [`SET ${KEY} 1`, 'SAVE']) it.demand(source, line)
  it.migrate(source, target)
  it.until(() => it.job(source).state === 'success')
  it.world.run(500)
  for (const server of it.servers) server.losePower()
  for (const server of it.servers) server.boot()
  it.world.run(3000)
  for (const server of [target, source]) {
    it.demand(server, 'QUORUM ACCEPT-LOSS')
    it.until(() => isServing(server))
    for (const ms of [0, 1000]) {
      it.world.run(ms)
      for (const line of [`GET ${KEY}`, `APPEND ${KEY} 2`])
        expect(it.ask(target, line)).toMatch(/^-TRYAGAIN .*"holdfast cluster fix 10\./)
    }
    expect(it.ask(target, 'SET a 1'), 'another slot').toBe('+OK')
  }
  await useTool(it, cluster => recover(cluster, []))
  expect(it.ask(it.owner(KEY), `GET ${KEY}`)).toBe(ONE)
  expect(it.ask(it.owner(KEY), `SET {${KEY}}new 1`)).toBe('+OK')
})

test('long after an accepted loss, a member that has missed a migration makes nobody refuse keys', () => {
  const it = new Scene(3, [MODE, 'appendonly no', 'cluster-require-full-coverage no'])
  const [[source, other, late], [target]] = [it.a, it.b]
  for (const server of it.b) server.losePower()
  for (const server of it.b) server.boot()
  it.world.run(3000)
  it.demand(target, 'QUORUM ACCEPT-LOSS')
  it.heal()
  it.demand(source, `SET ${KEY} 1`)
  it.world.run(1000)
  it.cut([late], [source, other])
  it.migrate(source, target)
  it.until(() => it.job(source).state === 'success')
  source.kill()
  it.world.run(2000)
  expect(clusterOf(target).state.strays.told.get(idOf(late))).toBe(`?${SLOT}-${SLOT}`)
  expect(it.ask(target, `SET {${KEY}}new 1`)).toBe('+OK')
})

test.each([
  ['has the directive', 'receipt', 3],
  ['hears another member', 'no', 2],
])('an empty newcomer that has never heard its primary does not take over if it %s', (_, mode, dead) => {
  const it = new Scene(2)
  const id = idOf(it.a[0])
  const newcomer = it.addServer(`quorum-writes ${mode}`)
  for (const server of it.a.slice(0, dead)) server.kill()
  newcomer.boot()
  it.until(() => newcomer.isReady)
  it.demand(newcomer, `CLUSTER MEET ${it.b[0].host} ${PORT}`)
  it.world.run(4000)
  it.demand(newcomer, `CLUSTER REPLICATE ${id}`)
  for (const way of ['TAKEOVER', 'FORCE'])
    expect(it.ask(newcomer, `CLUSTER FAILOVER ${way}`)).toContain('has not joined the sync set')
})

test('fix finds the latest data at a former primary that has not become a replica', async () => {
  const it = new Scene(2, [MODE, 'appendonly no'])
  const [former, ...others] = it.a
  it.demand(former, `SET ${KEY} 1`)
  it.isolate(former)
  const successor = it.successorOf(former)
  it.world.run(500)
  for (const server of others) server.losePower()
  for (const socket of [...it.world.network.sockets]) socket.reset()
  for (const server of others) server.boot()
  it.world.network.heal()
  it.world.run(5000)
  await useTool(it, cluster => recover(cluster, [idOf(successor)]))
  it.heal()
  expect(it.ask(it.owner(KEY), `GET ${KEY}`), 'the last copy').toBe(ONE)
})

test('a newcomer meets nodes again that have forgotten it', async () => {
  const it = new Scene(1)
  const [primary] = it.a
  const newcomer = it.addServer()
  newcomer.boot()
  it.until(() => newcomer.isReady)
  it.demand(newcomer, `CLUSTER MEET ${primary.host} ${PORT}`)
  it.settle()
  for (const server of it.a) it.ask(server, `CLUSTER FORGET ${idOf(newcomer)}`)
  // The ban of a forgotten node ends.
  it.world.run(62_000)
  await useTool(it, cluster => addReplica(cluster, { host: newcomer.host, port: PORT }, idOf(primary)))
  expect(it.ask(primary, 'CLUSTER NODES')).toContain(idOf(newcomer))
})

test('a primary does not stay paused for a replica that has died', () => {
  const it = new Scene()
  const [primary, replica] = it.a
  it.command([replica, 'CLUSTER FAILOVER'])
  it.reach(() => primary.node.server.pauses.until > 0)
  replica.kill()
  const writer = new VirtualClient(it.world, primary.host)
  writer.send(`SET ${KEY} 1`)
  it.world.run(1000)
  expect(writer.replies, 'the replies within a second').toEqual(['+OK'])
})

test('a primary hands over for its disk again, soon after a handover that succeeded', () => {
  const it = new Scene(2, [MODE, 'disk-stall-timeout 400'])
  const [primary] = it.a
  for (const round of ['first', 'second']) {
    primary.disk.hangs = 'at a sync'
    it.command([primary, `SET ${KEY} 1`])
    it.world.run(3000)
    expect(it.leaderOf(0)?.host, `the leader after the ${round} hang`).not.toBe(primary.host)
    primary.disk.repair()
    it.heal()
    it.elect(primary, '')
    it.heal()
    it.world.run(200)
  }
})

test('a slot whose move fails after a failover of its source is still served', async () => {
  const it = new Scene()
  const [[source, successor], [target]] = [it.a, it.b]
  it.demand(source, `MSET {${KEY}}gone 1 {${KEY}}here 1`)
  it.openSlot()
  it.demand(source, `MIGRATE ${target.host} ${PORT} {${KEY}}gone 0 1000`)
  it.onRequest = (_, words) => {
    if (words.includes('MIGRATING'))
      it.world.time.after(20, () => it.command([successor, 'CLUSTER FAILOVER']))
  }
  const move = async (op: Operation) => {
    const view = await op.cluster()
    const [from, to] = [source, target].map(end => view.nodes.find(({ id }) => id === idOf(end)))
    await moveByKeys(op, view, from, to, SLOT)
  }
  const failure = startTool(it, move, 2000).catch(error => error.message)
  await it.world.pass(20_000)
  const client = new VirtualClient(it.world, target.host)
  client.ask('ASKING')
  expect(client.ask(`GET {${KEY}}gone`), 'the key that has moved').toBe(ONE)
  expect(await failure).toContain('It stays open, and is served by both')
})

test('a leader hands over although its disk hangs before the bus has heard of it', () => {
  const it = new Scene(3)
  const [barred, leader, last] = it.a
  it.demand(barred, 'CONFIG SET cluster-replica-no-failover yes')
  it.command([leader, 'CLUSTER FAILOVER'])
  it.reach(() => leader.log.some(line => line.includes('taking over the shard')))
  leader.disk.hangs = 'at a sync'
  it.world.run(5000)
  expect(it.ask(last, `SET ${KEY} 1`)).toBe('+OK')
  expect(it.ask(it.b[0], `GET ${KEY}`)).toBe(`-MOVED ${SLOT} ${last.host}:${PORT}`)
  leader.disk.repair()
  it.heal()
  expect(it.ask(last, `GET ${KEY}`)).toBe(ONE)
})

test('a replica whose own request was lost takes over when its primary asks', () => {
  const it = new Scene(2, [MODE, 'disk-stall-timeout 400'])
  const [primary, ...replicas] = it.a
  const { bus } = clusterOf(primary)
  bus.droppedType = -2
  for (const replica of replicas) it.demand(replica, 'CLUSTER FAILOVER')
  it.world.run(5)
  bus.droppedType = -1
  primary.disk.hangs = 'at a sync'
  it.command([primary, `SET ${KEY} 1`])
  it.until(() => primary.log.some(line => line.includes('Handing over')))
  it.world.run(200)
  expect(replicas.some(isServing), 'a replica serves').toBe(true)
})

test('slots do not stay paused for a target that has lost power and is back', () => {
  const scene = new Scene(2, ['quorum-writes receipt'], 6, 5000)
  const [[source], [target], { world }] = [scene.a, scene.b, scene]
  scene.migrate(source, target)
  scene.reach(() => scene.job(source)!.state === 'waiting-for-replicas')
  scene.demand(source, `SET ${KEY} 1`)
  scene.reach(() => scene.job(source)!.state === 'paused')
  world.network.cut(target.host, source.host)
  world.run(5)
  expect(scene.job(source)!.state).toBe('paused')
  target.losePower()
  scene.heal()
  world.run(1000)
  expect(scene.job(source)!.message).toBe('Lost the target')
})

test.each([
  ['receipt', 1, 3_600_000],
  ['receipt', 2, -60_000],
  ['no', 1, -60_000],
  ['no', 2, 3_600_000],
])('with quorum-writes %s, the election passes over replica %i, whose clock differs', (mode, n, skewMs) => {
  const it = new Scene(3, [`quorum-writes ${mode}`])
  it.demand(it.a[0], `SET ${KEY} 1 EX 600`)
  it.a[n].skewMs += skewMs
  it.world.run(4000)
  it.a[0].kill()
  const isPrimary = ({ node }) => !node.replication.isReplica()
  it.until(() => it.a.slice(1).some(isPrimary))
  expect(it.a.slice(1).map(isPrimary)).toEqual([n === 2, n === 1])
})

test('a migration that is ordered before a restarted source leads does not hide its offer', () => {
  const it = new Scene(3, [MODE, 'cluster-require-full-coverage no'])
  const [[source, ...replicas], [target]] = [it.a, it.b]
  it.demand(source, `SET ${KEY} 1`)
  it.migrate(source, target)
  it.reach(() => it.job(source).state === 'committing')
  it.cut([...it.b, ...it.nodesOf(2)], it.a)
  for (const server of it.a) server.kill()
  source.boot()
  it.until(() => source.isReady)
  expect(it.migrate(source, target)).toBe('+OK')
  for (const server of replicas) server.boot()
  it.until(() => source.node.slotMigrations.isRecovered)
  expect([...source.node.server.migratingKeys.pausedSlots], 'the target may have the slot').toEqual([SLOT])
  it.heal()
  it.until(() => it.ask(it.owner(KEY), `GET ${KEY}`) === ONE)
})
