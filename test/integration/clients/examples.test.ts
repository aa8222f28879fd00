/*
 * The examples for application developers, run with one appliance: the connection examples from
 * docs/migration.md, and the patterns of examples/.
 */
import { execFile } from 'node:child_process'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { Redis } from 'ioredis'
import { createClient } from 'redis'
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest'
import { getUser, saveUser, type User } from '../../../examples/cache-aside.ts'
import { follow, post, read } from '../../../examples/feed.ts'
import { around, report, top } from '../../../examples/leaderboard.ts'
import { acquire, FencedStore, release } from '../../../examples/lock.ts'
import { createQueue, enqueue, work } from '../../../examples/queue.ts'
import { takePlace } from '../../../examples/rate-limit.ts'
import { ReadThrough } from '../../../examples/read-through.ts'
import { ask, createCache } from '../../../examples/semantic-cache.ts'
import { endAll, open, use } from '../../../examples/session.ts'
import { cached } from '../../../examples/stampede.ts'
import { flush, writeBehind } from '../../../examples/write-behind.ts'
import { addOnce } from '../../../examples/write-once.ts'
import { readThroughCache, writeThrough } from '../../../examples/write-through.ts'
import {
  type Appliance,
  agreedPrimary,
  masterName,
  sentinelAddresses,
  startAppliance,
} from '../../support/appliance.ts'
import { node } from '../../support/programs.ts'
import { stopAll } from '../../support/server-process.ts'

const root = join(import.meta.dirname, '../../..')
const page = readFileSync(join(root, 'docs/migration.md'), 'utf8')

let appliance: Appliance
let redis: Redis

beforeAll(async () => {
  appliance = await startAppliance()
  redis = new Redis({ name: masterName, sentinels: sentinelAddresses(appliance) })
})
afterAll(stopAll)
afterAll(() => redis?.disconnect())
beforeEach(() => redis.flushall())

/** The first code block below a heading, with the ports of this appliance. */
function example(heading: string): string {
  const block = page.slice(page.indexOf(`### ${heading}`)).match(/```\w+\n(.*?)```/s)![1]!
  const ports = sentinelAddresses(appliance).map(({ port }) => String(port))
  return [26379, 26380, 26381].reduce((text, port, at) => text.replace(String(port), ports[at]!), block)
}

test.each([
  ['ioredis', node, 'mjs'],
  ['node-redis', node, 'mjs'],
  ['redis-py', '/usr/bin/python3', 'py'],
])('%s connects as the page says', async (client, program, ending) => {
  // So that its packages are found.
  const file = join(root, `node_modules/.example-${client}.${ending}`)
  // If a first attempt to connect times out on a busy machine, node-redis may not let the process end.
  writeFileSync(file, example(client) + (client === 'node-redis' ? 'process.exit()' : ''))
  try {
    const { stdout } = await promisify(execFile)(program, [file], { timeout: 30_000 })
    expect(stdout.trim()).toBe('hello')
    expect(await redis.get('greeting')).toBe('hello')
  } finally {
    rmSync(file)
  }
})

test('cache-aside: one miss, then hits, and no old value after a change', async () => {
  const rows = new Map<number, User>([[1, { id: 1, name: 'Ada' }]])
  let reads = 0
  const database = {
    read: async (id: number) => {
      reads++
      return rows.get(id) ?? null
    },
    write: async (user: User) => void rows.set(user.id, user),
  }
  for (let i = 0; i < 3; i++) expect(await getUser(redis, database, 1)).toEqual({ id: 1, name: 'Ada' })
  for (let i = 0; i < 3; i++) expect(await getUser(redis, database, 2)).toBeNull()
  expect(reads).toBe(2)
  await saveUser(redis, database, { id: 1, name: 'Grace' })
  expect(await getUser(redis, database, 1)).toEqual({ id: 1, name: 'Grace' })
})

