/*
 * Releases with an existing Secret, TLS, a user ID as OpenShift gives them out, and encrypted backups in S3.
 * Each after the first starts from the backup of the one before.
 */
import { afterAll, describe, expect, test } from 'vitest'
import { parseInfo } from '../../shared/health/fields.ts'
import { Certificates } from '../support/certificates.ts'
import { Applications } from './applications.ts'
import { endpointsOf, until } from './kubernetes.ts'
import { type Release, useRelease } from './release.ts'
import { useStore } from './store.ts'

const USER_ID = 1_000_660_000
const password = 'a "password" of the test'
const endpoint = useStore()
const certificates = new Certificates()
afterAll(() => certificates.remove())

async function createSecrets(release: Release): Promise<void> {
  await release.createSecret('ours', { pass: password, token: 'token' })
  await release.createSecret('store', {
    AWS_ACCESS_KEY_ID: 'id',
    AWS_SECRET_ACCESS_KEY: 'secret',
    key: 'k'.repeat(32),
  })
  if (!release.values['tls.existingSecret']) return
  const names = [`*.${release.namespace}.svc.cluster.local`, `*.${release.service('data')}`]
  certificates.make('pods', 'ca', { more: ['-addext', `subjectAltName=${names.map(name => `DNS:${name}`)}`] })
  const [crt, key, ca] = ['pods.crt', 'pods.key', 'ca.crt'].map(file => certificates.read(file))
  await release.createSecret('certificate', { 'tls.crt': crt!, 'tls.key': key!, 'ca.crt': ca! })
}

/** It leaves a release that waits, and that `install` corrects. */
async function failToRestore(release: Release): Promise<void> {
  const { values } = release
  release.values = { ...values, 'backup.restore.from': 's3://shop/nothing' }
  await release.apply('install')
  console.log(await release.untilEvent(/RestoreFailed: The release serves nobody/))
  for (const service of ['primary', 'proxy', 'sentinel'])
    expect(await endpointsOf(release.namespace, `holdfast-${service}`)).toEqual([])
  expect(await release.kubectl('get secrets -o name')).not.toContain('binding')
  release.values = values
}

let earlier: Applications | undefined

describe.each([
  [0, 'sentinels, with a certificate of the chart', {}],
  [
    1,
    'a cluster, with a certificate of ours, which clients need too',
    { 'cluster.enabled': true, 'tls.existingSecret': 'certificate', 'tls.clientCertificates': true },
  ],
  [2, 'one server', { 'server.replicas': 1 }],
])('%i: %s', (number, _, values) => {
  const release = useRelease(`secure-${number}`, {
    auth: { existingSecret: 'ours', secretKey: 'pass', controlTokenKey: 'token' },
    'tls.enabled': true,
    podSecurityContext: { runAsUser: USER_ID, runAsGroup: 0, fsGroup: USER_ID },
    backup: { to: `s3://shop/${number}`, credentialsSecret: 'store', keySecret: 'store' },
    'backup.s3.endpoint': endpoint,
    'backup.restore.from': number === 0 ? '' : `s3://shop/${number - 1}`,
    ...values,
  })
  const applications = new Applications(release)

  test('it is installed, and has the keys and users of the release before', async () => {
    await createSecrets(release)
    if (number === 2) await failToRestore(release)
    await applications.install()
    if (number > 0) expect(await earlier!.lostIn(release)).toEqual([])
    const [primary] = await release.settled()
    expect(release.password).toBe(password)
    expect(await release.kubectl(`exec ${primary!.name} -- id -u`)).toBe(`${USER_ID}\n`)
    if (number === 0) await release.ask(primary!, 'ACL SETUSER shop on >sesame +ping')
    expect(await release.ask(primary!, 'PING', ['shop', 'sesame'])).toBe('PONG')
  })

  if (number === 2) return

  test('a primary is deleted, and the backup has all writes', async () => {
    const [primary] = await release.settled()
    await applications.through('primary deleted', 'planned', () =>
      release.kubectl(`delete pod ${primary!.name}`),
    )
    await applications.stop()
    const stoppedAt = Date.now()
    for (const pod of await release.settled()) {
      const restorable = async () =>
        Number(parseInfo(await release.ask(pod, 'INFO')).backup_restorable_time_ms)
      await until('the backup has caught up', restorable, ms => ms > stoppedAt + 2000)
    }
    earlier = applications
  })
})
