/* A release with proxies and TLS, and an application that has only the address of their Service. */
import { Redis } from 'ioredis'
import { expect, onTestFinished, test } from 'vitest'
import { countDuring, replaceProxies } from './counter.ts'
import { get, kill, until } from './kubernetes.ts'
import { useRelease } from './release.ts'

const release = useRelease('proxy', {
  'tls.enabled': true,
  'services.proxy.type': 'NodePort',
})
const primary = async () => (await release.settled())[0]!

/** The certificate must have the short name of the Service. */
function open(host: string, port: number): Redis {
  const tls = { ...release.tls, servername: 'holdfast-proxy' }
  const redis = new Redis({ host, port, password: release.password, tls })
  onTestFinished(() => redis.disconnect())
  return redis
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
  const met = await countDuring(release, 'failovers', async () => {
    await kill(await primary())
    await release.kubectl(`delete pod ${(await primary()).name}`)
  })
  expect(met).toEqual({ wrong: [], closed: 0 })
})

test('when the proxies are replaced, the client reconnects and no request counts twice', async () => {
  const { wrong } = await countDuring(release, 'restart', () => replaceProxies(release))
  expect(wrong).toEqual([])
})
