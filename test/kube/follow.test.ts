/*
 * A new release follows a Redis with a sentinel outside Kubernetes, goes through its failover and takes over,
 * while an application writes to the release's Service.
 */
import { afterAll, expect, test } from 'vitest'
import { Conversation } from '../../shared/io/net/conversation.ts'
import { type ServerProcess, startRedis, startSentinel } from '../support/servers.ts'
import { openClient } from './applications.ts'
import { type Experience, Journal } from './journal.ts'
import { endpointsOf, OWN_ADDRESS, until } from './kubernetes.ts'
import { useRelease } from './release.ts'

const PASSWORD = 'of-the-shop'
const release = useRelease('follow', {
  'auth.existingSecret': 'shop',
  'follow.host': OWN_ADDRESS,
  'follow.existingSecret': 'old',
})
let redis: ServerProcess
let second: ServerProcess
let sentinel: ServerProcess
let journal: Journal

afterAll(() => journal?.stop())

async function allRelay(): Promise<void> {
  const isReady = (pods: { readyAt: number }[]) => pods.filter(({ readyAt }) => readyAt > 0).length >= 6
  await until('all pods are ready', () => release.pods(), isReady)
  await until(
    'all relay',
    async () => (await endpointsOf(release.namespace, 'holdfast-primary')).length === 3,
  )
}

async function expectAllWrites(scenario: string): Promise<Experience> {
  const wanted = journal.acknowledged + 40
  await until('writes are acknowledged', async () => journal.acknowledged >= wanted)
  const lost = await until('the keys are read', async () => {
    const client = await openClient(release, 'service')
    return journal.lost(key => client.smembers(key)).finally(() => client.disconnect())
  })
  const met = journal.take()
  console.log(scenario, JSON.stringify(met))
  expect(lost).toEqual([])
  return met
}

test('the Service leads to the old server, also while a pod is replaced', async () => {
  const bind = ['--bind', OWN_ADDRESS, '127.0.0.1']
  const args = [...bind, '--requirepass', PASSWORD, '--masterauth', PASSWORD]
  redis = await startRedis({ args })
  second = await startRedis({ args: [...args, '--replicaof', OWN_ADDRESS, `${redis.port}`] })
  await second.says(/Finished with success/)
  const config = [
    `requirepass ${PASSWORD}`,
    `sentinel monitor shop ${OWN_ADDRESS} ${redis.port} 1`,
    `sentinel auth-pass shop ${PASSWORD}`,
  ].join('\n')
  sentinel = await startSentinel({ config, args: bind }, 'redis')
  await sentinel.says(/\+slave/)
  for (const name of ['shop', 'old']) await release.createSecret(name, { password: PASSWORD })
  release.values = { ...release.values, 'follow.port': sentinel.port }
  await release.install()
  await allRelay()
  journal = new Journal('Service', async () => {
    const client = await openClient(release, 'service')
    return { add: (key, member) => client.sadd(key, member), close: () => client.disconnect() }
  })
  await expectAllWrites('following')
  await release.kubectl('delete pod holdfast-0')
  await allRelay()
  await expectAllWrites('a pod is replaced')
})

test('a failover of the old deployment loses no write, although the deposed primary stays up', async () => {
  const talk = await Conversation.open({ host: OWN_ADDRESS, port: sentinel.port }, 10_000, ['', PASSWORD])
  await until('it fails over', async () => (await talk.ask('SENTINEL', 'FAILOVER', 'shop')) === 'OK')
  talk.close()
  await sentinel.says(/\+switch-master/)
  await allRelay()
  await expectAllWrites('failover of the source')
  // A takeover is refused while the source has two primaries.
  await redis.says(/MASTER <-> REPLICA sync: (Finished|Master accepted)/)
  redis = second
})

test('the takeover loses no write, and can be typed twice', async () => {
  const command = 'exec holdfast-0 -c server -- holdfast take-over'
  for (const _ of [1, 2]) expect(await release.kubectl(command)).toContain('has taken over')
  expect(await release.modes()).toEqual({ quorumWrites: 'durable', proxies: 0 })
  expect((await expectAllWrites('takeover')).errors).toEqual([])
  await release.helm('test')
})

test('with the same values, and without the old Secret, no pod follows again', async () => {
  redis.takeNews()
  await release.kubectl('delete secret old')
  await release.deleteWithVolumes('holdfast-0')
  await release.settled()
  await expectAllWrites('a volume is lost')
  expect(redis.takeNews()).not.toContain('asks for synchronization')
})
