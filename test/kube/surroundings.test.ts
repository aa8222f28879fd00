/*
 * A release in zones, with a certificate for a week and logs in JSON, whose pods start without the API and on
 * a full volume.
 */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Certificates } from '../support/certificates.ts'
import { Applications } from './applications.ts'
import { kill, type Pod, run, shrinkVolume, until, whileApiIsOutOfReach } from './kubernetes.ts'
import { useRelease } from './release.ts'

const ZONE = 'topology.kubernetes.io/zone'
const release = useRelease('surroundings', {
  tls: { enabled: true, existingSecret: 'certificate' },
  logFormat: 'json',
})
const applications = new Applications(release)
const certificates = new Certificates()
const label = (node: number, text: string) =>
  run('kubectl', ['label', '--overwrite', `node/node-${node}`, text])
const status = () => release.kubectl('exec holdfast-sentinel-0 -- holdfast status').catch(String)

async function replica() {
  const [primary] = await release.settled()
  return (await release.pods('server')).find(({ name }) => name !== primary!.name)!
}

beforeAll(() => Promise.all([1, 2, 3].map(node => label(node, `${ZONE}=zone-${node}`))))

afterAll(async () => {
  certificates.remove()
  await Promise.all([1, 2, 3].map(node => label(node, `${ZONE}-`)))
})

test('status is healthy with that certificate, and knows the zones', async () => {
  const names = [
    `*.${release.namespace}.svc.cluster.local`,
    ...['data', 'sentinels'].map(each => `*.${release.service(each)}`),
  ]
  const more = ['-days', '7', '-addext', `subjectAltName=${names.map(name => `DNS:${name}`)}`]
  certificates.make('pods', 'ca', { more })
  const [crt, key, ca] = ['pods.crt', 'pods.key', 'ca.crt'].map(file => certificates.read(file))
  await release.createSecret('certificate', { 'tls.crt': crt!, 'tls.key': key!, 'ca.crt': ca! })
  await applications.install()
  const report = await until('it is healthy', status, text => /^mymaster: healthy/.test(text))
  expect(report).toContain('Any one zone can fail: zone-1, zone-2, zone-3.')
  expect(report).not.toContain('expires')
})

test('a killed and a deleted pod start again without the API', async () => {
  const { name } = await replica()
  const untilReady = async (end: (pod: Pod) => Promise<unknown>) => {
    const before = await release.pod(name)
    await end(before)
    const isBack = (pod?: Pod) => pod && pod.containerId !== before.containerId && pod.readyAt > 0
    await until('it is ready again', () => release.pod(name), isBack)
    expect(await release.ask(await release.pod(name), 'INFO replication')).toContain('master_link_status:up')
  }
  await applications.through('starts without the API', 'planned', () =>
    whileApiIsOutOfReach(async () => {
      await untilReady(kill)
      await untilReady(() => release.kubectl(`delete pod ${name}`))
      await applications.writeMore()
    }),
  )
})

test('a server starts on a volume whose last byte another file has taken, and catches up when that is gone', async () => {
  await applications.through('full volume', 'planned', async () => {
    const { name } = await replica()
    const inPod = (script: string) => release.kubectl(['exec', name, '--', 'sh', '-c', script])
    await shrinkVolume(await release.pod(name), 64)
    await kill(await release.pod(name))
    await release.settled()
    expect(await inPod('cat /dev/zero 2>&1 >/data/other; true')).toContain('No space left')
    await kill(await release.pod(name))
    const info = async () => release.ask(await release.pod(name), 'INFO persistence')
    await until('it has loaded its data', info, text => text.includes('loading:0'))
    await applications.writeMore()
    console.log(await until('status names the cause', status, text => /disk|space/.test(text)))
    await inPod('rm /data/other')
  })
})

test('every pod has logged nothing but JSON', async () => {
  const lines = [...(await release.logs()).values()].flatMap(log => log.trim().split('\n'))
  expect(lines.length).toBeGreaterThan(9)
  expect(lines.filter(line => !/^\{.*\}$/.test(line))).toEqual([])
})
