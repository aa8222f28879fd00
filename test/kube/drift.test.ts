/* A release of a namespace's administrator, whose objects people delete, scale and edit. */
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { chartDirectory } from '../support/kubernetes/manifest.ts'
import { countDuring } from './counter.ts'
import { get, run, until } from './kubernetes.ts'
import { useRelease } from './release.ts'

const release = useRelease('drift', {})
const { namespace } = release
const AS_ADMIN = '--kube-as-user=shop'
const status = () => release.kubectl('exec holdfast-sentinel-0 -- holdfast status').catch(String)
const shown = () => get(`/api/v1/namespaces/${namespace}/configmaps/holdfast-status`)
const size = (workload: string) => release.kubectl(`get ${workload} -o jsonpath={.spec.replicas}`)
const untilHealthy = () =>
  until('it is healthy', shown, ({ data }) => data?.health === 'healthy' && !data.change)
const warnings = async () => (await release.events()).match(/^Warning.*/gm) ?? []

/** It prints how long that took. */
async function untilNamed(pattern: RegExp): Promise<void> {
  const began = performance.now()
  await until(`the status has ${pattern}`, shown, ({ data }) => pattern.test(data.findings))
  console.log(pattern, 'was named after', Math.round(performance.now() - began), 'ms')
  await release.untilEvent(pattern)
  expect(await status()).toMatch(pattern)
  const [{ ip }] = await release.pods('manager')
  expect(await (await fetch(`http://${ip}:9379/metrics`)).text()).toMatch(pattern)
}

async function losesNothing(scenario: () => Promise<unknown>): Promise<void> {
  expect((await countDuring(release, crypto.randomUUID(), scenario)).wrong).toEqual([])
}

test('an application that takes the binding by envFrom starts with the URL', async () => {
  await release.kubectl('create rolebinding shop --clusterrole=admin --user=shop')
  const securityContext = {
    runAsNonRoot: true,
    allowPrivilegeEscalation: false,
    capabilities: { drop: ['ALL'] },
    seccompProfile: { type: 'RuntimeDefault' },
  }
  const application = {
    ...{ name: 'shop', image: 'holdfast:current', securityContext },
    command: ['sh', '-c', 'holdfast cli -u "$uri" set first 1'],
    envFrom: [{ secretRef: { name: 'holdfast-binding' } }],
  }
  const spec = { restartPolicy: 'Never', containers: [application] }
  await release.kubectl(
    'create -f -',
    JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'shop' }, spec }),
  )
  await release.install(AS_ADMIN)
  expect(await until('it has run', () => release.kubectl('logs shop'))).toBe('OK\n')
})

test('that administrator may also install a cluster, whose uninstallation leaves no shard', async () => {
  const cluster = ['--set=cluster.enabled=true,cluster.shards=4', '--set=image.pullPolicy=Never']
  const helm = (...words: string[]) => run('helm', [...words, '-n', namespace, AS_ADMIN])
  await helm('install', 'other', chartDirectory, ...cluster)
  await helm('uninstall', 'other')
  await until(
    'it is gone',
    () => release.kubectl('get statefulsets,pods -o name'),
    text => !text.includes('other'),
  )
})

test('an update right after the installation takes one server at a time, and raises no warning', async () => {
  await release.settled()
  const met = await countDuring(release, 'update', () => release.upgrade({ logFormat: 'json' }, AS_ADMIN))
  await untilHealthy()
  expect([met.wrong, await warnings()]).toEqual([[], []])
})

test('an upgrade ends although pod 0 is unavailable', async () => {
  const cordon = (verb: string) => run('kubectl', [verb, '--selector=kubernetes.io/hostname'])
  await losesNothing(async () => {
    await cordon('cordon')
    try {
      await release.deletePods('holdfast-0')
      release.values = { ...release.values, logFormat: 'legacy' }
      await release.apply('upgrade', '--no-hooks')
      await sleep(15_000)
    } finally {
      await cordon('uncordon')
    }
  })
})

test('kubectl replace of the rendered objects leaves the binding as it is', async () => {
  const version = () => release.kubectl('get secret holdfast-binding -o jsonpath={.metadata.resourceVersion}')
  const before = await version()
  const objects = await run('helm', ['get', 'manifest', 'holdfast', '-n', namespace])
  await losesNothing(() => release.kubectl('replace -f -', objects))
  await untilHealthy()
  expect(await version()).toBe(before)
})

test('kubectl get shows its state', async () => {
  const [primary] = await release.settled()
  const columns = ['health', 'primary', 'change', 'backup'].map(name => `holdfast.io/${name}`)
  const line = new RegExp(`healthy +${primary!.name} +none +\\d{4}-`)
  const read = () => release.kubectl(`get configmap holdfast-status -L ${columns}`)
  await until('it shows all', read, text => line.test(text))
})

