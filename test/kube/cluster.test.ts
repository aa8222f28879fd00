/* Cluster mode with quorum writes, through all that happens to pods, and with other numbers of shards. */
import { expect, test } from 'vitest'
import { Applications } from './applications.ts'
import { whileCutOff, whileDrained } from './kubernetes.ts'
import { useRelease } from './release.ts'

const release = useRelease('cluster', { 'cluster.enabled': true })
const applications = new Applications(release)
const primary = async () => (await release.settled())[0]!

test('helm test passes right after helm install; only the manager may delete a shard', async () => {
  await applications.install()
  expect(await release.modes()).toEqual({ quorumWrites: 'receipt', proxies: 0 })
  const may = (account: string) =>
    release
      .kubectl(
        `auth can-i delete sts/holdfast-shard-3 --as=system:serviceaccount:${release.namespace}:${account}`,
      )
      .then(Boolean, () => false)
  expect([await may('holdfast-manager'), await may('holdfast')]).toEqual([true, false])
})

test('a primary is deleted', async () => {
  const { name } = await primary()
  await applications.through('primary deleted', 'planned', () => release.kubectl(`delete pod ${name}`))
})

test('a primary is deleted by force', async () => {
  const { name } = await primary()
  await applications.through('primary deleted by force', 'nothing lost', () =>
    release.kubectl(`delete pod ${name} --force --grace-period=0`),
  )
})

test('a primary is deleted with its volume', async () => {
  const { name } = await primary()
  await applications.through('primary loses its volume', 'nothing lost', () =>
    release.deleteWithVolumes(name),
  )
})

test('the node of a primary is cut off', async () => {
  const { node } = await primary()
  await applications.through('node cut off', 'nothing lost', () =>
    whileCutOff(node, () => applications.writeMore()),
  )
})

test('the node of a primary is drained', async () => {
  const { node } = await primary()
  await applications.through('node drained', 'planned', () => whileDrained(node, () => release.settled()))
})

test('a fourth shard gets its share and the functions, no pod restarts, and it is removed again', async () => {
  const before = await release.pods('server')
  for (const pod of await release.settled())
    await release.ask(
      pod,
      "FUNCTION LOAD #!lua\tname=one\nredis.register_function('one',function()return(1)end)",
    )
  await applications.through('4 shards', 'planned', () => release.upgrade({ 'cluster.shards': 4 }))
  const added = (await release.settled())[3]!
  expect(await release.ask(added, 'FCALL one 0')).toBe('1')
  expect(Number(await release.ask(added, 'DBSIZE'))).toBeGreaterThan(0)
  await applications.through('3 shards', 'planned', () => release.upgrade({ 'cluster.shards': 3 }))
  const ids = (pods: typeof before) => pods.map(({ containerId }) => containerId)
  expect(ids(await release.pods('server'))).toEqual(ids(before))
})

test('more servers in each shard, then fewer', async () => {
  await applications.through('scaled to 4', 'planned', () => release.upgrade({ 'server.replicas': 4 }))
  await applications.through('scaled to 3', 'planned', () => release.upgrade({ 'server.replicas': 3 }))
})

test('all pods are deleted', async () => {
  await applications.through('all pods deleted', 'nothing lost', () =>
    release.kubectl('delete pod --all --wait=false'),
  )
})

test('a new installation goes on with the volumes', async () => {
  await applications.through('reinstalled', 'nothing lost', async () => {
    await release.helm('uninstall', '--wait', '--cascade=foreground')
    await release.install()
  })
  await release.helm('test')
})

test('without any volume, the cluster begins empty only when the mark is removed', async () => {
  await applications.stop()
  await release.beginEmpty()
  await release.helm('test')
})
