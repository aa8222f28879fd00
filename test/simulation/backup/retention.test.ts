/* What retention keeps, and whose history a deployment reads and deletes. */
import { expect, test } from 'vitest'
import { LATEST } from '../../../cli/core/flags/times.ts'
import { Owners } from '../../../cli/jobs/backups/owners.ts'
import { EPOCH_MS } from '../world/host.ts'
import { BRIEF, deployment, MODEST, MODEST_BYTES, SMALL } from './deployment.ts'
import { restored } from './restored.ts'

test.each([
  ['alone', SMALL, 1],
  ['with quorum writes', `${SMALL}\nquorum-writes receipt`, 3],
])('the state before a flush outlasts the window, whose shortness is told: %s', async (_, config, count) => {
  const { world, primary, ask, churn, precious, bytes, problems, history } = deployment(config, count)
  expect(problems(primary)).toEqual([])
  ask('FLUSHALL')
  const flushMs = world.time.now
  churn(40)
  expect(await precious(LATEST, { beforeFlush: true })).toBe('yes')
  expect(bytes()).toBeLessThan(200_000)
  expect(problems(primary)).toEqual(['backup-window-short'])
  expect(await (await history()).survey()).toMatchObject({ periods: { length: 2 }, damage: [] })
  expect(await (await history()).hasGapAfter(EPOCH_MS + flushMs)).toBe(false)
  await expect(precious(flushMs + 14_000)).rejects.toThrow('is outside the history')
})

test('an undo point goes when the retention has passed', async () => {
  const { ask, churn, precious, history } = deployment(
    `${SMALL}\nbackup-retention 30s\nbackup-snapshot-interval 5s`,
  )
  ask('FLUSHALL')
  churn(28)
  expect(await precious(LATEST, { beforeFlush: true })).toBe('yes')
  churn(12)
  expect(await (await history()).survey()).toMatchObject({ periods: { length: 1 }, damage: [] })
})

test('constant flushes stay within the bound, and the greatest and the last are kept', async () => {
  const { world, ask, churn, precious, store, bytes } = deployment(MODEST)
  let mostBytes = 0
  store.onChange = () => (mostBytes = Math.max(mostBytes, bytes()))
  const flushOften = () => {
    for (let n = 0; n < 25; n++, churn(2)) ask('FLUSHALL')
  }
  flushOften()
  ask('MSET precious greatest a 1 b 1 c 1 d 1')
  ask('FLUSHALL')
  const greatestMs = world.time.now + 500
  churn(2)
  flushOften()
  ask('SET precious last')
  ask('FLUSHALL')
  churn(15)
  expect(await precious(greatestMs, { beforeFlush: true })).toBe('greatest')
  expect(await precious(LATEST, { beforeFlush: true })).toBe('last')
  expect(mostBytes).toBeLessThan(MODEST_BYTES)
})

test('the state before a start without data is kept from that start on, however long the stop was', async () => {
  const config = `appendonly no\nsave ""\n${SMALL}\nbackup-retention 60s\nbackup-snapshot-interval 2s`
  const { world, primary, churn, lastMarkMs, precious } = deployment(config)
  const stopMs = await lastMarkMs()
  primary.kill()
  world.run(600_000)
  primary.boot()
  world.run(1000)
  churn(50)
  expect(await precious(stopMs)).toBe('yes')
  churn(25)
  await expect(precious(stopMs)).rejects.toThrow('is outside the history')
})

test('a wiped deployment reads its former history, and keeps it for the retention', async () => {
  const { trio, world, primary, store, folder, churn, precious, history } = deployment(
    `${SMALL}\nbackup-retention 70s`,
  )
  const [former, stopMs] = [folder(), world.time.now]
  primary.kill()
  trio.wipe(primary)
  world.run(600_000)
  primary.boot()
  world.run(1000)
  churn(60)
  expect(await precious(stopMs)).toBe('yes')
  expect(await (await history()).survey()).toMatchObject({ periods: { length: 2 }, damage: [] })
  churn(20)
  expect(store.names(former)).toEqual([])
})

test('an earlier history shares the limit, and keeps its undo point and its last moment', async () => {
  const { trio, world, primary, store, ask, churn, precious, bytes } = deployment(MODEST)
  let mostBytes = 0
  store.onChange = () => (mostBytes = Math.max(mostBytes, bytes()))
  ask('FLUSHALL')
  ask('SET precious later')
  churn(25)
  const stopMs = world.time.now
  primary.kill()
  trio.wipe(primary)
  primary.boot()
  world.run(1000)
  churn(30)
  expect([await precious(stopMs, { beforeFlush: true }), await precious(stopMs)]).toEqual(['yes', 'later'])
  expect(mostBytes).toBeLessThan(MODEST_BYTES)
})

