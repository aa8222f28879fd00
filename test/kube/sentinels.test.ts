/* A primary with sentinels and quorum writes, and without proxies, through all that happens to pods. */
import { lookup } from 'node:dns/promises'
import { expect, test } from 'vitest'
import { Conversation } from '../../shared/io/net/conversation.ts'
import { Applications } from './applications.ts'
import {
  endpointsOf,
  kill,
  type Pod,
  until,
  whileApiIsSlow,
  whileCutOff,
  whileDrained,
} from './kubernetes.ts'
import { ROLE_LABEL, useRelease } from './release.ts'

const release = useRelease('sentinels', { 'proxy.enabled': false })
const applications = new Applications(release)
const { namespace } = release

const primary = async () => (await release.settled())[0]!
const behind = (role: string) => endpointsOf(namespace, `holdfast-${role}`)
const untilReplaced = ({ name }: Pod) =>
  until(
    'another pod is behind the Service',
    () => behind('primary'),
    names => names.length === 1 && names[0] !== name,
  )

test('helm test passes right after helm install, and no pod has complained', async () => {
  await applications.install()
  expect((await primary()).name).toBe('holdfast-0')
  const lines = [...(await release.logs()).values()].flatMap(log => log.split('\n'))
  expect(
    lines.filter(line => /refuses|malformed|not writable|resolve|waits no longer|API fails/.test(line)),
  ).toEqual([])
})

test('a pod may read endpoints and the state; only a server may also label and replace pods, and mark the founding', async () => {
  const rightsOf = async (account: string) => {
    const table = await release.kubectl(
      `auth can-i --list --as=system:serviceaccount:${namespace}:${account}`,
    )
    const rows = table.split('\n').filter(row => /^[a-z]/.test(row) && !row.startsWith('selfsubject'))
    const byResource = Map.groupBy(rows, row => row.split(' ')[0])
    const verbsIn = (row: string) => /\[([a-z ]+)\]$/.exec(row)![1]!.split(' ')
    return [...byResource]
      .map(([name, all]) => `${name}: ${[...new Set(all.flatMap(verbsIn))].sort()}`)
      .sort()
  }
  const reads = 'endpointslices.discovery.k8s.io: list,watch'
  expect(await rightsOf('holdfast-sentinel')).toEqual(['configmaps: get', reads, 'secrets: list,watch'])
  expect(await rightsOf('holdfast')).toEqual([
    'configmaps: get,list,patch,watch',
    reads,
    'pods: delete,get,patch',
    'secrets: list,patch,watch',
    'statefulsets.apps: get',
  ])
})

test('a planned failover', async () => {
  const [old, sentinel] = [await primary(), await release.pod('holdfast-sentinel-0')]
  await applications.through('SENTINEL FAILOVER', 'planned', async () => {
    expect(await release.ask(sentinel, 'SENTINEL FAILOVER mymaster')).toBe('OK')
    await untilReplaced(old)
  })
})

test('an upgrade that replaces no server leaves the primary where it is', async () => {
  const { name } = await primary()
  await release.upgrade({ 'commonAnnotations.note': 'changed' })
  expect([name, (await primary()).name]).toEqual([expect.not.stringMatching(/-0$/), name])
})

test('the primary is killed', async () => {
  const old = await primary()
  await applications.through('primary killed', 'nothing lost', () => kill(old))
})

test('the primary is deleted, and keeps its label while it relays', async () => {
  const { name } = await primary()
  const removals = async () =>
    [...(await release.logs()).values()].join().split(`${name}, the primary before`).length
  const before = await removals()
  await applications.through('primary deleted', 'planned', () => release.kubectl(`delete pod ${name}`))
  expect(await removals()).toBe(before)
})

test('the primary is deleted while a label takes longer than its readiness lasts', async () => {
  const { name } = await primary()
  await applications.through('primary deleted, slow API', 'planned', () =>
    whileApiIsSlow(namespace, 14, 'succeeds', () => release.kubectl(`delete pod ${name}`)),
  )
})

test('the primary is deleted by force', async () => {
  const { name } = await primary()
  await applications.through('primary deleted by force', 'nothing lost', () =>
    release.kubectl(`delete pod ${name} --force --grace-period=0`),
  )
})

test('the primary is deleted with its volume', async () => {
  const { name } = await primary()
  await applications.through('primary loses its volume', 'nothing lost', () =>
    release.deleteWithVolumes(name),
  )
})

test('the primary is killed while the API refuses labels: the Service follows later', async () => {
  const old = await primary()
  await applications.through('primary killed, no labels', 'nothing lost', () =>
    whileApiIsSlow(namespace, 1, 'fails', async () => {
      await kill(old)
      const logs = async () => [...(await release.logs(20)).values()].join()
      await until('a label is refused', logs, text => text.includes('could not be set'))
      await applications.writeMore()
      expect((await release.pod(old.name)).labels[ROLE_LABEL]).toBe('primary')
    }),
  )
})

