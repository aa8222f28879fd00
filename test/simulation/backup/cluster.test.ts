/* Restores of a cluster while its slots move, with clocks that differ. */
import { expect, test } from 'vitest'
import { LATEST } from '../../../cli/core/flags/times.ts'
import { ShardHistory } from '../../../cli/jobs/backups/shard-history.ts'
import { indexesIn } from '../../../cli/jobs/restore/indexes.ts'
import { stringAt } from '../checkers/data.ts'
import { idOf } from '../cluster/shards.ts'
import { KEY, Scene, SLOT } from '../cluster-quorum/scene.ts'
import { EPOCH_MS } from '../world/host.ts'
import { restored } from './restored.ts'

function archiving() {
  const scene = new Scene(2, ['backup-to s3://bucket'], 2)
  scene.demand(scene.a[0], `MSET ${KEY} 1 {${KEY}}deleted 1`)
  scene.demand(scene.b[0], 'SET a 2')
  scene.world.run(1000)
  scene.ask(scene.a[0], `DEL {${KEY}}deleted`)
  return scene
}

/** Of the first shard, when retention has deleted its snapshots before that time. */
async function firstMoment({ a, world }: Scene, sinceMs: number) {
  const { shardId } = a[0].node.cluster.state.myself
  for (const name of world.store.names(`${shardId}/snapshots/`))
    if (Number.parseInt(name.split('/')[2], 10) < sinceMs) world.store.objects.delete(name)
  const source = (await ShardHistory.allIn(world.store.forTools)).find(({ shard }) => shard === shardId)
  return restored(world, (await source.survey()).periods[0].fromMs - EPOCH_MS)
}

const MOVES = {
  atomically: scene => scene.migrate(scene.a[0], scene.b[0]),
  'key by key': scene => {
    scene.openSlot()
    scene.world.run(400)
    scene.demand(scene.a[0], `MIGRATE ${scene.b[0].host} 6379 ${KEY} 0 1000`)
    scene.world.run(400)
    for (const server of [scene.b[0], scene.a[0]])
      scene.demand(server, `CLUSTER SETSLOT ${SLOT} NODE ${idOf(scene.b[0])}`)
  },
}

test.each(
  Object.keys(MOVES).flatMap(how => [
    [how, 'a'],
    [how, 'b'],
  ]),
)(
  'a key that moves %s is in every moment once, when the clock of %s is ahead',
  { tags: 'release' },
  async (how, ahead) => {
    const scene = archiving()
    const { world } = scene
    world.run(200)
    scene[ahead][0].skewMs = 600
    const start = world.time.now
    MOVES[how](scene)
    world.run(3000)
    const warnings = []
    for (let ms = 200; ms < 1800; ms += 300) {
      const result = await restored(world, start + ms)
      expect([result.keys, stringAt(result, KEY)], `${ms} ms`).toEqual([2, '1'])
      warnings.push(...result.warnings)
    }
    if (ahead === 'b') expect(warnings[0]).toContain(`The slots ${SLOT} were moving`)
  },
)

test.each(
  Object.entries({
    ...MOVES,
    'in part': scene => {
      scene.openSlot()
      scene.world.run(4000)
      scene.demand(scene.a[0], `MIGRATE ${scene.b[0].host} 6379 ${KEY} 0 1000`)
    },
  }),
)("a slot that has moved %s is in the first moment of its source's history", async (_, move) => {
  const scene = new Scene(2, ['backup-to s3://bucket', 'backup-snapshot-interval 1s'], 2)
  const { world, a, b } = scene
  scene.demand(a[0], `SET ${KEY} 1`)
  // In its first seconds a primary takes only one snapshot.
  world.run(6000)
  b[0].skewMs = 3500
  move(scene)
  world.run(200)
  const movedMs = EPOCH_MS + world.time.now
  for (let n = 0; n < 20; n++) {
    scene.demand(a[0], `SET f ${n}`)
    world.run(100)
  }
  scene.ask(b[0], `MSET ${KEY} later {${KEY}}new later`)
  world.run(2000)
  const result = await firstMoment(scene, movedMs)
  expect([result.keys, stringAt(result, KEY)], 'the keys').toEqual([2, '1'])
  expect(result.warnings).toEqual([expect.stringContaining(`The slots ${SLOT} were moving`)])
})

