/* Whose history it is in clusters, and in stores of 0.3.0. */

import { expect, test } from 'vitest'
import { LATEST } from '../../../cli/core/flags/times.ts'
import { Owners } from '../../../cli/jobs/backups/owners.ts'
import { unstamped } from '../../support/small-files.ts'
import { stringAt } from '../checkers/data.ts'
import { KEY, Scene } from '../cluster-quorum/scene.ts'
import { EPOCH_MS, PROCESS } from '../world/host.ts'
import { BRIEF, deployment, MODEST, SMALL } from './deployment.ts'
import { restored } from './restored.ts'

const UNDO = { beforeFlush: true }
const CHANGEABLE = 'enable-protected-configs yes'

function cluster(...more: string[]) {
  const scene = new Scene(2, ['backup-to s3://bucket', SMALL, ...more], 2)
  const { world, servers } = scene
  const churn = seconds => {
    for (let n = 0; n < seconds; n++, world.run(1000))
      for (const [at, key] of scene.keys.entries()) scene.ask(servers[at], `SET ${key} ${'x'.repeat(10_000)}`)
  }
  const folder = () => servers[0].node.backups.status().folder
  const precious = async (atMs, more = {}) =>
    stringAt(await restored(world, atMs, { folder: folder(), ...more }), KEY)
  scene.demand(servers[0], `SET ${KEY} yes`)
  world.run(2000)
  return { scene, world, servers, churn, folder, precious, store: world.store }
}

function asOfEarlierRelease({ objects }): void {
  for (const [name, content] of [...objects]) {
    objects.delete(name)
    if (!name.includes('/facts/')) objects.set(name.replace(/^main\.\w+/, 'main'), content)
  }
}

test.each(['was empty', 'was not flushed'])(
  'a shard that %s keeps the moment of the flush',
  { tags: 'release' },
  async how => {
    const { scene, servers, churn, precious } = cluster()
    if (how !== 'was empty') churn(10)
    for (const server of how === 'was empty' ? servers : [servers[0]]) scene.demand(server, 'FLUSHALL')
    churn(25)
    expect(await precious(LATEST, UNDO)).toBe('yes')
  },
)

test('all shards keep the moment before one of them started empty', async () => {
  const { world, servers, churn, folder, precious } = cluster('appendonly no', 'backup-max-size 320kb')
  churn(8)
  const beforeMs = (await restored(world, LATEST, { folder: folder() })).fromMs
  servers[0].kill()
  world.run(1000)
  servers[0].boot()
  world.run(3000)
  churn(30)
  expect(await precious(beforeMs)).toBe('yes')
})

test('a cluster that is wiped in place reads its former history, and keeps it for the retention', {
  tags: 'release',
}, async () => {
  const { scene, world, servers, store, churn, folder, precious } = cluster('backup-retention 60s')
  const [former, stopMs] = [store.names(''), world.time.now]
  for (const server of servers) {
    server.kill()
    server.replaceDisk(['cluster-enabled yes', ...scene.setup.directives].join('\n'))
  }
  scene.form()
  churn(3)
  expect(await restored(world, LATEST, { folder: folder() })).toMatchObject({ keys: 2 })
  churn(40)
  expect(await precious(stopMs)).toBe('yes')
  churn(30)
  expect(former.filter(name => store.objects.has(name))).toEqual([])
})

test.each(['this release', '0.3.0'])(
  'a second cluster leaves a stopped one of %s alone',
  { tags: 'release' },
  async release => {
    const { scene, world, servers, store, precious } = cluster()
    for (const server of servers) server.kill()
    world.run(100)
    if (release === '0.3.0') asOfEarlierRelease(store)
    const names = store.names('')
    const staging = scene.addServer(BRIEF)
    staging.boot()
    world.run(500)
    scene.demand(staging, 'CLUSTER ADDSLOTSRANGE 0 16383')
    for (let n = 0; n < 70; n++, world.run(1000)) scene.ask(staging, `SET ${KEY} staging`)
    expect(store.names('')).toEqual(expect.arrayContaining(names))
    expect(await precious(LATEST)).toBe('yes')
    await expect(restored(world)).rejects.toThrow('choose one with --history')
  },
)

