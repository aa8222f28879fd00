/* A running release moves to shards behind its URL, by helm and by rendered manifests. */
import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import { describe, expect, onTestFinished, test } from 'vitest'
import { countDuring, replaceProxies } from './counter.ts'
import { until } from './kubernetes.ts'
import { type Release, useRelease } from './release.ts'

const KEYS = Number(process.env.GROWTH_KEYS ?? 50_000)
const SMALL = { 'server.resources.requests.cpu': '50m', 'cluster.growth.watchSeconds': 3 }

function open({ url, tls }: Release, db = 0): Redis {
  const redis = new Redis(url, { db, ...(tls && { tls }) }).on('error', () => {})
  onTestFinished(() => redis.disconnect())
  return redis
}

async function fill(release: Release): Promise<void> {
  const redis = open(release)
  await redis.set('early', 'of then')
  for (let at = 0; at < KEYS; at += 1000) {
    const batch = redis.pipeline()
    for (let n = at; n < at + 1000; n++) batch.set(`key:${n}`, `${n}`.padEnd(1000, '.'))
    await batch.exec()
  }
  await redis.acl('SETUSER', 'shop', 'on', '>of-the-shop', '~*', '+@all')
}

/** 500 increments a second, in databases 0 and 1, and a subscriber. Returns what went wrong. */
async function underLoad(release: Release, scenario: () => Promise<unknown>): Promise<string[]> {
  const writers = Array.from({ length: 20 }, (_, at) => open(release, at % 2))
  const [publisher, subscriber] = [open(release), open(release)]
  const faults: string[] = []
  const tag = crypto.randomUUID()
  let [isOver, heard, rounds] = [false, 0, 0]
  let longest = { ms: 0, at: new Date() }
  await subscriber
    .on('message', (_, text) => +text === ++heard || faults.push(`heard ${text}`))
    .subscribe(tag)
  for (const client of [...writers, publisher, subscriber])
    client.on('close', () => isOver || faults.push('closed'))
  const round = async (n: number) => {
    const sent = performance.now()
    const counts = writers.map((writer, at) => writer.incr(`${tag}:${at}`).catch(String))
    await publisher.publish(tag, `${n}`)
    for (const count of await Promise.all(counts)) if (count !== n) faults.push(`${count} instead of ${n}`)
    if (performance.now() - sent > longest.ms) longest = { ms: performance.now() - sent, at: new Date() }
  }
  const load = async () => {
    const all: Promise<void>[] = []
    for (const began = performance.now(); !isOver; await sleep(10))
      while (rounds < (performance.now() - began) / 40) all.push(round(++rounds))
    await Promise.all(all)
  }
  await Promise.all([load(), scenario().finally(() => (isOver = true))])
  await until('all messages have come', async () => heard === rounds)
  console.log(`${20 * rounds} increments; the longest wait was ${Math.round(longest.ms)} ms`, longest.at)
  return faults.slice(0, 10)
}

const names = (release: Release, kinds: string) => release.kubectl(`get ${kinds} -o name`)

async function untilMoved(release: Release): Promise<void> {
  await release.untilEvent(/The shards start/)
  await until(
    'the job runs',
    () => release.kubectl('logs deployment/holdfast-manager'),
    log => /The plan/.test(log),
  )
  await release.untilEvent(/The shards serve the URL now/)
}

async function expectWhole(release: Release): Promise<void> {
  const redis = open(release)
  expect(await redis.keys('key:*')).toHaveLength(KEYS)
  expect(await redis.auth('shop', 'of-the-shop')).toBe('OK')
}

