/* `holdfast drill` on real appliances. */
import { Redis } from 'ioredis'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { type Appliance, startAppliance } from '../../../cli/library/index.ts'
import { freePort, freePorts } from '../../support/free-port.ts'
import { up } from '../deploy/running-up.ts'
import { at, holdfast, launch } from './tool.ts'

const PATIENCE = { timeout: 60_000 }
const WHOLE = { isRead: true, lost: 0, doubled: 0 }

async function drill(...args: string[]) {
  const { code, out, err } = await holdfast('drill', '--json', ...args)
  expect(out, err).not.toBe('')
  return { code, err, ...JSON.parse(out) }
}

describe('with sentinels', () => {
  let appliance: Appliance
  let redis: Redis
  let sentinels: string[]
  beforeAll(async () => {
    appliance = await startAppliance({ password: 'secret', quorumWrites: 'receipt', downAfterMs: 60_000 })
    redis = new Redis(appliance.url)
    sentinels = [appliance.sentinels.map(at).join(), '-a', 'secret']
  })
  afterAll(() => {
    redis.disconnect()
    return appliance.stop()
  })

  /** A drill that goes on until it is interrupted, and its keys once they have some writes. */
  async function endless() {
    const run = launch(['drill', ...sentinels, '--no-handover', '--for', '1h', '--json'])
    const keys = await vi.waitFor(async () => {
      const found = await redis.keys('*')
      expect(found).toHaveLength(2)
      for (const key of found) expect(await redis.get(key)).toContain(' 3 4')
      return found
    }, PATIENCE)
    const interrupt = async () => {
      run.child.kill('SIGINT')
      const { code, out } = await run.ended
      return { code, ...JSON.parse(out) }
    }
    return { keys, interrupt }
  }

  test('two at once, by the URL and by the sentinels, each write by both ways through a handover', async () => {
    const ways = [`at redis://${at(appliance.proxy)}`, 'through the sentinels'].map(way => ({
      way,
      ...WHOLE,
    }))
    const passed = { code: 0, ok: true, ways, handovers: [{}] }
    expect(await Promise.all([drill(appliance.url), drill(...sentinels)])).toMatchObject([passed, passed])
    expect(await redis.dbsize()).toBe(0)
  })

  test('it notices a lost and a doubled write, and leaves no key when it is interrupted', async () => {
    const { keys, interrupt } = await endless()
    // A key that expired in an outage would look like a loss.
    expect(await redis.ttl(keys[0]!)).toBeGreaterThan(3600)
    await redis.setrange(keys[0]!, 'drill 0 1 '.length, '3')
    const { code, ways, error } = await interrupt()
    expect([code, error]).toEqual([2, 'Interrupted.'])
    expect(ways).toContainEqual(expect.objectContaining({ lost: 1, doubled: 1 }))
    expect(ways).toContainEqual(expect.objectContaining(WHOLE))
    expect(await redis.dbsize()).toBe(0)
  })

  test('a write whose reply never came is not lost', async () => {
    const { interrupt } = await endless()
    const primary = new Redis((await appliance.primary()).url)
    await primary.call('CLIENT', 'PAUSE', '60000', 'WRITE')
    const id = await vi.waitFor(async () => {
      const list = String(await primary.call('CLIENT', 'LIST'))
      const waiting = list.split('\n').filter(line => /flags=\w*b.*lib-name=ioredis/.test(line))
      expect(waiting, list).toHaveLength(2)
      return waiting.map(line => /^id=(\d+)/.exec(line)![1]!)
    }, PATIENCE)
    for (const each of id) await primary.call('CLIENT', 'KILL', 'ID', each)
    await primary.call('CLIENT', 'UNPAUSE')
    primary.disconnect()
    expect(await interrupt()).toMatchObject({ code: 1, ways: [WHOLE, WHOLE] })
  })

  test('an evicted key is no loss', async () => {
    const { interrupt } = await endless()
    await redis.config('SET', 'maxmemory-policy', 'allkeys-lru', 'maxmemory', '1')
    await expect.poll(() => redis.info('stats'), PATIENCE).toMatch(/evicted_keys:[1-9]/)
    await redis.config('SET', 'maxmemory', '0')
    const { ways } = await interrupt()
    expect(ways).toMatchObject([WHOLE, WHOLE])
    expect(ways[0].evicted + ways[1].evicted).toBeGreaterThan(0)
  })

  test('a confined user writes its own keys, and is told of the flags that it needs', async () => {
    await redis.call('ACL', ...'SETUSER shop on >own ~shop:* +@all -@dangerous'.split(' '))
    const url = `redis://shop:own@${at(appliance.proxy)}`
    expect(await holdfast('drill', url)).toMatchObject({
      code: 1,
      err: expect.stringContaining('--no-handover'),
    })
    expect(await drill(url, '--no-handover')).toMatchObject({
      code: 1,
      err: expect.stringContaining('--prefix'),
    })
    expect(await drill(url, '--no-handover', '--prefix', 'shop:')).toMatchObject({ code: 0, ways: [WHOLE] })
    expect(await redis.dbsize()).toBe(0)
  })

  test('a standby writes to the active site, and hands nothing over', { tags: 'release' }, async () => {
    await using standby = await startAppliance({
      standbyOf: appliance,
      password: 'secret',
      quorumWrites: 'receipt',
    })
    const report = await drill(at(standby.sentinels[0]!), '-a', 'secret')
    expect(report).toMatchObject({ code: 0, ways: [WHOLE, WHOLE], handovers: [] })
  })
})

test('in a cluster it writes on every shard, and one shard hands over and back', async () => {
  await using cluster = await startAppliance({ shards: 2, password: 'secret' })
  const primaries = await cluster.primaries()
  const ways = [`at redis://${at(cluster.proxy)}`, 'with a cluster client'].map(way => ({ way, ...WHOLE }))
  expect(await drill(cluster.url)).toMatchObject({ code: 0, ways, handovers: [{}, {}] })
  expect(await drill(cluster.servers[0]!.url, '--no-handover')).toMatchObject({
    code: 0,
    ways,
    handovers: [],
  })
  expect((await cluster.primaries()).map(at)).toEqual(primaries.map(at))
  for (const { url } of primaries) {
    expect((await holdfast('cli', url, 'INFO', 'commandstats')).out).toContain('cmdstat_append')
    expect((await holdfast('cli', url, 'DBSIZE')).out).toBe('0\n')
  }
})

test.each([
  ['a cache with TLS', ['--tls', '--cache', '--maxmemory', '9mb'], true],
  ['one without a proxy', [], false],
])('it needs no arguments for an appliance of up: %s', { tags: 'release' }, async (_, flags, hasProxy) => {
  const [port, sentinelPort, proxyPort] = [await freePorts(3), await freePorts(3), await freePort()]
  const data = `up-${port}`
  const ports = ['--port', port, '--sentinel-port', sentinelPort, '--proxy-port', hasProxy ? proxyPort : 0]
  await up(data, [...ports, ...flags], { HOLDFAST_PASSWORD: 'secret' })
  const ways = [...(hasProxy ? [{ way: `at rediss://127.0.0.1:${proxyPort}` }] : []), WHOLE]
  expect(await drill('--data', data)).toMatchObject({ code: 0, ways, handovers: [{}] })
})
