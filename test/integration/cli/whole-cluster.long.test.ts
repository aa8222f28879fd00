/* The tools that handle all data of a cluster, with databases other than 0. The tests share its state. */
import { copyFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Redis } from 'ioredis'
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test } from 'vitest'
import { startAppliance, startServer } from '../../../cli/library/index.ts'
import { slotOfDatabase } from '../../../shared/bytes/key-slot.ts'
import { at, directory, holdfast, launch, mistake } from './tool.ts'

const LIBRARY = "#!lua name=shop\nredis.register_function('one', function() return 1 end)"
/** 1 is in the second of three shards, 3 in the first, and 4 in the third. */
const DATABASES = [0, 1, 3, 4]
const config = { 'warm-up': 'no', 'backup-to': join(directory, 'history') }
const options = { replicas: 0, quorumWrites: 'no', downAfterMs: 600_000, timeoutMs: 120_000 } as const
const cluster = await startAppliance({ ...options, shards: 3, config })
const single = await startServer({ config: { 'warm-up': 'no' }, timeoutMs: 120_000 })
afterAll(() => Promise.all([cluster.stop(), single.stop()]))
const node = at(cluster.servers[0]!)

const connections: Redis[] = []
afterEach(() => {
  for (const redis of connections.splice(0)) redis.disconnect()
})

function connect(url: string, db = 0): Redis {
  const redis = new Redis(url, { db, protocol: 2, retryStrategy: null })
  connections.push(redis)
  return redis
}

async function contentsOf(url: string): Promise<Record<string, unknown>> {
  const all: Record<string, unknown> = {}
  for (const db of DATABASES) {
    const redis = connect(url, db)
    for (const key of await redis.keys('*'))
      all[`${db} ${key}`] =
        (await redis.type(key)) === 'hash' ? await redis.hgetall(key) : await redis.get(key)
  }
  return { ...all, libraries: await connect(url).call('FUNCTION', 'LIST') }
}

async function spoil(url: string): Promise<void> {
  for (const db of DATABASES) {
    const redis = connect(url, db)
    await Promise.all([redis.set('stray', 1), redis.set('key:1', 'changed'), redis.del('key:2')])
  }
  await connect(url).call('FUNCTION', 'FLUSH')
}

async function succeeds(...words: (string | number)[]): Promise<string> {
  const { code, out, err } = await holdfast(...words)
  expect(code, out + err).toBe(0)
  return out
}

let saved: Record<string, unknown>

beforeAll(async () => {
  for (const db of DATABASES) {
    const redis = connect(cluster.url, db)
    await Promise.all(Array.from({ length: 30 }, (_, n) => redis.set(`key:${n}`, `${db} ${n}`)))
    await redis.hset('doc:1', 'name', `of ${db}`)
  }
  await connect(cluster.url).call('FUNCTION', 'LOAD', LIBRARY)
  await connect(cluster.url).call('FT.CREATE', 'docs', 'PREFIX', 1, 'doc:', 'SCHEMA', 'name', 'TEXT')
  saved = await contentsOf(cluster.url)
  await succeeds('backups', 'save', 'monday.rdb', cluster.url)
})

test('--replace makes a cluster or a server equal to the backup of a cluster', async () => {
  const scan = ['cli', '-c', '-p', cluster.servers[0]!.port, '-n', 1, '--scan', '--pattern', 'doc:*']
  expect(await succeeds(...scan)).toBe('doc:1\n')
  expect(await succeeds('check', 'monday.rdb')).toMatch(/3 parts, 124 keys.*1 function library/s)
  for (const { url } of [cluster, single]) {
    await spoil(url)
    await succeeds('restore', 'monday.rdb', url, '--replace')
    expect(await contentsOf(url)).toEqual(saved)
    expect(await connect(url).call('FT.SEARCH', 'docs', '*', 'NOCONTENT')).toEqual([1, 'doc:1'])
  }
})