describe('by helm', () => {
  const release = useRelease('growth', SMALL)
  const set = (values: object) => {
    release.values = { ...release.values, ...values }
    return release.apply('upgrade')
  }
  let before: string

  test('requests across slots, and clients beside the URL, are named, and nothing moves', async () => {
    await release.install()
    await release.settled()
    await fill(release)
    before = await names(release, 'sts,pvc,svc,role,netpol,pdb')
    const direct = new Redis({
      host: release.service('primary'),
      password: release.password,
      connectionName: 'report',
    })
    onTestFinished(() => direct.disconnect())
    await direct.get('key:1')
    await set({ 'cluster.enabled': true })
    await release.untilEvent(/do not use the URL.* name=report .*cluster\.growth\.force=true/)
    direct.disconnect()
    const redis = open(release)
    const timer = setInterval(() => redis.rename('one', 'two').catch(String), 100)
    onTestFinished(() => clearInterval(timer))
    await set({})
    await release.untilEvent(/blocker: RENAME has keys of several slots/)
    expect(await release.untilEvent(/ChangeBlocked: The move to shards is refused/)).not.toMatch(
      /ChangeBlocked.*report/,
    )
    expect(await release.events()).not.toContain('The shards start')
  })

  test('a move that is dropped after the shards have started leaves no trace', async () => {
    const faults = await underLoad(release, async () => {
      await set({})
      await release.untilEvent(/The shards start/)
      await set({ 'cluster.enabled': false })
      await release.untilEvent(/The move to shards is dropped/)
      await release.settled()
    })
    expect(faults).toEqual([])
    await until(
      'the claims are gone',
      () => names(release, 'sts,pvc,svc,role,netpol,pdb'),
      now => now === before,
    )
    await release.kubectl('delete events --all')
  })

  test('the move loses nothing and closes no connection, although the manager is killed in the copy', async () => {
    const moment = new Date().toISOString()
    await sleep(1000)
    await open(release).del('early')
    const faults = await underLoad(release, async () => {
      await set({ 'cluster.enabled': true })
      await release.untilEvent(/The shards start/)
      const logs = () => release.kubectl('logs deployment/holdfast-manager')
      await until('the copy has begun', logs, log => /Copy the data/.test(log))
      await release.deletePods((await release.pods('manager'))[0]!.name)
      await release.untilEvent(/The shards serve the URL now/)
      await release.settled()
    })
    expect(faults).toEqual([])
    await expectWhole(release)
    const binding = await release.secret('holdfast-binding')
    expect(binding).toMatchObject({ uri: release.url, clusterHost: release.service('cluster') })
    expect(binding.sentinels).toBeUndefined()
    await release.helm('test')
    await release.kubectl(`exec holdfast-shard-1-0 -- holdfast restore --at ${moment} --match early`)
    expect(await open(release).get('early')).toBe('of then')
  })

  test('new proxies find the shards, and a rollback is refused', async () => {
    expect((await countDuring(release, 'restart', () => replaceProxies(release))).wrong).toEqual([])
    const { revision } = JSON.parse(await release.helm('history', '-o', 'json')).at(-1)
    await expect(release.helm('rollback', '1')).rejects.toThrow('primary-last')
    await release.kubectl('delete pod holdfast-primary-last')
    await release.helm('rollback', `${revision}`)
    await release.settled()
    await expect(set({ 'cluster.enabled': false })).rejects.toThrow('Set it to true again')
  })

  test('the next upgrade removes what is left, and restarts no shard', async () => {
    const ids = async () => (await release.pods('server')).map(({ containerId }) => containerId)
    const running = await ids()
    await release.upgrade({ 'cluster.enabled': true })
    expect(await ids()).toEqual(running)
    expect(await names(release, 'sts,svc,role,netpol,pdb,cm')).not.toMatch(
      /sentinel|former|-primary|holdfast\n/,
    )
    await expectWhole(release)
  })
})

describe('by rendered manifests, with TLS', () => {
  const release = useRelease('growth-rendered', { ...SMALL, 'tls.enabled': true }, 'manifests')

  test('the move loses nothing, and the old servers leave the Services', async () => {
    await release.install()
    await release.settled()
    await fill(release)
    release.values = { ...release.values, 'cluster.enabled': true, 'cluster.growth.enabled': true }
    expect(await underLoad(release, () => release.apply('upgrade').then(() => untilMoved(release)))).toEqual(
      [],
    )
    const old = async () =>
      (await release.pods()).filter(({ name }) => /^holdfast(-sentinel)?-\d$/.test(name))
    await until('the old pods are not ready', old, pods => pods.every(({ readyAt }) => !readyAt))
    expect(await release.ask((await old())[0]!, 'GET key:1')).toContain('MASTERDOWN')
    await release.kubectl('delete statefulset holdfast holdfast-sentinel')
    await release.upgrade({ 'cluster.growth.enabled': false })
    await expectWhole(release)
  })
})