test('cache-aside: a reader that was slow does not bring the old value back', async () => {
  let row: User = { id: 1, name: 'Ada' }
  const database = {
    read: async () => {
      const found = row
      // The value changes after the database has replied to this reader.
      if (found.name === 'Ada') await saveUser(redis, database, { id: 1, name: 'Grace' })
      return found
    },
    write: async (user: User) => void (row = user),
  }
  await getUser(redis, database, 1)
  expect(await getUser(redis, database, 1)).toEqual({ id: 1, name: 'Grace' })
})

test('read-through: many ask, one loads', async () => {
  let loads = 0
  const load = async (key: string) => {
    loads++
    await sleep(20)
    return { key }
  }
  const cache = new ReadThrough(redis, load, 60)
  const answers = await Promise.all(Array.from({ length: 20 }, () => cache.get('a')))
  expect(answers).toEqual(Array(20).fill({ key: 'a' }))
  expect(await new ReadThrough(redis, load, 60).get('a')).toEqual({ key: 'a' })
  expect(loads).toBe(1)
})

test('write-through: the cache has the newest version, whichever writer comes last', async () => {
  await writeThrough(redis, 'k', 'second', async () => 2)
  await writeThrough(redis, 'k', 'first', async () => 1)
  expect(await readThroughCache(redis, 'k')).toEqual({ version: 2, value: 'second' })
})

test('write-behind: many writes to one key cost one, and none is forgotten', async () => {
  for (let i = 0; i < 10; i++) await writeBehind(redis, 'a', String(i))
  const database = new Map<string, string>()
  const save = async (batch: ReadonlyMap<string, string>) => {
    for (const [key, value] of batch) database.set(key, value)
    // Written again while the batch is being sent.
    if (database.get('a') === '9') await writeBehind(redis, 'a', '10')
  }
  expect(await flush(redis, 100, save)).toBe(1)
  expect(await flush(redis, 100, save)).toBe(1)
  expect(await flush(redis, 100, save)).toBe(0)
  expect(database).toEqual(new Map([['a', '10']]))
})

test('stampede control: one computes, and the old value is served meanwhile', async () => {
  const times = { freshMs: 60_000, staleMs: 60_000, computeMs: 10_000 }
  let computed = 0
  const compute = async () => {
    await sleep(50)
    return `value ${++computed}`
  }
  const all = () => Promise.all(Array.from({ length: 20 }, () => cached(redis, 'page', times, compute)))
  expect(new Set(await all())).toEqual(new Set(['value 1']))
  // The time for which it counts as fresh has ended.
  await redis.pexpire('page', 59_000)
  expect(new Set(await all())).toEqual(new Set(['value 1', 'value 2']))
  expect(computed).toBe(2)
  await expect(cached(redis, 'other', times, () => Promise.reject(new Error('failed')))).rejects.toThrow()
  expect(await cached(redis, 'other', times, async () => 'at once')).toBe('at once')
})

test('stampede control: a value that arrives just before the lock is not computed again', async () => {
  const times = { freshMs: 60_000, staleMs: 60_000, computeMs: 10_000 }
  const late = cached(redis, 'late', times, async () => 'again')
  // On the same connection: after the first read, before the lock.
  await redis.set('late', 'computed', 'PX', 120_000)
  expect(await late).toBe('computed')
})

test('a lock: one holder, and one whose lock expired is refused by the resource', async () => {
  const first = await acquire(redis, 'report', 60_000)
  expect(await acquire(redis, 'report', 60_000)).toBeNull()
  // The first holder of the lock sleeps for too long.
  await redis.del(first!.key)
  const second = await acquire(redis, 'report', 60_000)
  const store = new FencedStore()
  expect(store.write(second!.fence, 'new')).toBe(true)
  expect(store.write(first!.fence, 'old')).toBe(false)
  expect(await release(redis, first!)).toBe(false)
  expect(await release(redis, second!)).toBe(true)
})

test('a lock that no replica confirms is none', async () => {
  const alone = new Proxy(redis, {
    get: (target, name) => (name === 'wait' ? async () => 0 : Reflect.get(target, name).bind(target)),
  })
  expect(await acquire(alone, 'report', 60_000)).toBeNull()
  expect(await acquire(redis, 'report', 60_000)).not.toBeNull()
})

