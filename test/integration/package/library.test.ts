/* startServer() and startAppliance(), from the bundle that ships. */
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Worker } from 'node:worker_threads'
import { Cluster, Redis } from 'ioredis'
import { afterAll, afterEach, expect, onTestFinished, test, vi } from 'vitest'
import { node } from '../../support/programs.ts'
import { ask, isAlive, outputOf, pidAt, root, start } from './processes.ts'

const library = join(root, 'dist/library/index.js')
const { startAppliance, startServer } = createRequire(import.meta.url)(library)

const [temporary, mine] = ['temporary', 'mine'].map(name => mkdtempSync(join(tmpdir(), `holdfast ${name} `)))
vi.stubEnv('TMPDIR', temporary)
const env = { ...process.env }
afterEach(() => expect.poll(() => readdirSync(temporary)).toEqual([]))
afterAll(() => {
  vi.unstubAllEnvs()
  for (const directory of [temporary, mine]) rmSync(directory, { recursive: true })
})

test('a server has its directives and password, whatever their characters, and survives a crash', async () => {
  const config = {
    appendonly: true,
    appendfsync: 'always',
    loglevel: 'warning',
    save: '60 1',
    dbfilename: 'é "a"\nport 1',
    user: [
      ['reader', 'on', '>one', '~*', '+get'],
      ['writer', 'off'],
    ],
  }
  await using server = await startServer({ password: 'p@ss wörd/"', config })
  expect(await ask(server.url, 'SET', 'key', 'value')).toBe('OK')
  expect(await ask(server.options, 'ACL', 'USERS')).toEqual(['default', 'reader', 'writer'])
  for (const name of ['save', 'dbfilename']) {
    expect(await ask(server.options, 'CONFIG', 'GET', name)).toEqual([name, config[name]])
  }
  const { pid } = server
  await server.kill()
  expect([server.pid, isAlive(pid)]).toEqual([undefined, false])
  await server.restart()
  expect(await ask(server.url, 'GET', 'key')).toBe('value')
  server.pause()
  await server.stop()
  expect([server.pid, existsSync(server.dir)]).toEqual([undefined, false])
  await expect(server.restart()).rejects.toThrow('cannot be restarted after stop()')
})

test("a directory of the user's gets the data at stop(), and nothing else", async () => {
  const dir = join(mine, 'new/folder')
  const first = await startServer({ dir })
  await ask(first.url, 'SET', 'key', 'value')
  await first.stop()
  expect(first.log()).toContain('DB saved on disk')
  expect(readdirSync(dir)).toEqual(['dump.rdb'])
  await using second = await startServer({ dir, port: first.port })
  expect(await ask(second.url, 'GET', 'key')).toBe('value')
  await expect(startServer({ port: second.port })).rejects.toThrow(/did not start.*Address already in use/s)
})

test.each([
  [startServer, { config: { maxmemry: 1 } }, /exited with code 1.*'maxmemry 1'\nBad directive/s],
  [startServer, { timeoutMs: 1 }, 'was not ready within 1 ms'],
  [startServer, { maxmemory: 1 }, /^There is no option maxmemory, .* directives belong in config/],
  [startServer, { port: '6379' }, "The option port must be an integer from 0 to 65535, not '6379'."],
  [startServer, { config: { Port: 1 } }, 'The directive Port cannot be in config'],
  [startServer, { config: { 'a\nb': 1 } }, 'is not the name of a directive'],
  [startServer, { config: { save: null } }, 'The directive save takes strings, numbers and booleans'],
  [startAppliance, { replicas: 0 }, 'The option replicas must be an integer from 1 to 16, not 0.'],
  [startAppliance, { replicas: 1, quorumWrites: 'receipt' }, 'quorumWrites needs two replicas'],
  [startAppliance, { config: { 'pipeline-order': 'slot' } }, 'pipeline-order needs the option shards'],
  [startAppliance, { shards: 0 }, 'The option shards must be an integer from 1 to 16, not 0.'],
  [startAppliance, { shards: 3, sentinels: 3 }, 'The option sentinels does not go with shards'],
  [startAppliance, { shards: 1, replicas: 0, quorumWrites: 'fsync' }, 'quorumWrites needs two replicas'],
  [startAppliance, { shards: 1, config: { 'cluster-port': 1 } }, 'cluster-port cannot be in config'],
  [startAppliance, { name: 'm', config: { appendfsync: 'often' } }, /server-1 did not start.*appendfsync/s],
])('a start that fails says why and leaves nothing: %#', async (starter, options, why) => {
  await expect(starter(options)).rejects.toThrow(why)
})

