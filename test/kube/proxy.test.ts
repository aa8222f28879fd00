/* A release with proxies and TLS, and an application that has only the address of their Service. */
import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import { expect, onTestFinished, test } from 'vitest'
import { get, kill, until } from './kubernetes.ts'
import { useRelease } from './release.ts'

const release = useRelease('proxy', {
  'server.quorumWrites': 'receipt',
  'tls.enabled': true,
  'proxy.enabled': true,
  'services.proxy.type': 'NodePort',
})
const primary = async () => (await release.settled())[0]!

/** The certificate must have the short name of the Service. */
function open(host: string, port = 6379): Redis {
  const tls = { ...release.tls, servername: 'holdfast-proxy' }
  const redis = new Redis({ host, port, password: release.password, tls })
  onTestFinished(() => redis.disconnect())
  return redis
}

/** Increments a new key during the scenario. Returns the wrong replies, and how often it was disconnected. */
async function countDuring(key: string, scenario: () => Promise<unknown>) {
  const redis = open(release.service('proxy')).on('error', () => {})
  await redis.ping()
  const met = { wrong: [] as unknown[], closed: 0 }
  redis.on('close', () => met.closed++)
  let isOver = false
  const count = async () => {
    for (let n = 1; !isOver && met.wrong.length === 0; n++) {
      const reply = await redis.incr(key).catch(String)
      if (reply !== n) met.wrong.push(`${reply} instead of ${n}`)
      await sleep(10)
    }
  }
  const run = async () => {
    try {
      await scenario()
      await release.settled()
    } finally {
      isOver = true
    }
  }
  await Promise.all([count(), run()])
  return met
}

test('it is installed, and reached by the port of a node', async () => {
  await release.install()
  await release.settled()
  const path = `/api/v1/namespaces/${release.namespace}`
  const { spec } = await get(`${path}/services/holdfast-proxy`)
  const { status } = await get(`${path}/pods/holdfast-0`)
  const outside = open(status.hostIP, spec.ports[0].nodePort).on('error', () => {})
  expect(await until('the Service leads to a proxy', () => outside.set('greeting', 'hello'))).toBe('OK')
})

test('a connection outlasts the kill of a primary and the deletion of the next', async () => {
  const met = await countDuring('failovers', async () => {
    await kill(await primary())
    await release.kubectl(`delete pod ${(await primary()).name}`)
  })
  expect(met).toEqual({ wrong: [], closed: 0 })
})

test('when the proxies are replaced, the client reconnects and no request counts twice', async () => {
  const old = (await release.pods('proxy')).map(({ name }) => name)
  const { wrong, closed } = await countDuring('restart', async () => {
    await release.kubectl('rollout restart deployment/holdfast-proxy')
    const names = () => release.kubectl('get pods -o name')
    await until('the old pods are gone', names, text => !old.some(name => text.includes(name)))
  })
  expect([wrong, closed > 0]).toEqual([[], true])
})
