/* Two releases, of which one is the standby of the other, with the commands of docs/kubernetes.md. */
import { expect, test } from 'vitest'
import { countDuring } from './counter.ts'
import { endpointsOf, until } from './kubernetes.ts'
import { type Release, useRelease } from './release.ts'

/** So that both fit on one node. */
const small = { 'server.resources.requests.cpu': '50m', 'server.resources.requests.memory': '256Mi' }
const east = useRelease('east', { ...small })
const west = useRelease('west', {
  ...small,
  'auth.existingSecret': 'east',
  'site.standbyOf': east.service('sentinels'),
})

const site = (release: Release, line: string) =>
  release.kubectl(`exec holdfast-sentinel-0 -- holdfast site ${line}`)
const ask = async (release: Release, line: string) => release.ask(await release.pod('holdfast-1'), line)
const admit = ({ values }: Release, { namespace }: Release) => {
  const matchLabels = { 'kubernetes.io/metadata.name': namespace }
  values['networkPolicy.otherSite'] = [{ namespaceSelector: { matchLabels } }]
}

test('the standby has the data when helm install --wait returns, and helm test passes', async () => {
  admit(east, west)
  admit(west, east)
  await east.install()
  expect(await east.ask((await east.settled())[0]!, 'SET greeting hello')).toBe('OK')
  const state = await east.kubectl('get secret holdfast-state -o jsonpath={.data.state}')
  await west.createSecret('east', { password: east.password, 'node-seed': JSON.parse(atob(state)).nodeSeed })
  await west.install('--wait')
  expect(await ask(west, 'GET greeting')).toBe('hello')
  await west.helm('test')
  expect(await west.settled()).toEqual([])
})

test('connections to the proxies of both sites outlast a switch, and each write counts once', async () => {
  const met = await countDuring(east, 'east', async () => {
    const there = await countDuring(west, 'west', () => site(west, 'switch'))
    expect(there).toEqual({ wrong: [], closed: 0 })
  })
  expect(met).toEqual({ wrong: [], closed: 0 })
  expect([(await east.settled()).length, (await west.settled()).length]).toEqual([0, 1])
})

test('the standby replaces pods that lose their volumes, and records a new one', async () => {
  await east.deleteWithVolumes('holdfast-1', 'holdfast-sentinel-1')
  await east.upgrade({ 'server.replicas': 4 })
  expect(await ask(east, 'GET greeting')).toBe('hello')
})

test('the standby restarts while the active site is gone, is promoted, and the other rejoins', async () => {
  await west.kubectl('scale statefulset --all --replicas=0')
  await west.deletePods()
  await east.deletePods()
  await until('it serves reads', async () => (await ask(east, 'GET greeting')) === 'hello')
  expect(await endpointsOf(east.namespace, 'holdfast-primary')).toEqual([])
  await until('it is promoted', () => site(east, 'promote --force'))
  await west.kubectl('scale statefulset --all --replicas=3')
  expect(await east.ask((await east.settled())[0]!, 'SET greeting again')).toBe('OK')
  await until('all have rejoined', async () => (await site(west, 'rejoin')) && site(west, 'status'))
  expect(await west.settled()).toEqual([])
  expect(await ask(west, 'GET greeting')).toBe('again')
})
