/* A first installation fails, and the upgrade with the right values is all that it needs. */
import { describe, expect, test } from 'vitest'
import { until } from './kubernetes.ts'
import { useRelease } from './release.ts'

const image = { 'image.repository': 'localhost/missing', 'image.pullPolicy': 'Never' }
const cluster = { 'cluster.enabled': true, 'server.replicas': 2 }
const tooLarge = { 'server.resources.requests.cpu': '1000' }

describe.each([
  ['image', image, 'ErrImageNeverPull', {}, { quorumWrites: 'durable', proxies: 2 }],
  ['resources', tooLarge, 'Unschedulable', { 'server.replicas': 2 }, { quorumWrites: 'no', proxies: 2 }],
  ['secret', { 'auth.usersSecret': 'missing' }, 'ContainerCreating', {}, { quorumWrites: 'durable' }],
  ['directive', { 'server.config.loglevel': 'loud' }, '"exitCode": 1', {}, { quorumWrites: 'durable' }],
  ['cluster', { ...cluster, ...image }, 'ErrImageNeverPull', cluster, { proxies: 2 }],
])('%s', (name, wrong, sign, right, modes) => {
  const release = useRelease(`wrong-${name}`, wrong)

  test('heals', async () => {
    await release.apply('install')
    const pods = () => release.kubectl('get pods -o json')
    await until('the mistake shows', pods, text => text.includes(sign))
    release.values = right
    await release.apply('upgrade')
    await release.readBinding()
    expect(await release.modes()).toMatchObject(modes)
    await release.helm('test')
  })
})
