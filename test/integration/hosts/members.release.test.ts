/* Hosts change as docs/hosts.md says, with real processes from the files of `holdfast init`. */
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import { describe, expect, onTestFinished, test } from 'vitest'
import { until } from '../../lab/clock.ts'
import { program } from '../../support/programs.ts'
import { startRedis } from '../../support/server-process.ts'
import { address, LoopbackHosts, PASSWORD } from './loopback-hosts.ts'

const APPLICATION = 100

async function founded(flags = ''): Promise<LoopbackHosts> {
  const it = await LoopbackHosts.create(flags)
  const founding = await it.init(1, 2, 3)
  it.launch(1, 2, 3)
  expect(await it.shell(founding)).toContain('is founded: 3 voters, 3 sentinels, 3 proxies')
  await it.insist('cli', 'set k v')
  // On a busy machine, another may have taken over.
  await it.insist(`failover --to ${address(1)}:${it.port}`)
  // The founding waits only for most sentinels, and a failover not for the former primary.
  await it.insist('status')
  return it
}

/** Appends numbers on one connection, through a proxy beside it whose file names only the first sentinels. */
async function startApplication(it: LoopbackHosts) {
  it.install(APPLICATION, 1)
  it.start(APPLICATION, ['proxy'])
  const ready = `http://${address(APPLICATION)}:${it.port + 3002}/readyz`
  await until(async () => ((await fetch(ready).catch(() => null))?.ok ? undefined : 'the proxy is unready'))
  const redis = new Redis(`redis://:${PASSWORD}@${address(APPLICATION)}:${it.port + 2}`, {
    tls: { ca: readFileSync(it.path('out/ca.crt')), checkServerIdentity: () => undefined },
    retryStrategy: null,
  })
  onTestFinished(() => redis.disconnect())
  const written: string[] = []
  let failure: unknown
  const write = async () => {
    for (;;) {
      expect(await redis.rpush('list', written.length)).toBe(written.length + 1)
      written.push(String(written.length))
      await sleep(20)
    }
  }
  write().catch(error => (failure = error))
  return async function expectWrites(): Promise<void> {
    const length = written.length + 3
    await until(() => (failure !== undefined || written.length >= length ? undefined : 'nothing is written'))
    expect(failure).toBeUndefined()
    expect(await redis.lrange('list', 0, length - 1)).toEqual(written.slice(0, length))
  }
}

/** Goes through these lists of hosts. After each change, hosts die and return one by one. */
async function changeUnderWrites(lists: string[]): Promise<void> {
  const it = await founded('--tls')
  const expectWrites = await startApplication(it)
  for (const list of lists) {
    const [before, hosts] = [it.hosts, [...list].map(Number)]
    const change = await it.init(...hosts)
    it.launch(...hosts.filter(n => !before.includes(n)))
    const { length } = hosts
    expect(await it.shell(change)).toContain(`has ${length} voters, ${length} sentinels, ${length} proxies`)
    await it.stop(
      before.filter(n => !hosts.includes(n)),
      undefined,
      'SIGTERM',
    )
    for (const n of new Set([await it.primary(), ...hosts])) {
      await it.stop([n])
      await expectWrites()
      it.start(n)
      await it.insist('status')
    }
  }
  await expectWrites()
}

test(
  'under writes each host is replaced, then three become five and three, and any may die',
  { tags: 'release', timeout: 900_000 },
  () => changeUnderWrites(['423', '453', '456', '45678', '678']),
)

async function goThroughDisasters(mode: string): Promise<void> {
  const it = await founded(`--quorum-writes ${mode === 'no' ? 'receipt' : 'no'}`)
  await it.holdfast(`quorum-writes ${mode}`)
  await it.holdfast('backups save saved.rdb')
  await it.holdfast('check')
  await it.shell(
    `for file in 1/redis.conf 1/sentinel.conf saved.rdb; do node '${program('cli')}' check $file; done`,
  )

  await it.insist('status')
  await it.stop([1, 2])
  await it.insist('failover --accept-loss')
  expect(await it.holdfast('cli', 'append k w')).toBe('2')
  const change = await it.init(3, 4, 5)
  it.launch(4, 5)
  expect(await it.shell(change)).toMatch(/has 3 voters, 3 sentinels, 3 proxies.\n.*$/)

  const restartServers = async (script: string) => {
    await it.stop(it.hosts, ['server'])
    await it.shell(`for n in 3 4 5; do ${script}; done`)
    for (const n of it.hosts) it.start(n, ['server'])
  }
  await restartServers('rm -rf $n/appendonlydir $n/quorum.state $n/*.rdb')
  await expect(it.holdfast('members found')).rejects.toThrow('add --accept-loss')
  await it.holdfast('failover --accept-loss')
  await it.holdfast('restore saved.rdb --replace')

  await restartServers(`sed -i -E "s/(bind|announce-ip) .*/\\1 127.0.0.1$n/" $n/redis.conf`)
  await it.insist(`members relocate --servers ${[13, 14, 15].map(n => `${address(n)}:${it.port}`)}`)
  await it.insist('status')
  await expect.poll(() => it.holdfast('members')).toMatch(/(server +127\.0\.0\.1[345]:.*\s+){3}sentinel/)
  expect(await it.holdfast('cli', 'get k')).toBe('v')
}

describe('the tools for disasters keep the record', () => {
  test('with quorum-writes receipt', () => goThroughDisasters('receipt'))
  test('with quorum-writes no', { tags: 'release' }, () => goThroughDisasters('no'))
})

test('a failover leads back to Redis, but not to a learner', async () => {
  const it = await founded('--quorum-writes no')
  await it.holdfast(`members add --learner ${address(3)}`)
  await expect(it.holdfast(`failover --to ${address(3)}:${it.port}`)).rejects.toThrow('is no voter')
  const secret = readFileSync(it.path('out/secrets/node-secret'), 'utf8').trim()
  const logins = `masterauth ${PASSWORD}\nuser holdfast-node on >${secret} ~* &* +@all\n`
  const redis = await startRedis({ config: `replicaof ${address(1)} ${it.port}\n${logins}` })
  onTestFinished(() => redis.stop())
  await it.insist(`failover --to 127.0.0.1:${redis.port}`)
  await it.stop(it.hosts, ['server'])
  expect(await it.holdfast('cli', 'append k w')).toBe('2')
})
