/*
 * Volumes are copied into another namespace while their release runs. Both have the same secrets, and no
 * NetworkPolicy is enforced here, so only the pods themselves keep the two apart.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { beforeAll, describe, expect, test } from 'vitest'
import { parseInfo } from '../../shared/health/fields.ts'
import { knownSecrets, type Values } from '../support/kubernetes/manifest.ts'
import { get, type Pod, until } from './kubernetes.ts'
import { type Release, useRelease } from './release.ts'

/** In a cluster, one of each shard. */
const KEYS = ['b', 'c', 'a']

/** Through a proxy, if there is one. */
async function onKeys(release: Release, command: string): Promise<number[]> {
  const pods = release.isCluster ? await release.settled() : (await release.pods('proxy')).slice(0, 1)
  const replies = await Promise.all(
    KEYS.flatMap(key => pods.map(pod => release.ask(pod, `${command} ${key}`))),
  )
  return replies.filter(reply => !reply.includes('MOVED')).map(Number)
}

const withVolumes = async (release: Release) => [
  ...(await release.pods('server')),
  ...(await release.pods('sentinel')),
]

async function identityOf(release: Release): Promise<unknown[]> {
  const infos = await Promise.all((await release.pods('server')).map(pod => release.ask(pod, 'INFO')))
  return infos
    .map(parseInfo)
    .map(info => [info.run_id, info.role, info.master_replid, info.deployment_record])
}

/** The addresses that have a connection to a server or a sentinel while `work` runs. */
async function callersDuring(release: Release, work: () => Promise<unknown>): Promise<Set<string>> {
  const pods = await withVolumes(release)
  const callers = new Set<string>()
  const done = work().then(() => true)
  do {
    const lists = await Promise.all(pods.map(pod => release.ask(pod, 'CLIENT LIST')))
    for (const [, ip] of lists.join().matchAll(/ addr=([\d.]+)/g)) callers.add(ip!)
  } while (!(await Promise.race([done, sleep(500)])))
  return callers
}

/** @param choose gets the original's pods, the primaries first */
function testClone(name: string, original: Release, values: Values, choose: (pods: Pod[]) => Pod[]): Release {
  const clone = useRelease(`clone-${name}`, { ...original.values, ...values })
  test('the clone serves the data, and the original notices nothing', async () => {
    const primaries = await original.settled()
    const others = (await withVolumes(original)).filter(pod => !primaries.some(({ uid }) => uid === pod.uid))
    const [first, ...later] = choose([...primaries, ...others])
    const counts = await onKeys(original, 'INCR')
    await clone.copyVolumes([first!])
    // So the copies of the replicas are ahead of their primary's.
    for (const key of KEYS) await original.ask(primaries[0]!, `INCR {${key}}later`)
    await clone.copyVolumes(later)
    const identity = await identityOf(original)
    const callers = await callersDuring(original, async () => {
      await clone.install()
      const names = (await clone.settled()).map(({ name }) => name)
      expect(names).toEqual([first!, ...primaries.slice(1)].map(({ name }) => name))
      expect(await onKeys(clone, 'INCR')).toEqual(counts.map(count => count + 1))
      await clone.helm('test')
    })
    expect(counts.filter(count => count > 0)).toHaveLength(KEYS.length)
    expect(callers).toContain(others[0]!.ip)
    expect((await clone.pods()).filter(({ ip }) => callers.has(ip))).toEqual([])
    expect([await onKeys(original, 'GET'), await identityOf(original)]).toEqual([counts, identity])
    for (const pod of await withVolumes(clone))
      expect(await clone.ask(pod, 'INFO')).not.toContain(`.${original.namespace}.`)
  })
  return clone
}

const isServer = ({ name }: Pod): boolean => !name.includes('sentinel')

describe('with sentinels', () => {
  const original = useRelease('original', { ...knownSecrets, deploymentId: 'shop' })

  beforeAll(async () => {
    await original.install()
    await original.settled()
    await original.ask(await original.pod('holdfast-sentinel-0'), 'SENTINEL FAILOVER mymaster')
    const primary = async () => (await original.settled())[0]!.name
    await until('another pod is the primary', primary, name => name !== 'holdfast-0')
  })

  describe('all volumes, and the same ID', () => void testClone('all', original, {}, pods => pods))

  describe("the servers' volumes", () =>
    void testClone('servers', original, { deploymentId: '' }, pods => pods.filter(isServer)))

  describe("a replica's volume, without quorum writes", () => {
    const clone = testClone('one', original, { 'server.quorumWrites': 'no' }, pods => [pods[2]!])

    test('once it is founded, it takes other volumes only when told to', async () => {
      await clone.kubectl('scale statefulset holdfast holdfast-sentinel --replicas=0')
      await clone.kubectl('delete pvc --all')
      await clone.copyVolumes(await original.pods('server'))
      await clone.kubectl('scale statefulset holdfast holdfast-sentinel --replicas=3')
      await clone.unmarkAsAdvised()
      const counts = String(await onKeys(original, 'GET'))
      await until('the proxy has the data', async () => String(await onKeys(clone, 'GET')) === counts)
    })
  })

  describe('copied manifests', () => {
    const copy = useRelease('clone-manifests', {})

    test('a proxy refuses to lead to the original', async () => {
      const { spec } = await get(`/apis/apps/v1/namespaces/${original.namespace}/deployments/holdfast-proxy`)
      const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'proxy' }, spec: spec.template.spec }
      await copy.createSecret('holdfast-auth', { password: original.password, 'control-token': '-' })
      await copy.kubectl('create serviceaccount holdfast-proxy')
      await copy.kubectl('create -f -', JSON.stringify(pod))
      const log = () => copy.kubectl('logs proxy')
      await until('it says so', log, text =>
        text.includes(`addresses of the namespace ${original.namespace}`),
      )
    })
  })
})

describe('a cluster', () => {
  const values = { ...knownSecrets, 'cluster.enabled': true, 'cluster.secret': 'the-secret-of-both-buses' }
  const original = useRelease('original-cluster', { ...values, deploymentId: 'shop' })
  beforeAll(async () => void (await original.install()))
  testClone('cluster', original, {}, pods => pods)
})