test('the port of a killed server is given to nobody else, in this process or another', async () => {
  // Everybody tries the same port first.
  const random = vi.spyOn(Math, 'random').mockReturnValue(0.5)
  onTestFinished(() => random.mockRestore())
  await using dead = await startServer()
  await dead.kill()
  const script = `Math.random = () => 0.5
    Promise.all([1, 2].map(() => require(process.argv[1]).startServer()))
      .then(all => console.log(all.map(({ port }) => port).join()))`
  const [others, own] = await Promise.all([outputOf(node, ['-e', script, library], { env }), startServer()])
  await using _ = own
  expect(new Set([dead.port, own.port, ...others.split(',').map(Number)]).size).toBe(4)
  await dead.restart()
  expect(await pidAt(dead.port)).toBe(dead.pid)
})

test('nothing is left when the process group of a test is killed, or its thread', async () => {
  const script = `require(${JSON.stringify(library)}).startServer().then(server => {
    server.pause()
    console.log(server.pid)
    setInterval(() => {}, 1000)
  })`
  const owner = start(node, ['-e', script], { env })
  onTestFinished(owner.end)
  const thread = new Worker(script, { eval: true, stdout: true, env })
  const [said] = await Promise.all([thread.stdout.take(1).toArray(), owner.says(/^\d+\n/)])
  const pids = [Number(String(said)), Number(owner.said.stdout)]
  const alive = () => pids.map(isAlive)
  expect([alive(), readdirSync(temporary).length]).toEqual([[true, true], 2])
  owner.end()
  await thread.terminate()
  await expect.poll(alive).toEqual([false, false])
})

const config = { 'warm-up': false }

test('an appliance hands over, replaces a dead and a hanging primary, and takes them back', async () => {
  const options = { name: 'orders', password: 'one two', sentinelPassword: 'three', downAfterMs: 600_000 }
  await using appliance = await startAppliance({ ...options, config })
  const redis = new Redis(appliance.options).on('error', () => {})
  onTestFinished(() => redis.disconnect())
  const role = async server => (await ask(server.options, 'ROLE'))[0]
  const roles = () => Promise.all(appliance.servers.map(role))
  expect(await roles()).toEqual(['master', 'slave', 'slave'])
  await redis.set('key', 'value')

  const second = await appliance.failover()
  expect([second === appliance.servers[0], await role(second)]).toEqual([false, 'master'])
  expect(await appliance.kill()).toBe(second)
  const third = await appliance.primary()
  expect([third === second, await role(third)]).toEqual([false, 'master'])
  expect(await appliance.replicas()).toHaveLength(1)
  await appliance.kill(appliance.sentinels[0])
  await appliance.restart()
  expect(await role(second)).toBe('slave')

  const downAfter = ms =>
    Promise.all(
      appliance.sentinels.map(({ url }) =>
        ask(url, 'SENTINEL', 'SET', 'orders', 'down-after-milliseconds', ms),
      ),
    )
  third.pause()
  await downAfter(1000)
  const fourth = await appliance.primary()
  await downAfter(600_000)
  third.resume()
  await appliance.healthy()
  expect([fourth === third, (await roles()).sort()]).toEqual([false, ['master', 'slave', 'slave']])
  expect(await ask(appliance.url, 'GET', 'key')).toBe('value')
  expect(await redis.get('key')).toBe('value')
})