test('a rate limit: of many at once so many go on, the others hear how long to wait', async () => {
  const waits = await Promise.all(Array.from({ length: 20 }, () => takePlace(redis, 'me', 5, 60_000)))
  expect(waits.filter(wait => wait === 0)).toHaveLength(5)
  for (const wait of waits) expect(wait).toBeLessThanOrEqual(60_000)
  expect(await takePlace(redis, 'you', 5, 60_000)).toBe(0)
})

test('a write that is sent again counts once, and gets its first result', async () => {
  const totals = []
  for (const id of ['a', 'a', 'b', 'a']) totals.push(await addOnce(redis, 'balance', 5, id))
  expect(totals).toEqual([5, 5, 10, 5])
  expect(await redis.get('balance')).toBe('10')
})

test('a leaderboard: the best score counts', async () => {
  for (const [at, player] of ['a', 'b', 'c', 'd', 'e'].entries()) await report(redis, player, at * 10)
  await report(redis, 'e', 1)
  expect(await top(redis, 2)).toEqual([
    { player: 'e', score: 40, rank: 1 },
    { player: 'd', score: 30, rank: 2 },
  ])
  expect((await around(redis, 'c', 1)).map(({ player, rank }) => [player, rank])).toEqual([
    ['d', 2],
    ['c', 3],
    ['b', 4],
  ])
  expect(await around(redis, 'nobody', 1)).toEqual([])
})

test('sessions: used, and ended all at once', async () => {
  const ids = [await open(redis, 'ada'), await open(redis, 'ada')]
  expect(await use(redis, ids[0]!)).toMatchObject({ user: 'ada' })
  await endAll(redis, 'ada')
  expect(await Promise.all(ids.map(id => use(redis, id)))).toEqual([null, null])
})

test('a queue: a job whose worker dies is done by another', async () => {
  await createQueue(redis)
  await createQueue(redis)
  await enqueue(redis, 'one')
  await enqueue(redis, 'two')
  const options = { abandonedMs: 0, waitMs: 10 }
  const dies = work(redis, 'w1', options, () => Promise.reject(new Error('died')))
  await expect(dies).rejects.toThrow('died')
  const done: string[] = []
  while (await work(redis, 'w2', options, async job => void done.push(job)));
  expect(done).toEqual(['one', 'two'])
  expect(await redis.xlen('jobs')).toBe(0)
})

test('feeds: the newest first, of those one follows', async () => {
  await follow(redis, 'me', 'ada')
  await follow(redis, 'me', 'grace')
  await post(redis, 'ada', 'first')
  await post(redis, 'nobody', 'unheard')
  const id = await post(redis, 'grace', 'second')
  expect(await read(redis, 'me', 10)).toEqual([
    { author: 'grace', text: 'second' },
    { author: 'ada', text: 'first' },
  ])
  await redis.del(`post:${id}`)
  expect(await read(redis, 'me', 10)).toHaveLength(1)
})

test('semantic cache: a near question of the same user does not reach the model', async () => {
  const client = await createClient({ socket: { port: (await agreedPrimary(appliance)).port } }).connect()
  onTestFinished(() => client.destroy())
  let calls = 0
  const model = {
    embed: async (text: string) =>
      ['rain', 'tea'].map(topic => (text.includes(topic) ? 1 : text.length / 100)),
    answer: async () => `answer ${++calls}`,
  }
  await createCache(client, 2)
  await createCache(client, 2)
  const answers = [
    await ask(client, model, 'ada@home', 'will it rain?'),
    await ask(client, model, 'ada@home', 'any rain tomorrow?'),
    await ask(client, model, 'bob', 'will it rain?'),
    await ask(client, model, 'ada@home', 'more tea?'),
  ]
  expect(answers).toEqual(['answer 1', 'answer 1', 'answer 2', 'answer 3'])
})
