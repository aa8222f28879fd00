/* Where the pods of a release with the default values are after restarts and drains, and the death of a node. */
import { describe, expect, test } from 'vitest'
import { Applications } from './applications.ts'
import { replaceProxies } from './counter.ts'
import { endpointsOf, signal, until, whileCutOff, whileDrained } from './kubernetes.ts'
import { useRelease } from './release.ts'

describe.each(['helm', 'manifests'] as const)('by %s', route => {
  const release = useRelease(`placement-${route}`, {}, route)
  const applications = new Applications(release)
  const nodesOf = async (component: string) =>
    new Set((await release.pods(component)).map(({ node }) => node)).size
  const spread = () => Promise.all(['server', 'sentinel', 'proxy'].map(nodesOf))

  test('the proxies are apart after each rolling update', async () => {
    await applications.install()
    for (let n = 0; n < 4; n++) {
      await applications.through(`proxies replaced, ${n}`, 'planned', () => replaceProxies(release))
      expect(await nodesOf('proxy')).toBe(2)
    }
  })

  test('no account may read another Secret, or change a pod template', async () => {
    await release.createSecret('other', { key: 'text' })
    for (const account of ['holdfast', 'holdfast-sentinel', 'holdfast-proxy', 'holdfast-manager']) {
      const as = `--as=system:serviceaccount:${release.namespace}:${account}`
      for (const line of [
        'get secret/other',
        'list secrets',
        'patch sts/holdfast',
        'create pods',
        'patch pods',
      ])
        expect(
          await release.kubectl(`auth can-i ${line} ${as}`).catch(() => 'no'),
          `${account} ${line}`,
        ).toBe('no')
    }
  })

  test('after three drains, the pods are spread again', async () => {
    await applications.through('three drains', 'planned', async () => {
      for (const node of ['node-1', 'node-2', 'node-3']) await whileDrained(node, () => release.settled())
      expect(await spread()).not.toEqual([3, 3, 2])
      await until('the pods are apart', spread, counts => String(counts) === '3,3,2')
    })
  })

  test('a proxy leaves the Service before Kubernetes has noticed the death of its node', async () => {
    const [dead, healthy] = await release.pods('proxy')
    const nodeState = () => release.kubectl(`get node ${dead!.node} --no-headers`)
    await applications.through('node of a proxy cut off', 'nothing lost', () =>
      whileCutOff(dead!.node, async () => {
        const behind = () => endpointsOf(release.namespace, 'holdfast-proxy')
        await until('it is out', behind, names => !names.includes(dead!.name))
        expect(await nodeState()).not.toContain('NotReady')
        await applications.writeMore()
      }),
    )
    // The proxy that was cut off has not evicted the other one on its return.
    const names = async () => (await release.pods('proxy')).map(({ name }) => name)
    await until('it has ended', names, all => !all.includes(dead!.name))
    expect(await endpointsOf(release.namespace, 'holdfast-proxy')).toContain(healthy!.name)
    expect(await nodesOf('proxy')).toBe(2)
  })

  if (route === 'manifests')
    test('writes go on when the node of the primary dies with two sentinels', async () => {
      const [primary] = await release.settled()
      const second = (await release.pods('sentinel')).find(({ node }) => node !== primary!.node)!
      await applications.through('primary and two sentinels gone', 'nothing lost', async () => {
        await signal(second, 'STOP')
        await whileCutOff(primary!.node, () => applications.writeMore().then(() => applications.writeMore()))
        await signal(second, 'CONT').catch(() => {})
      })
    })
})
