/*
 * Releases with an existing Secret, TLS, a user ID as OpenShift gives them out, and encrypted backups in S3.
 * Each after the first starts from the backup of the one before.
 */
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { parseInfo } from '../../shared/health/fields.ts'
import { Certificates } from '../support/certificates.ts'
import { SeaweedFs } from '../support/seaweedfs.ts'
import { Applications } from './applications.ts'
import { OWN_ADDRESS, until } from './kubernetes.ts'
import { type Release, useRelease } from './release.ts'

const USER_ID = 1_000_660_000
const STORE_PORT = 8333
const password = 'a "password" of the test'
const scratch = mkdtempSync(join(tmpdir(), 'holdfast-kube-'))
const weed = new SeaweedFs(join(scratch, 'weed'))
const certificates = new Certificates()
/** The store listens on loopback, which the pods do not reach. */
const gateway = createServer(pod => {
  const store = connect(Number(new URL(weed.endpoint).port), '127.0.0.1')
  pod.on('error', () => store.destroy())
  store.on('error', () => pod.destroy())
  pod.pipe(store).pipe(pod)
})

beforeAll(async () => {
  await weed.start('shop', 'id', 'secret')
  await once(gateway.listen(STORE_PORT, OWN_ADDRESS), 'listening')
})

afterAll(async () => {
  gateway.close()
  await weed[Symbol.asyncDispose]()
  certificates.remove()
  rmSync(scratch, { recursive: true })
})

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
    'backup.s3.endpoint': `http://${OWN_ADDRESS}:${STORE_PORT}`,
    'backup.restore.from': number === 0 ? '' : `s3://shop/${number - 1}`,
    ...values,
  })
  const applications = new Applications(release)

  test('it is installed, and has the keys and users of the release before', async () => {
    await createSecrets(release)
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
