/* Undo points among restores, failovers, wrong clocks and a store that fails. */
import { expect, test } from 'vitest'
import { LATEST } from '../../../cli/core/flags/times.ts'
import { Lane } from '../../../server/backup/lane.ts'
import { Pruning } from '../../../server/backup/retention.ts'
import { request } from '../world/client.ts'
import { EPOCH_MS } from '../world/host.ts'
import { deployment, MODEST, MODEST_BYTES, SMALL } from './deployment.ts'

const UNDO = { beforeFlush: true }

/** What the server sees of `restore --replace`. Returns the time that undoes it. */
function replace({ trio, primary }, number: number, sourceMs: number): number {
  const client = trio.connect(primary)
  const words = `${`${number}`.padStart(8, '0')} ${EPOCH_MS + Math.floor(sourceMs)}`
  client.write(request(['REPLCONF', 'RESTORE-BEGIN', words]))
  for (const line of ['FLUSHALL', `MSET precious ${number} a 1 b 2`]) client.send(line)
  client.write(request(['REPLCONF', 'RESTORE-END', words]))
  trio.world.runUntil(() => client.replies.length === 4)
  const undoMs = Number(client.replies[0].slice(1)) - EPOCH_MS
  client.close()
  return undoMs
}

function flushCache({ trio, primary, churn }, times: number): void {
  for (let n = 0; n < times; n++, churn(2))
    trio.connect(primary).sendAtOnce(['SELECT 1', 'SET cached 1', 'FLUSHDB'])
}

test('the states before the first and the last of many wrong restores stay, and the last source', async () => {
  const scene = deployment(MODEST)
  const { world, churn, precious, bytes } = scene
  flushCache(scene, 12)
  churn(4)
  const [sources, undos] = [[], []]
  for (let n = 0; n < 10; n++, churn(4)) {
    sources.push(world.time.now - 2000)
    undos.push(replace(scene, n, sources[n]))
  }
  churn(10)
  expect(await precious(undos[0])).toBe('yes')
  expect([await precious(undos[9]), await precious(sources[9])]).toEqual(['8', '8'])
  expect(bytes()).toBeLessThan(MODEST_BYTES)
})

test('routine flushes do not displace an accident that is neither the greatest nor the last', async () => {
  const scene = deployment(MODEST)
  const { world, ask, churn, precious } = scene
  ask('MSET c 1 d 1 e 1')
  ask('FLUSHALL')
  flushCache(scene, 12)
  ask('MSET precious second a 1')
  ask('FLUSHALL')
  const flushMs = world.time.now + 500
  churn(4)
  flushCache(scene, 6)
  expect(await precious(flushMs, UNDO)).toBe('second')
})

test('the list of flushes does not grow with those whose history is deleted', () => {
  const scene = deployment('backup-max-size 16kb')
  flushCache(scene, 60)
  expect(scene.store.names('/flushes/').length).toBeLessThan(35)
})

test.each([
  ['no', 'before'],
  ['no', 'after'],
  ['receipt', 'before'],
  ['receipt', 'after'],
])('with quorum-writes %s, a flush just %s a failover can be undone later', async (mode, when) => {
  const { trio, world, servers, ask, churn, folder, precious, history } = deployment(
    `${SMALL}\nquorum-writes ${mode}`,
    3,
  )
  churn(6)
  if (when === 'before') ask('FLUSHALL')
  world.run(20)
  servers[0].kill()
  ask('REPLICAOF NO ONE', servers[1])
  ask(`REPLICAOF ${servers[1].host} 6379`, servers[2])
  if (mode !== 'no') trio.until(servers[1], 'state', 'leader')
  if (when === 'after') ask('FLUSHALL', servers[1])
  churn(30, servers[1])
  expect(await precious(LATEST, { ...UNDO, folder: folder(servers[1]) })).toBe('yes')
  expect(await (await history()).survey()).toMatchObject({ periods: { length: 2 }, damage: [] })
})