test.each(['archives', 'dies'])(
  'a key that has left between a mark and the first snapshot is found or reported, if its target %s',
  async fate => {
    const scene = new Scene(2, ['backup-to s3://bucket', 'backup-snapshot-interval 1s'], 4)
    const { world, a, b } = scene
    scene.demand(a[0], `SET ${KEY} 1`)
    world.run(6000)
    b[0].skewMs = 3500
    const { archiver } = a[1].node.backups
    scene.demand(a[0], 'SET f 1')
    scene.reach(() => archiver.isSnapshotDue() && !archiver.isSnapshotting)
    scene.openSlot()
    scene.demand(a[0], `MIGRATE ${b[0].host} 6379 ${KEY} 0 1000`)
    expect(archiver.isSnapshotting, 'the snapshot comes after the key has left').toBe(false)
    const movedMs = EPOCH_MS + world.time.now
    if (fate === 'dies') for (const server of b) server.kill()
    world.run(3000)
    const result = await firstMoment(scene, movedMs)
    expect(stringAt(result, KEY)).toBe(fate === 'archives' ? '1' : '')
    if (fate === 'dies') expect(result.lacks.join()).toContain(`Keys that had left the slots ${SLOT}`)
  },
)

test('the flushes of all shards are undone together, and a later one of one shard alone', async () => {
  const scene = archiving()
  for (const server of scene.servers) {
    scene.demand(server, 'FLUSHALL')
    scene.world.run(1500)
  }
  expect((await restored(scene.world, LATEST, { beforeFlush: true })).keys).toBe(2)
  expect((await restored(scene.world)).keys).toBe(0)

  scene.demand(scene.b[0], 'SET a later')
  scene.demand(scene.a[0], `SET ${KEY} later`)
  scene.world.run(3000)
  scene.demand(scene.a[0], 'FLUSHALL')
  scene.world.run(1500)
  const result = await restored(scene.world, LATEST, { beforeFlush: true })
  expect([stringAt(result, KEY), stringAt(result, 'a')]).toEqual(['later', 'later'])
})

test.each(['keys', 'no keys'])('indexes come back, though a shard with %s dropped them first', async what => {
  const scene = archiving()
  const { world, a, b } = scene
  if (what === 'no keys') scene.ask(a[0], `DEL ${KEY}`)
  scene.ask(a[0], 'FT.CREATE i SCHEMA t TAG')
  world.run(1500)
  scene.ask(a[0], 'FT.ALIASADD alias i')
  for (const [primary] of [a, b]) {
    world.run(1500)
    scene.demand(primary, 'FLUSHALL')
  }
  world.run(1500)
  const indexesAt = async (beforeFlush: boolean) =>
    indexesIn((await restored(world, LATEST, { beforeFlush })).metadata).flatMap(({ requests }) => requests)
  expect((await indexesAt(true)).map(words => words.join(' '))).toEqual([
    'FT.CREATE i SCHEMA t TAG',
    'FT.ALIASADD alias i',
  ])
  expect(await indexesAt(false)).toEqual([])
})

test('a shard whose history has ended, or is gone, is named', { tags: 'release' }, async () => {
  const { world, b } = archiving()
  world.run(1500)
  world.store.faultFor = host => (host === b[0].host ? 'down' : null)
  world.run(26_000)
  expect(await restored(world)).toMatchObject({ keys: 2, lacks: [expect.stringContaining('are older')] })
  await expect(restored(world, world.time.now)).rejects.toThrow('is outside the history of the shard')
  for (const name of world.store.names(b[0].node.cluster.state.myself.shardId))
    world.store.objects.delete(name)
  await expect(restored(world)).rejects.toThrow('No shard has a backup of the slots 8192-16383')
  expect((await restored(world, LATEST, { isPartial: true })).keys).toBe(1)
})

test('the backups of a former shard go after the retention, and those of a stranger stay', () => {
  const scene = new Scene(
    2,
    ['backup-to s3://bucket', 'backup-retention 20s', 'backup-snapshot-interval 2s'],
    2,
  )
  const { world } = scene
  const name = `${'f'.repeat(40)}/snapshots/1-${'0'.repeat(16)}-1-1-1-1.00000000`
  const strangers = name.replaceAll('f', 'e')
  const fact = `${'f'.repeat(40)}/facts/${EPOCH_MS}-with-${scene.a[0].node.cluster.state.myself.shardId}`
  for (const each of [name, strangers, fact]) world.store.objects.set(each, Buffer.alloc(0))
  world.run(15_000)
  expect(world.store.objects.has(name)).toBe(true)
  world.run(40_000)
  expect(world.store.objects.has(name)).toBe(false)
  expect(world.store.objects.has(strangers)).toBe(true)
})