/** Starts the stopped servers' files at other addresses. Returns how to go back, as if from a copy. */
function elsewhere(scene, servers) {
  const names = ['backup.state', 'nodes.conf'].flatMap(name => [name, `${name}.twin`])
  const homes = servers.map(({ host, disk }) => ({ host, texts: names.map(name => disk.text(name)) }))
  const moved = (text: string) =>
    servers.reduce((all, { host }) => all.replaceAll(`${host}:`, `${host}0:`), text)
  for (const { disk } of servers) disk.install('/nodes.conf', moved(unstamped(disk.text('nodes.conf'))))
  scene.readdress(new Map(servers.map(server => [server, `${server.host}0`])))
  for (const server of servers) server.boot()
  scene.world.run(3000)
  return () => {
    for (const [at, server] of servers.entries()) {
      server.kill()
      for (const [n, name] of names.entries()) server.disk.install(`/${name}`, homes[at].texts[n])
      scene.readdress(new Map([[server, homes[at].host]]))
    }
    for (const server of servers) server.boot()
    scene.world.run(3000)
  }
}

test('a copy of the directories of a stopped cluster has its own history, and deletes none', {
  tags: 'release',
}, async () => {
  const { scene, world, servers, store, churn, folder, precious } = cluster('enable-protected-configs yes')
  const flush = () => {
    for (const server of servers) scene.demand(server, 'FLUSHALL')
    world.run(1500)
  }
  flush()
  for (const server of servers) server.kill()
  world.run(100)
  const names = store.names('')
  const goBack = elsewhere(scene, servers)
  for (const server of servers) scene.demand(server, `CONFIG SET ${BRIEF.replaceAll('\n', ' ')}`)
  const staging = folder()
  churn(20)
  expect(await precious(LATEST, UNDO)).toBe('yes')
  scene.demand(servers[0], `SET ${KEY} staging`)
  flush()
  expect(store.names('')).toEqual(expect.arrayContaining(names))
  const ofStaging = store.names(`${staging}/snapshots/`).slice(-1)
  goBack()
  churn(25)
  expect(await precious(LATEST, UNDO)).toBe('yes')
  expect(await precious(LATEST, { ...UNDO, folder: staging })).toBe('staging')
  expect(store.names('')).toEqual(expect.arrayContaining(ofStaging))
  await expect(restored(world)).rejects.toThrow(/--history: \w{10} \(.* or \w{10}\.\w{8} \(/)
})

test('a copy of a stopped cluster without its backup.state files deletes nothing', async () => {
  const { scene, world, servers, store, churn, folder, precious } = cluster('enable-protected-configs yes')
  const original = folder()
  for (const server of servers) server.kill()
  world.run(100)
  const names = store.names('')
  for (const server of servers) {
    for (const name of ['backup.state', 'backup.state.twin']) server.disk.root.names.delete(name)
    server.boot()
  }
  world.run(3000)
  for (const server of servers) scene.demand(server, `CONFIG SET ${BRIEF.replaceAll('\n', ' ')}`)
  scene.demand(servers[0], `SET ${KEY} staging`)
  churn(40)
  expect(store.names('')).toEqual(expect.arrayContaining(names))
  expect(await precious(LATEST, { folder: original })).toBe('yes')
  expect((await Owners.of(store.forTools)).histories).toHaveLength(1)
})

test.each(['a command', 'its file'])('a replica that %s detaches spares the stopped original', async how => {
  const { world, servers, primary, store, ask, churn, precious } = deployment(CHANGEABLE, 2)
  const trial = servers[1]
  primary.kill()
  world.run(2000)
  const names = store.names('')
  if (how === 'a command') ask('REPLICAOF NO ONE', trial)
  else {
    trial.kill()
    trial.disk.install(
      PROCESS.configFile,
      `protected-mode no\nappendonly yes\nbackup-to s3://bucket\n${CHANGEABLE}`,
    )
    trial.boot()
  }
  world.run(3000)
  expect(ask(`CONFIG SET ${BRIEF.replaceAll('\n', ' ')}`, trial)).toBe('+OK')
  ask('SET precious trial', trial)
  churn(40, trial)
  expect(store.names('')).toEqual(expect.arrayContaining(names))
  primary.boot()
  churn(5)
  expect(await precious()).toBe('yes')
})

test('a replica that archives keeps what its primary would keep', () => {
  const { trio, store, info, churn } = deployment('')
  const names = store.names('/snapshots/')
  const trial = trio.add(BRIEF)
  churn(30)
  expect(info(trial).backup_archiving).toBe('1')
  expect(store.names('')).toEqual(expect.arrayContaining(names))
})

test('a failover by hand keeps one history, however late the former primary follows', async () => {
  const { world, servers, store, ask, info, folder, churn, precious } = deployment('', 2)
  const [next, beforeMs] = [servers[1], world.time.now]
  churn(3)
  ask('REPLICAOF NO ONE', next)
  churn(20)
  ask(`REPLICAOF ${next.host} 6379`)
  ask('SET precious changed', next)
  churn(20, next)
  expect(folder()).toBe(folder(next))
  expect(info(next).backup_gaps).toBe('0')
  expect((await Owners.of(store.forTools)).histories).toHaveLength(1)
  expect(await precious(beforeMs)).toBe('yes')
  expect(await precious()).toBe('changed')
})

test("a sentinel's failover keeps the folder", () => {
  const { trio, world, servers, primary, info, folder, churn } = deployment('', 2)
  const former = folder()
  trio.watch()
  primary.kill()
  world.runUntil(() => servers[1].log.join().includes('MASTER MODE enabled'))
  churn(5, servers[1])
  expect(info(servers[1])).toMatchObject({ backup_history: former, backup_archiving: '1' })
})

test('a shard that is added to a copy does not join it to the original', async () => {
  const { scene, world, servers, store } = cluster()
  for (const server of servers) server.kill()
  elsewhere(scene, servers)
  const added = scene.addServer()
  added.boot()
  world.run(500)
  scene.demand(added, `CLUSTER MEET ${servers[0].host} 6379`)
  world.run(2000)
  scene.migrate(servers[0], added)
  world.run(2000)
  added.kill()
  servers[1].kill()
  added.boot()
  world.run(5000)
  const [{ head }] = (await Owners.of(store.forTools)).histories
  expect(head.folders.map(({ name }) => name.length).sort()).toEqual([40, 49, 49])
})

test.each([1, 2])(
  'a cluster of which %d shards move keeps its history for the retention',
  { tags: 'release' },
  async count => {
    const { scene, world, servers, store, churn, folder, precious } = cluster('backup-retention 40s', MODEST)
    const [former, stopMs] = [folder(), world.time.now]
    for (const server of servers.slice(0, count)) server.kill()
    elsewhere(scene, servers.slice(0, count))
    churn(count === 1 ? 3 : 20)
    expect(await precious(stopMs)).toBe('yes')
    expect((await Owners.of(store.forTools)).histories).toHaveLength(1)
    churn(70)
    expect(store.names(`${former}/`)).toEqual([])
    expect((await restored(world)).keys).toBe(3)
  },
)

test('a cluster goes on in the folders of 0.3.0, and keeps their undo point', async () => {
  const { scene, world, servers, store, churn, precious } = cluster()
  scene.demand(servers[0], 'FLUSHALL')
  world.run(1500)
  asOfEarlierRelease(store)
  for (const server of servers) {
    server.kill()
    server.boot()
    world.run(3000)
    expect((await Owners.of(store.forTools)).histories).toHaveLength(1)
  }
  churn(30)
  // The history of the other shard breaks off before the flush.
  expect(await precious(LATEST, { ...UNDO, isPartial: true })).toBe('yes')
})

/** Stopped after a flush. A rolling upgrade leaves `main` in `backup.state`. */
function earlierRelease(count: number, isRolling = false) {
  const scene = deployment(isRolling ? '' : SMALL, count)
  scene.ask('FLUSHALL')
  scene.world.run(1500)
  for (const server of scene.servers) {
    const state = unstamped(server.disk.text('backup.state')).replace(/^\S+/, 'main')
    server.kill()
    server.disk.install('/backup.state', isRolling ? state : '')
    server.disk.root.names.delete('backup.state.twin')
  }
  scene.world.run(100)
  asOfEarlierRelease(scene.store)
  return scene
}

test.each([
  ['that is rolling', 3, 0],
  ['with a stop', 3, 0],
  ['while the store is down', 3, 1],
  ['and a restart while the store is down', 1, 2],
])('the history of 0.3.0 goes on after an upgrade %s', { tags: 'release' }, async (how, count, starts) => {
  const { world, servers, store, churn, precious, history } = earlierRelease(count, how.includes('rolling'))
  store.faultFor = () => (starts > 0 ? 'down' : null)
  for (let n = 0; n < Math.max(1, starts); n++, world.run(3000)) {
    for (const server of servers) {
      if (n > 0) server.kill()
      server.boot()
    }
  }
  store.faultFor = () => null
  churn(25)
  expect(await precious(LATEST, UNDO)).toBe('yes')
  expect((await (await history()).survey()).damage).toEqual([])
})

test('a deployment that has shared the folder of 0.3.0 leaves it, and deletes nothing there', async () => {
  const { world, servers, store, ask, other, folder, churn, precious } = earlierRelease(1, true)
  const names = store.names('')
  const staging = other(BRIEF)
  staging.disk.install('/backup.state', unstamped(staging.disk.text('backup.state')).replace(/^\S+/, 'main'))
  staging.kill()
  staging.boot()
  world.run(1000)
  churn(70, staging)
  for (const line of ['SET precious staging', 'FLUSHALL']) ask(line, staging)
  expect(store.names('')).toEqual(expect.arrayContaining(names))
  servers[0].boot()
  world.run(1500)
  expect(folder()).not.toBe(folder(staging))
  expect(await precious(LATEST, UNDO)).toBe('yes')
})

test('the first new primary of a rolling upgrade leaves the folder of 0.3.0 without a gap', async () => {
  const { trio, world, servers, store, ask, info, folder, history } = earlierRelease(3, true)
  for (const server of servers) server.boot()
  world.runUntil(() => servers[0].node?.backups)
  // Like that release, it has no folder of its own.
  servers[0].node.backups.parts.folderChoice.ownSuffix = ''
  world.run(3000)
  expect(folder()).toBe('main')
  ask('FAILOVER')
  world.runUntil(() => info().role === 'slave')
  const next = servers.find(server => info(server).role === 'master')
  for (let n = 0; n < 30; n++, world.run(100)) trio.ask(next, 'INCR n')
  expect(store.names(`${folder(next)}/snapshots/`)).toHaveLength(1)
  expect(folder(next)).toMatch(/^main\./)
  expect(servers.map(server => info(server).backup_gaps)).toEqual(['0', '0', '0'])
  expect(await (await history()).survey()).toMatchObject({ periods: { length: 2 }, damage: [] })
})

test('staging with copied files does not inherit what production has inherited', async () => {
  const { world, primary, other, folder, precious } = earlierRelease(1)
  primary.boot()
  world.run(70_000)
  const staging = other(BRIEF, 'main elsewhere')
  world.run(13_000)
  await expect(precious(LATEST, { ...UNDO, folder: folder(staging) })).rejects.toThrow('has no FLUSHALL')
  expect(await precious(LATEST, UNDO)).toBe('yes')
})

test('a history with two heirs stays for the longer retention', () => {
  const { world, primary, store, other, state, folder, churn } = deployment('backup-retention 10s')
  const former = folder()
  primary.kill()
  const staging = other(BRIEF, state())
  primary.replaceDisk('backup-to s3://bucket\n')
  primary.boot()
  churn(70, staging)
  world.run(1000)
  expect(store.names(`${former}/snapshots/`)).not.toEqual([])
})

test('a host that joins another deployment later does not bring its history along', async () => {
  const { store, primary, other, folder } = deployment('')
  const place = store.names('-place-')[0].split('-').at(-1)
  primary.kill()
  store.objects.set(`${folder(other(''))}/facts/${EPOCH_MS + 86_400_000}-place-${place}`, Buffer.alloc(0))
  expect((await Owners.of(store.forTools)).histories).toHaveLength(2)
})