test('a missing, foreign or damaged part is refused before anything is deleted', {
  tags: 'release',
}, async () => {
  await spoil(cluster.url)
  const present = await contentsOf(cluster.url)
  await succeeds('backups', 'save', 'tuesday.rdb', node)
  const [list, part] = ['tuesday.rdb', 'tuesday.10923-16383.rdb'].map(name => join(directory, name))
  const refusal = () => mistake('restore', 'tuesday.rdb', node, '--replace')
  const bytes = readFileSync(part!)
  writeFileSync(part!, bytes.with(100, bytes[100]! ^ 1))
  expect(await refusal()).toContain('its SHA-256 differs')
  copyFileSync(join(directory, 'monday.10923-16383.rdb'), part!)
  expect(await refusal()).toContain('tuesday.10923-16383.rdb is damaged, or from another backup')
  rmSync(part!)
  expect(await refusal()).toContain('tuesday.10923-16383.rdb is missing')
  writeFileSync(list!, readFileSync(list!, 'utf8').replace('"10923-16383"', '"10923-16382"'))
  expect(await refusal()).toContain('does not list a part for every slot')
  expect(await contentsOf(cluster.url)).toEqual(present)

  await succeeds('restore', 'monday.rdb', node, '--merge')
  expect(await contentsOf(cluster.url)).toEqual({ ...present, ...saved })
})

test('an import takes the databases into a cluster, and out of it while they change', {
  tags: 'release',
}, async () => {
  await succeeds('restore', 'monday.rdb', single.url, '--replace')
  await succeeds('import', single.url, cluster.url, '--replace')
  expect(await contentsOf(cluster.url)).toEqual(saved)
  await spoil(single.url)
  const { child, said, ended } = launch(['import', cluster.url, single.url, '--replace', '--follow'])
  onTestFinished(() => void child.kill('SIGKILL'))
  await expect.poll(() => child.exitCode !== null || said.err.includes('To cut over')).toBe(true)
  await connect(cluster.url, 5).set('late', 1)
  await expect.poll(() => connect(single.url, 5).get('late')).toBe('1')
  await connect(cluster.url, 5).del('late')
  child.kill('SIGINT')
  expect(await ended).toMatchObject({ code: 0, err: expect.stringContaining('by replication') })
  expect(await contentsOf(single.url)).toEqual(saved)
})

test('rebalance --by memory leaves a large database where it is, and makes room for it', {
  tags: 'release',
}, async () => {
  const [redis, large] = [connect(cluster.url), connect(cluster.url, 1)]
  const names = Array.from({ length: 900 }, (_, n) => `filler:${n}`)
  await Promise.all(names.map(name => redis.set(name, 'x'.repeat(1000))))
  await large.set('large', 'x'.repeat(150_000))
  await succeeds('cluster', 'rebalance', cluster.url, '--by', 'memory')
  const again = await succeeds('cluster', 'rebalance', node, '--by', 'memory', '--dry-run')
  expect(again).toContain('No slot has to move')
  const sizes = [...again.matchAll(/ holds ([\d.]+) KiB/g)].map(([, size]) => Number(size))
  expect(sizes).toHaveLength(3)
  expect(Math.max(...sizes) / Math.min(...sizes)).toBeLessThan(1.05)
  expect(
    await connect(cluster.servers[1]!.url).cluster('COUNTKEYSINSLOT', slotOfDatabase(1)),
  ).toBeGreaterThan(31)
  await Promise.all([redis.del(names), large.del('large')])
  expect(await contentsOf(cluster.url)).toEqual(saved)
})

test('the continuous backups undo the flush of a database, and restore it after its slot has moved', {
  tags: 'release',
}, async () => {
  await connect(cluster.url, 4).flushdb()
  await connect(cluster.url, 4).set('stray', 1)
  await succeeds('restore', node, '--before-flush', '--replace')
  expect(await contentsOf(cluster.url)).toEqual(saved)

  const [source, target] = [1, 0].map(shard => connect(cluster.servers[shard]!.url))
  const slot = slotOfDatabase(1)
  await source!.call(
    'CLUSTER',
    'MIGRATESLOTS',
    'SLOTSRANGE',
    slot,
    slot,
    'NODE',
    await target!.cluster('MYID'),
  )
  await expect.poll(() => source!.cluster('COUNTKEYSINSLOT', slot)).toBe(0)
  await connect(cluster.url, 1).set('moved', 1)
  const now = await contentsOf(cluster.url)
  await succeeds('restore', cluster.url, '--at', 'latest', '--replace')
  expect(await contentsOf(cluster.url)).toEqual(now)
})
