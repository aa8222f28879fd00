/* Writes that the store or the archiver cannot take at once leave no gap. */
import { describe, expect, test } from 'vitest'
import { LATEST } from '../../../cli/core/flags/times.ts'
import { dataDigest } from '../../../server/keyspace/digest.ts'
import { flipped } from '../../support/small-files.ts'
import { stringAt } from '../checkers/data.ts'
import { deployment } from './deployment.ts'
import { restored } from './restored.ts'

function loading(config: string, count = 3) {
  const scene = deployment(`backup-buffer-size 1mb\nappendonly no\n${config}`, count)
  const { world, servers, ask, history } = scene
  const statuses = () => servers.filter(each => each.isRunning).map(({ node }) => node.backups.status())
  let written = 0
  return {
    ...scene,
    statuses,
    archiver: () => servers.find(({ node }) => node.backups.status().isArchiving),
    /** 1 MB a second. */
    load(ms, server = servers[0]) {
      for (const end = world.time.now + ms; world.time.now < end; world.run(100))
        expect(ask(`SET k${written} ${`${written++},`.repeat(50_000).slice(0, 100_000)}`, server)).toBe('+OK')
    },
    async expectWhole(primary = servers[0]) {
      world.run(16_000)
      for (const status of statuses()) expect(status).toMatchObject({ gaps: 0, problem: '', spooledBytes: 0 })
      expect(await (await history()).survey()).toMatchObject({ periods: { length: 1 }, damage: [] })
      const { keyspace } = (await restored(world)).server
      expect(dataDigest(keyspace)).toBe(dataDigest(primary.node.server.keyspace))
    },
  }
}

test('the log outlasts an outage of the store with a failover, and a flush in it is undone', async () => {
  const { trio, servers, store, ask, load, statuses, expectWhole, folder, world } =
    loading('quorum-writes receipt')
  store.faultFor = () => 'down'
  load(1500)
  ask('SET precious last')
  ask('FLUSHALL')
  load(1000)
  const own = folder()
  servers[0].kill()
  ask('REPLICAOF NO ONE', servers[2])
  trio.until(servers[2], 'state', 'leader')
  load(1500, servers[2])
  for (const { heldBytes, spooledBytes } of statuses()) {
    expect(heldBytes).toBeLessThan(2 ** 20)
    expect(spooledBytes).toBeGreaterThan(3_000_000)
  }
  expect([...servers[2].disk.root.names.keys()].filter(name => name.includes('spool'))).toEqual([])
  store.faultFor = () => null
  await expectWhole(servers[2])
  const undone = await restored(world, LATEST, { beforeFlush: true, folder: own })
  expect(stringAt(undone, 'precious')).toBe('last')
})

test('the primary goes on where an archiver has stopped that fell behind and was dropped', async () => {
  const { world, servers, ask, load, expectWhole } = loading('repl-backlog-size 16kb', 2)
  world.network.cut(servers[1].host, servers[0].host)
  load(2000)
  expect(ask('CLIENT KILL TYPE replica')).toBe(':1')
  load(500)
  world.network.heal()
  await expectWhole()
})

test('an archiver that lags is replaced, though it reports in time', async () => {
  const { world, ask, archiver, info, expectWhole } = loading('')
  const [first, address] = [archiver(), info().backup_archiver]
  ask('CLIENT PAUSE 9000 WRITE', first)
  for (let n = 0; n < 14; n++, world.run(500)) ask('INCR n')
  expect(info().backup_archiver).not.toBe(address)
  expect(Number(info().backup_age_seconds)).toBeLessThan(3)
  await expectWhole()
})

test.each([1, 3])('a store that seems empty while it is away needs no snapshot: %d servers', async count => {
  const { world, store, load, expectWhole } = loading('', count)
  world.run(count === 1 ? 55_000 : 0)
  store.faultFor = () => 'unmounted'
  load(1000)
  world.run(12_000)
  store.faultFor = () => null
  await expectWhole()
  expect(store.names('/snapshots/')).toHaveLength(1)
})

test('a value that is larger than the buffer is archived', async () => {
  const { ask, expectWhole } = loading('')
  ask(`SET large ${'x'.repeat(3_000_000)}`)
  await expectWhole()
})

test('such a value may take the spool many seconds, while the store is down', async () => {
  const { world, servers, store, ask, expectWhole } = loading('', 1)
  servers[0].disk.slowestMs = 400
  store.faultFor = () => 'down'
  ask(`SET large ${'x'.repeat(3_000_000)}`)
  world.run(10_000)
  store.faultFor = () => null
  await expectWhole()
})

test.each([1, 2, 3])('a slow store and a slow disk take turns: %d', async n => {
  const { servers, store, load, expectWhole } = loading('backup-spool-size 8mb', 1)
  servers[0].disk.slowestMs = 30 * n
  for (const slowestMs of [1500, 20, 700, 300]) {
    store.slowestMs = slowestMs
    load(1500)
  }
  store.slowestMs = 30
  await expectWhole()
})

test('a disk that hangs does not let the memory grow', () => {
  const { servers, store, load, statuses } = loading('', 1)
  servers[0].disk.slowestMs = 1e9
  store.faultFor = () => 'down'
  load(3500)
  expect(statuses()).toMatchObject([{ gaps: 1, heldBytes: expect.toSatisfy(bytes => bytes < 2 ** 20) }])
})

test('a start removes the scratch files of a crash, but not those of another port', () => {
  const { primary } = deployment()
  const own = `temp-backup-${primary.node.server.store.number('port')}`
  primary.kill()
  for (const name of [own, `${own}.part`, `${own}.spool`, 'temp-backup-1.part'])
    primary.disk.install(`/${name}`, 'left')
  primary.boot()
  expect([...primary.disk.root.names.keys()].filter(name => name.startsWith('temp-backup'))).toEqual([
    'temp-backup-1.part',
  ])
})

const HARMS = {
  'a flipped bit': inode =>
    (inode.content = Buffer.from(flipped(inode.content.toString('latin1'), 50_000), 'latin1')),
  'a lost tail': inode => (inode.content = inode.content.subarray(0, 50_000)),
  'a bad sector': inode => inode.unreadable.push([50_000, 50_512]),
}

describe.each(Object.entries(HARMS))('%s does not reach the store', (_, harm) => {
  async function expectRepaired({ world, primary, statuses }, server = primary) {
    world.run(16_000)
    expect(server.node.server.damage).toMatchObject({ count: 1, unrepaired: { size: 0 } })
    expect(statuses()[0].problem).toBe('')
    expect(dataDigest((await restored(world)).server.keyspace)).toBe(dataDigest(primary.node.server.keyspace))
  }

  test.each([1, 3])('from the spool of one of %d servers', async count => {
    const scene = loading('', count)
    scene.store.faultFor = () => 'down'
    scene.load(1000)
    const server = scene.archiver()
    harm(server.node.backups.held.spool.extents[0].file.inode)
    scene.store.faultFor = () => null
    await expectRepaired(scene, server)
    expect(scene.statuses()[0].gaps).toBe(count === 1 ? 1 : 0)
  })

  test('from the file of a snapshot', async () => {
    const scene = loading('rdbchecksum no\nrdbcompression no\nbackup-snapshot-interval 10s', 1)
    const file = () => scene.primary.disk.root.names.get('temp-backup-6379')
    scene.load(100)
    scene.primary.disk.syncMs = 50
    for (let n = 0; n < 3000 && !file(); n++) scene.world.run(20)
    harm(file())
    await expectRepaired(scene)
  })
})
