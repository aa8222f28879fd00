/* Cluster mode with quorum writes, through all that happens to pods, and with other numbers of shards. */
import { expect, test } from 'vitest'
import { Applications } from './applications.ts'
import { countDuring, replaceProxies } from './counter.ts'
import { whileCutOff, whileDrained } from './kubernetes.ts'
import { useRelease } from './release.ts'

const release = useRelease('cluster', { 'cluster.enabled': true })
const applications = new Applications(release)
/** The hash tag of slot 3300. */
const IN_FIRST_SHARD = '{b}'
const primary = async () => (await release.settled())[0]!

/** A plain client counts at the URL beside the cluster client, and keeps its connection. */
async function expectCounted(key: string, scenario: () => Promise<unknown>): Promise<void> {
  expect(await countDuring(release, key, scenario)).toEqual({ wrong: [], closed: 0 })
}

test('helm test passes right after helm install; only the manager may delete a shard', async () => {
  await applications.install()
  expect(await release.modes()).toEqual({ quorumWrites: 'durable', proxies: 2 })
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
  await expectCounted(`${IN_FIRST_SHARD}deleted`, () =>
    applications.through('primary deleted', 'planned', () => release.kubectl(`delete pod ${name}`)),
  )
})

test('a primary is deleted by force', async () => {
  const { name } = await primary()
  await expectCounted(`${IN_FIRST_SHARD}forced`, () =>
    applications.through('primary deleted by force', 'nothing lost', () =>
      release.kubectl(`delete pod ${name} --force --grace-period=0`),
    ),
  )
})

test('when the proxies are replaced, the client reconnects and no request counts twice', async () => {
  const { wrong } = await countDuring(release, 'restart', () => replaceProxies(release))
  expect(wrong).toEqual([])
})

// This comes before the tests that move pods to other nodes, after which the manager evicts some to spread them.
test('a fourth shard gets its share and the functions, no pod restarts, and it is removed again', async () => {
  const before = await release.pods()
  for (const pod of await release.settled())
    await release.ask(
      pod,
      "FUNCTION LOAD #!lua\tname=one\nredis.register_function('one',function()return(1)end)",
    )
  const reshard = (shards: number) =>
    expectCounted(`to-${shards}-shards`, () =>
      applications.through(`${shards} shards`, 'planned', () =>
        release.upgrade({ 'cluster.shards': shards }),
      ),
    )
  await reshard(4)
  const added = (await release.settled())[3]!
  expect(await release.ask(added, 'FCALL one 0')).toBe('1')
  expect(Number(await release.ask(added, 'DBSIZE'))).toBeGreaterThan(0)
  await reshard(3)
  const ids = (pods: typeof before) =>
    pods.filter(({ name }) => !name.includes('-manager-')).map(({ containerId }) => containerId)
  expect(ids(await release.pods())).toEqual(ids(before))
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

test('more servers in each shard, then fewer', async () => {
  await applications.through('scaled to 4', 'planned', () => release.upgrade({ 'server.replicas': 4 }))
  await applications.through('scaled to 3', 'planned', () => release.upgrade({ 'server.replicas': 3 }))
})

test('the proxies find the nodes again when all of them have new addresses', async () => {
  await applications.through('all nodes deleted', 'nothing lost', () =>
    release.kubectl('delete pod -l app.kubernetes.io/component=server --wait=false'),
  )
  await release.helm('test')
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