test('an appliance that cannot fail over says so, and comes back with its data', {
  tags: 'release',
}, async () => {
  await using appliance = await startAppliance({ replicas: 1, sentinels: 1 })
  const [primary, replica] = appliance.servers
  await ask(primary.url, 'SET', 'key', 'value')
  await appliance.kill(replica)
  await expect(appliance.failover()).rejects.toThrow('no replica is running')
  await expect(appliance.kill({})).rejects.toThrow('must be one of the servers or sentinels')
  expect(await appliance.kill()).toBe(primary)
  await appliance.restart()
  expect(await ask((await appliance.primary()).url, 'GET', 'key')).toBe('value')
  await appliance.stop()
  await expect(appliance.primary()).rejects.toThrow('has been stopped')
})

test('with quorum writes a write outlasts its primary, and an appliance without a majority comes back', async () => {
  vi.stubEnv('HOLDFAST_PASSWORD', undefined)
  onTestFinished(() => void vi.stubEnv('HOLDFAST_PASSWORD', ''))
  await using appliance = await startAppliance({
    quorumWrites: 'receipt',
    sentinels: 1,
    config: { ...config, user: ['reader', 'on', '>one', '~*', '+get'] },
  })
  const [first] = appliance.servers
  for (const { url } of [first, appliance.sentinels[0], appliance]) expect(url).toMatch(/\/default:\w{48}@/)
  expect(await ask(first.url, 'INFO', 'quorum')).toContain('quorum_members_online:3')
  const redis = new Redis(appliance.url, { retryStrategy: null })
  onTestFinished(() => redis.disconnect())
  await redis.set('key', 'value')
  await appliance.kill()
  expect(await redis.get('key')).toBe('value')
  await appliance.kill()
  await appliance.restart()
  expect(await ask((await appliance.primary()).url, 'GET', 'key')).toBe('value')
})

test('a cluster hands a shard over and replaces each primary, and a subscriber at its URL misses nothing', {
  tags: 'release',
}, async () => {
  const spanning = { ...config, 'cross-shard-writes': true }
  await using cluster = await startAppliance({
    shards: 3,
    quorumWrites: 'receipt',
    password: 'one two',
    config: spanning,
  })
  const redis = new Cluster(cluster.seeds, cluster.options).on('error', () => {})
  const [plain, subscriber] = [1, 2].map(() => new Redis(cluster.url, { retryStrategy: null }))
  onTestFinished(() => [redis, plain, subscriber].forEach(client => void client.disconnect()))
  await plain.mset('{é}1', 'value', 'a', 1, 'b', 2, 'c', 3)
  const shard = cluster.shardOf(Buffer.from('é'))
  expect(await ask(shard.servers[0].url, 'GET', '{é}1')).toBe('value')

  const heard: number[] = []
  await subscriber.on('message', (_, text) => heard.push(Number(text))).subscribe('news')
  let [published, isOver] = [0, false]
  const publish = async (): Promise<void> => {
    for (; !isOver; await sleep(10))
      await Promise.all([1, 2].map(() => plain.publish('news', `${published++}`)))
  }
  const strike = async (): Promise<void> => {
    const heir = await shard.failover()
    expect(await ask(heir.url, 'GET', '{é}1')).toBe('value')
    for (const each of cluster.shards) {
      const primary = await each.primary()
      expect(await each.kill()).toBe(primary)
      await cluster.restart()
      expect(await each.replicas()).toContain(primary)
    }
  }
  await Promise.all([publish(), strike().finally(() => (isOver = true))])
  await expect.poll(() => heard.at(-1)).toBe(published - 1)
  expect(heard).toEqual(Array.from({ length: published }, (_, n) => n))
  expect(await cluster.primaries()).toEqual(await Promise.all(cluster.shards.map(each => each.primary())))
  expect(await redis.get('{é}1')).toBe('value')
  expect(await plain.mget('{é}1', 'a', 'b', 'c')).toEqual(['value', '1', '2', '3'])
})