test('snapshots of a second primary do not pass for the one that an undo needs', async () => {
  const { trio, world, servers, ask, churn, precious } = deployment('backup-max-size 160kb', 2)
  trio.failOverTo(servers[1])
  churn(16, servers[1])
  ask('FLUSHALL')
  servers[1].kill()
  world.run(1000)
  churn(40)
  expect(await precious(LATEST, UNDO)).toBe('yes')
})

/** Its next pass of retention will cut a hole after an undo point. */
function overgrown(count = 1) {
  const scene = deployment('backup-snapshot-interval 2s\nenable-protected-configs yes', count)
  scene.churn(4)
  scene.ask('FLUSHALL')
  scene.churn(10)
  const limit = () => {
    for (const server of scene.servers) scene.ask('CONFIG SET backup-max-size 32kb force yes', server)
  }
  return { ...scene, limit }
}

test.each([1, 3])('a lower limit makes room in a store that takes nothing (%i servers)', async count => {
  const { world, store, limit, bytes, churn, precious, history, info } = overgrown(count)
  const full = bytes()
  store.faultFor = (_, verb) => (verb === 'put' ? 'down' : null)
  churn(12)
  limit()
  world.run(25_000)
  expect(bytes()).toBeLessThan(0.9 * full)
  expect(await precious(LATEST, UNDO)).toBe('yes')
  store.faultFor = () => null
  world.run(20_000)
  expect((await (await history()).survey()).damage).toEqual([])
  expect(info().backup_status).toBe('ok')
})

test.each([
  ['a year ahead for a moment', 365 * 86_400_000, 0],
  ['set back by 30 s', -30_000, -30_000],
  ['set back by 70 s', -70_000, -70_000],
  ['set forward by an hour', 3_600_000, 3_600_000],
])('an undo point outlasts a clock that is %s', async (_, firstMs, thenMs) => {
  const { world, primary, ask, churn, precious, bytes, history, info } = deployment(MODEST)
  churn(8)
  ask('FLUSHALL')
  churn(10)
  primary.skewMs = firstMs
  churn(4)
  primary.skewMs = thenMs
  churn(110)
  world.run(3000)
  expect(await precious(LATEST, UNDO)).toBe('yes')
  expect(bytes()).toBeLessThan(MODEST_BYTES)
  expect((await (await history()).survey()).damage).toEqual([])
  expect(info().backup_status).toBe('ok')
})

test('retention that is interrupted at any request leaves a sound store, and the next pass ends it', async () => {
  const { world, store, info, folder, precious, history } = overgrown()
  const nowMs = EPOCH_MS + world.time.now
  const situation = {
    ...{ nowMs, currentMs: nowMs, retentionMs: 1e9, intervalMs: 2000, bytesMax: 32_768, growthBytes: 0 },
    ...{ isSole: false, timeline: info().backup_timeline, live: [folder()] },
  }
  const lane = {
    follow: Lane.prototype.follow,
    *ask(...request) {
      return yield request
    },
  }
  /** Returns whether it has ended within so many changes. */
  async function prune(changes: number): Promise<boolean> {
    const pass = new Pruning(lane, folder(), situation, { notice() {}, warning() {} }).run()
    for (let step = pass.next(); !step.done;) {
      const [verb, ...rest] = step.value
      if (verb !== 'list' && changes-- === 0) return false
      step = pass.next(await store.forTools[verb](...rest))
    }
    return true
  }
  // Parts without a snapshot, and old facts, go with a later snapshot.
  const left = () => store.names('').filter(name => !/parts|facts/.test(name))
  const before = new Map(store.objects)
  await prune(Infinity)
  const expected = left()
  expect((await (await history()).survey()).periods).toHaveLength(2)
  for (let changes = 0, hasEnded = false; !hasEnded; changes++) {
    store.objects.clear()
    for (const [name, content] of before) store.objects.set(name, content)
    hasEnded = await prune(changes)
    expect((await (await history()).survey()).damage).toEqual([])
    await prune(Infinity)
    expect(left(), `after ${changes}`).toEqual(expected)
  }
  expect(await precious(LATEST, UNDO)).toBe('yes')
})