test('a replaced replica is not ready while DNS has its former address', async () => {
  const old = await primary()
  const { name, ip } = (await release.pods('server')).find(pod => pod.name !== old.name)!
  const host = `${name}.${release.service('data')}`
  const cached = async () => (await lookup(host)).address
  expect(await cached()).toBe(ip)
  await applications.through('handover to a new pod', 'planned', async () => {
    await release.kubectl(`delete pod ${name}`)
    await release.settled()
    expect.soft(await cached()).toBe((await release.pod(name)).ip)
    const request = `SENTINEL FAILOVER mymaster TO ${host} 6379`
    expect(await release.ask(await release.pod('holdfast-sentinel-0'), request)).toBe('OK')
    await untilReplaced(old)
  })
})

test('the node of the primary is cut off: its pod is in no Service', async () => {
  const old = await primary()
  await applications.through('node cut off', 'nothing lost', () =>
    whileCutOff(old.node, async () => {
      await untilReplaced(old)
      await applications.writeMore()
      const { labels, readyAt } = await release.pod(old.name)
      expect([labels[ROLE_LABEL], readyAt]).toEqual([undefined, old.readyAt])
      expect(await behind('replica')).not.toContain(old.name)
      for (let n = 0; n < 8; n++) {
        const service = { host: release.service('replica'), port: 6379 }
        const talk = await Conversation.open(service, 30_000, ['', release.password])
        expect(await talk.ask('PING').finally(() => talk.close())).toBe('PONG')
      }
    }),
  )
})

test('the node of the primary is drained', async () => {
  const { node } = await primary()
  await applications.through('node drained', 'planned', () => whileDrained(node, () => release.settled()))
})

test('a primary over maxmemory keeps its place in the Service', async () => {
  const pod = await primary()
  const status = async (path: string) => (await fetch(`http://${pod.ip}:9379${path}`)).status
  const [, before] = (await release.ask(pod, 'CONFIG GET maxmemory')).split(',')
  await release.ask(pod, 'CONFIG SET maxmemory 5 force yes')
  await until(
    'writes are refused',
    () => status('/readyz'),
    code => code === 503,
  )
  expect(await status('/servingz')).toBe(200)
  await release.ask(pod, `CONFIG SET maxmemory ${before}`)
  await applications.writeMore()
})

test('more servers, then fewer: a primary that is removed hands over to pod 0', async () => {
  await applications.through('scaled to 4', 'planned', () => release.upgrade({ 'server.replicas': 4 }))
  const request = `SENTINEL FAILOVER mymaster TO holdfast-3.${release.service('data')} 6379`
  expect(await release.ask(await release.pod('holdfast-sentinel-0'), request)).toBe('OK')
  await until('holdfast-3 is the primary', primary, ({ name }) => name === 'holdfast-3')
  await applications.through('scaled to 3', 'planned', () => release.upgrade({ 'server.replicas': 3 }))
  expect((await primary()).name).toBe('holdfast-0')
})

test('more sentinels, then fewer', async () => {
  for (const count of [5, 3]) {
    const changed = { 'sentinel.replicas': count, 'sentinel.minReadySeconds': 5, 'server.minReadySeconds': 5 }
    await applications.through(`${count} sentinels`, 'planned', () => release.upgrade(changed))
  }
})

// kubectl's own wait can hang when a pod of the same name is already back.
test('all pods are deleted', async () => {
  await applications.through('all pods deleted', 'nothing lost', () =>
    release.kubectl('delete pod --all --wait=false'),
  )
})

test('all pods are deleted at once, and the primary and the sentinels lose their volumes', async () => {
  const names = [await primary(), ...(await release.pods('sentinel'))].map(({ name }) => name)
  await applications.through('all deleted, 4 volumes lost', 'nothing lost', async () => {
    await release.kubectl(['delete', 'pvc', '--wait=false', ...names.map(name => `data-${name}`)])
    await release.kubectl('delete pod --all --grace-period=1 --wait=false')
  })
})

test('a new installation goes on with the volumes and the password', async () => {
  await applications.through('reinstalled', 'nothing lost', async () => {
    await release.helm('uninstall', '--wait', '--cascade=foreground')
    await release.install()
  })
  await release.helm('test')
})

test('the mark outlasts an upgrade and all volumes, and the release begins empty only without it', async () => {
  await applications.stop()
  const mark = () =>
    release.kubectl(
      'get configmap holdfast-members -o jsonpath={.metadata.annotations.holdfast\\.io/founded}',
    )
  const before = await until('the release is marked', mark)
  await release.upgrade({ 'commonAnnotations.note': 'again' })
  expect(await mark()).toBe(before)
  await release.beginEmpty()
  await release.helm('test')
})