test('wipe after wipe stays within the bound, and keeps the largest history', async () => {
  const { trio, world, primary, store, churn, lastMarkMs, precious } = deployment('backup-max-size 16kb')
  churn(2)
  const stopMs = await lastMarkMs()
  for (let n = 0; n < 40; n++) {
    primary.kill()
    trio.wipe(primary)
    primary.boot()
    world.run(1000)
  }
  churn(20)
  expect(new Set(store.names('/snapshots/').map(name => name.split('/')[0])).size).toBeLessThan(20)
  expect(await precious(stopMs)).toBe('yes')
})

test.each([
  ['configuration', 'runs'],
  ['configuration', 'is stopped'],
  ['directory', 'runs'],
  ['directory', 'is stopped'],
])('a copy of the %s deletes nothing of production, which %s', async (copied, production) => {
  const { world, primary, store, ask, folder, churn, precious, other, state } = deployment('')
  ask('FLUSHALL')
  world.run(1500)
  const [own, names] = [folder(), store.names('')]
  if (production !== 'runs') primary.kill()
  const staging = other(BRIEF, copied === 'directory' ? state() : undefined)
  churn(70, staging)
  for (const line of ['SET precious staging', 'FLUSHALL']) ask(line, staging)
  expect(store.names(own)).toEqual(expect.arrayContaining(names))
  expect(store.names(`-from-${own}`)).toHaveLength(copied === 'directory' ? 1 : 0)
  if (production !== 'runs') primary.boot()
  world.run(1500)
  expect(folder()).toBe(own)
  expect(await precious(LATEST, { beforeFlush: true })).toBe('yes')
  expect(await precious(LATEST, { beforeFlush: true, folder: folder(staging) })).toBe('staging')
  await expect(restored(world)).rejects.toThrow(`choose one with --history: ${own} (10.0.1.1:6379 in /,`)
})

test('new servers that have had no keys are no choice', async () => {
  const { world, primary, store, other } = deployment('')
  primary.kill()
  other('')
  expect((await Owners.of(store.forTools)).histories).toHaveLength(2)
  expect((await restored(world)).keys).toBe(3)
})

test('a replica that is made a primary beside its own deletes nothing, and its flush is not ours', async () => {
  const { trio, world, store, ask, info, churn, precious } = deployment('', 2)
  const staging = trio.add(BRIEF)
  world.run(2000)
  ask('FLUSHALL')
  world.run(1500)
  const names = store.names('')
  for (const line of ['REPLICAOF NO ONE', 'SET precious staging', 'FLUSHALL']) ask(line, staging)
  churn(40, staging)
  expect(store.names('')).toEqual(expect.arrayContaining(names))
  expect([info().backup_status, info(staging).backup_status]).toEqual(['ok', 'ok'])
  expect(await precious(LATEST, { beforeFlush: true })).toBe('yes')
})

test('two primaries that a failover has left report each other, and delete nothing', () => {
  const { trio, world, store, info, churn } = deployment('', 2)
  const rival = trio.add(BRIEF)
  churn(2)
  world.run(1500)
  const names = store.names('')
  trio.failOverTo(rival)
  churn(40, rival)
  expect(store.names('')).toEqual(expect.arrayContaining(names))
  expect(info(rival).backup_problem).toContain('Another primary archives to')
})

test('a primary that is cut off takes its successor for no rival', () => {
  const { trio, world, servers, primary, churn } = deployment('quorum-writes receipt', 3)
  churn(16)
  trio.isolate(primary)
  world.run(3000)
  trio.elect(servers[1])
  churn(8, servers[1])
  expect(primary.log.join()).toContain('this server archives')
  expect(primary.log.join()).not.toContain('Another primary archives to')
})

test('a store that refuses to delete is a failure on the primary, and no reason for another archiver', () => {
  const { world, store, info, churn } = deployment(SMALL, 3)
  const archiver = info().backup_archiver
  store.faultFor = (_, verb) => (verb === 'remove' ? 'down' : null)
  churn(25)
  expect(info()).toMatchObject({
    backup_status: 'err',
    backup_problem: 'Old backups cannot be deleted. The store is down',
    backup_archiver: archiver,
  })
  store.faultFor = () => null
  world.run(18_000)
  expect(info().backup_status).toBe('ok')
})

