/*
 * A release with sentinels that begins asynchronously, and whose modes and users are changed while it
 * serves.
 */
import { expect, test } from 'vitest'
import { Applications } from './applications.ts'
import { kill, until } from './kubernetes.ts'
import { useRelease } from './release.ts'

const release = useRelease('settings', {
  'auth.usersSecret': 'users',
  'server.quorumWrites': 'no',
  'proxy.enabled': false,
  'server.minReadySeconds': 0,
  'sentinel.minReadySeconds': 0,
})
const applications = new Applications(release)
const primary = async () => (await release.settled())[0]!
const askAll = async (line: string, component?: string, login?: [string, string]) => {
  const pods = await release.pods(component)
  return [...new Set(await Promise.all(pods.map(pod => release.ask(pod, line, login))))]
}

test('the users of a Secret exist on servers and sentinels', async () => {
  const user = 'user shop on >sesame +ping'
  await release.createSecret('users', { 'server.acl': user, 'sentinel.acl': user })
  await applications.install()
  for (const component of ['server', 'sentinel']) {
    expect(await askAll('PING', component, ['shop', 'sesame'])).toEqual(['PONG'])
    expect(await askAll('PING', component, ['shop', 'other'])).toEqual([expect.stringContaining('WRONGPASS')])
  }
})

test('the primary is killed', async () => {
  const old = await primary()
  const lost = await applications.through('primary killed, asynchronous', 'may lose', () => kill(old))
  // Each application has one write under way.
  expect(lost.length).toBeLessThanOrEqual(3)
})

test('quorum writes are switched on; pod 0 is replaced last, and hands over', async () => {
  const changed = { 'server.quorumWrites': 'receipt' }
  await applications.through('quorum writes on', 'planned', () => release.upgrade(changed))
  expect((await primary()).name).not.toBe('holdfast-0')
  const mode = await release.kubectl('exec holdfast-0 -- stat -c %a /data/holdfast.conf')
  expect(mode).toBe('600\n')
  await release.helm('test')
})

test('shared settings outlast the pods, until the values change; quorum writes are switched off', async () => {
  expect(await release.ask(await primary(), 'CONFIG SET maxmemory 100mb timeout 500')).toBe('OK')
  const changed = { 'server.maxmemory': '120mb', 'server.quorumWrites': 'no' }
  await applications.through('quorum writes off', 'planned', () => release.upgrade(changed))
  expect(await askAll('CONFIG GET maxmemory', 'server')).toEqual(['maxmemory,125829120'])
  expect(await askAll('CONFIG GET timeout', 'server')).toEqual(['timeout,500'])
})

test('a changed Secret of users reaches all pods', async () => {
  const user = 'user shop on >other +ping'
  await applications.through('other users', 'planned', async () => {
    await release.patchSecret('users', { 'server.acl': user, 'sentinel.acl': user })
    await release.untilEvent(/The Secret users has changed/)
    await release.untilEvent(/(is replaced.*){6}/s)
  })
  for (const component of ['server', 'sentinel'])
    expect(await askAll('PING', component, ['shop', 'other'])).toEqual(['PONG'])
})

test('all sentinels lose their volumes while no server runs: the last primary stays', async () => {
  if ((await primary()).name === 'holdfast-0') await release.kubectl('exec holdfast-0 -- holdfast failover')
  const { name } = await until('another pod is the primary', primary, pod => pod.name !== 'holdfast-0')
  await applications.through('sentinels lose their volumes', 'nothing lost', async () => {
    await release.kubectl('scale statefulset holdfast-sentinel --replicas=0')
    await release.kubectl('wait --for=delete pod,pvc -l app.kubernetes.io/component=sentinel --timeout=4m')
    // The replicas end first, so the primary has nobody to hand over to.
    for (const pod of await release.pods('server'))
      if (pod.name !== name) await release.kubectl(`delete pod ${pod.name}`)
    await release.kubectl(`delete pod ${name}`)
    await release.kubectl('scale statefulset holdfast-sentinel --replicas=3')
  })
  expect((await primary()).name).toBe(name)
})