test('deleted Secrets come back as they were, and a replaced pod starts', async () => {
  const read = () => Promise.all(['auth', 'binding'].map(end => release.secret(`holdfast-${end}`)))
  const before = JSON.stringify(await read())
  await losesNothing(async () => {
    await release.kubectl('delete secret holdfast-auth holdfast-state holdfast-binding')
    await release.kubectl('delete pod holdfast-2')
    await until('they are back', read, found => JSON.stringify(found) === before)
  })
  expect(await release.events()).not.toMatch(/HostDown|delete pvc/)
})

test('a deleted or edited Service is named with the command that mends it', async () => {
  await release.kubectl('delete service holdfast-proxy')
  await untilNamed(/lacks services\/holdfast-proxy.*helm -n \S+ upgrade holdfast/)
  await release.upgrade()
  await release.kubectl(['patch', 'service', 'holdfast-primary', '-p', '{"spec":{"selector":{"a":"b"}}}'])
  await untilNamed(/holdfast-primary has another selector/)
  await run('sh', ['-c', /kubectl .*/.exec((await shown()).data.findings)![0]])
  await untilHealthy()
})

test('kubectl scale is undone, and upgrades and a rollback go on to work', async () => {
  await losesNothing(async () => {
    for (const [workload, count, wanted] of [
      ['statefulset/holdfast', 1, '3'],
      ['statefulset/holdfast', 5, '3'],
      ['deployment/holdfast-proxy', 3, '2'],
    ] as const) {
      await release.kubectl(`scale ${workload} --replicas=${count}`)
      await until(
        'it is scaled back',
        () => size(workload),
        found => found === wanted,
      )
      await release.settled()
    }
    await release.upgrade()
    release.values = { ...release.values, 'server.replicas': 4, 'proxy.replicas': 3 }
    await release.apply('upgrade')
    const sizes = async () =>
      `${await size('statefulset/holdfast')} ${await size('deployment/holdfast-proxy')}`
    await until('the values are in force', sizes, found => found === '4 3')
    await release.settled()
    await release.helm('rollback')
    release.values = { ...release.values, 'server.replicas': 3, 'proxy.replicas': 2 }
    await until('the rollback is in force', sizes, found => found === '3 2')
  })
})

test('a patched password leaves the next upgrade working', async () => {
  await release.patchSecret('holdfast-auth', { password: 'patched' })
  await release.untilEvent(/The new password is valid/)
  await release.upgrade({ 'auth.password': 'given' })
  await until(
    'it is in force',
    () => release.secret('holdfast-binding'),
    ({ password }) => password === 'given',
  )
  await release.readBinding()
})

test('the proxies are updated under a quota without room, and a pod that it refuses is named', async () => {
  const before = (await release.pods('proxy')).map(({ uid }) => uid)
  await release.kubectl(`create quota full --hard=pods=${(await release.pods()).length}`)
  // Until it has been counted, a quota refuses every pod.
  await sleep(2000)
  await losesNothing(() => release.upgrade({ 'proxy.holdSeconds': 29 }, '--no-hooks'))
  expect((await release.pods('proxy')).filter(({ uid }) => before.includes(uid))).toEqual([])
  release.values = { ...release.values, 'proxy.replicas': 3 }
  await release.apply('upgrade', '--no-hooks')
  await untilNamed(/does not create a pod of holdfast-proxy.*exceeded quota/)
  await release.kubectl('delete quota full')
  await release.upgrade({ 'proxy.replicas': 2 })
})

test('one value grows the volumes, once their class allows it', async () => {
  const allow = (is: boolean) =>
    run('kubectl', ['patch', 'sc', 'folder', '-p', `{"allowVolumeExpansion":${is}}`])
  const pods = async () => (await release.pods('server')).map(({ uid }) => uid)
  const before = await pods()
  await allow(false)
  release.values = { ...release.values, 'server.persistence.size': '9Gi' }
  await release.apply('upgrade', AS_ADMIN)
  await untilNamed(/Volumes cannot grow/)
  await allow(true)
  const claims = 'get pvc data-holdfast-0 data-holdfast-1 data-holdfast-2 -o jsonpath={..requests.storage}'
  await until(
    'they have grown',
    () => release.kubectl(claims),
    text => text === '9Gi 9Gi 9Gi',
  )
  await release.settled()
  expect(await pods()).toEqual(before)
})

test('the update strategy can change, and an uninstallation takes the binding', async () => {
  await release.upgrade({ 'server.updateStrategy': 'OnDelete' })
  await release.helm('uninstall')
  await until(
    'it is gone',
    () => release.kubectl('get secrets -o name'),
    text => !/binding|state/.test(text),
  )
})