test('a gap is counted once on every server, and what led to a flush in it is kept', async () => {
  const { world, primary, servers, store, ask, info, churn, precious, problems } = deployment(
    `backup-max-size 400kb\nbackup-buffer-size 1mb\nbackup-spool-size 1mb`,
    3,
  )
  const beforeMs = world.time.now - 1300
  world.run(12_000)
  store.faultFor = () => 'hanging'
  ask('FLUSHALL')
  for (let n = 0; n < 10; n++, world.run(300)) ask(`SET churn ${'x'.repeat(300_000)}`)
  expect(problems(primary)).toEqual(['backup-failing', 'backup-gap'])
  store.faultFor = () => null
  churn(40)
  expect(servers.map(server => info(server).backup_gaps)).toEqual(['1', '1', '1'])
  expect(problems(primary)).toEqual(['backup-gap', 'backup-window-short'])
  await expect(precious(LATEST, { beforeFlush: true })).rejects.toThrow(/with the flush at \S+ is missing/)
  expect(await precious(beforeMs)).toBe('yes')
})

test('10 MiB a second are one object a second', () => {
  const { world, store, ask } = deployment('appendonly no')
  const line = `SET churn ${'x'.repeat(2 ** 20)}`
  const [before, startMs] = [store.objects.size, world.time.now]
  for (let n = 0; n < 40; n++, world.run(100)) ask(line)
  expect(store.objects.size - before).toBeLessThanOrEqual(Math.ceil((world.time.now - startMs) / 1000))
})

test('a restart of all is no gap, also for a replica that then gets marks from before it', () => {
  const { world, primary, servers, info, churn } = deployment('appendonly yes\nquorum-writes receipt', 3)
  churn(6)
  servers[2].signal('SIGTERM')
  churn(6)
  for (const server of [primary, servers[1]]) server.signal('SIGTERM')
  world.run(3000)
  for (const server of servers) server.boot()
  world.run(10_000)
  expect(info()).toMatchObject({ sync_full: '0', sync_partial_ok: '2', backup_status: 'ok' })
  expect(servers.map(server => info(server).backup_gaps)).toEqual(['0', '0', '0'])
})

test('a restart of all is no gap if the new primary has first copied a mark from before it', async () => {
  const { trio, world, primary, servers, ask, info, churn, precious } = deployment('quorum-writes receipt', 3)
  churn(6)
  servers[2].signal('SIGTERM')
  world.run(100)
  ask('SET precious still')
  world.run(200)
  for (const server of [primary, servers[1]]) server.signal('SIGTERM')
  world.run(3000)
  for (const server of servers.slice(1)) server.boot()
  world.run(2000)
  trio.elect(servers[2])
  primary.boot()
  world.run(10_000)
  expect(servers[2].log.join()).toContain('copying the data of')
  expect(info(servers[2]).backup_status).toBe('ok')
  expect(servers.map(server => info(server).backup_gaps)).toEqual(['0', '0', '0'])
  expect(await precious()).toBe('still')
})

test('a primary that has just restarted lets a replica go on with the history', async () => {
  const { trio, world, primary, servers, ask, info, churn, history } = deployment('quorum-writes receipt', 3)
  churn(6)
  const snapshot = info().backup_last_snapshot_time
  servers[2].signal('SIGTERM')
  world.run(100)
  ask('SET precious still')
  world.run(200)
  primary.kill()
  world.run(100)
  servers[2].boot()
  world.run(2000)
  trio.elect(servers[2])
  churn(6, servers[2])
  expect(Number(snapshot)).toBeGreaterThan(0)
  expect(info(servers[2])).toMatchObject({ backup_status: 'ok', backup_last_snapshot_time: snapshot })
  expect(await (await history()).survey()).toMatchObject({ periods: { length: 1 }, damage: [] })
})

test('a primary that restarts and is elected again learns from its replicas how far the history goes', async () => {
  const { trio, world, primary, servers, ask, info, churn, history, precious } = deployment(
    'quorum-writes receipt',
    3,
  )
  churn(6)
  trio.restart(primary)
  trio.until(primary, 'state', 'leader')
  ask('SET precious still')
  world.run(5000)
  expect(servers.map(server => info(server).backup_gaps)).toEqual(['0', '0', '0'])
  expect(await (await history()).survey()).toMatchObject({ periods: { length: 1 }, damage: [] })
  expect(await precious()).toBe('still')
})
