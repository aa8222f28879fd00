/*
 * The Secrets that the chart creates: once, if helm has access to the cluster, and never again; not at all if
 * a tool renders without access, because each rendering would create different ones.
 */

import { X509Certificate } from 'node:crypto'
import { beforeEach, expect, test } from 'vitest'
import {
  binding,
  chartDirectory,
  find,
  type KubernetesObject,
  type Manifest,
  parseManifest,
  render,
  type Values,
  valueArgs,
} from '../../support/kubernetes/manifest.ts'
import { ApiServer } from './api-server.ts'

type Data = Record<string, string>

let api: ApiServer
beforeEach(() => {
  api = new ApiServer()
})

/** With the marks that helm sets on objects that it has installed. */
function put(object: KubernetesObject): void {
  const annotations = { 'meta.helm.sh/release-name': 'holdfast', 'meta.helm.sh/release-namespace': 'default' }
  const labels = { 'app.kubernetes.io/managed-by': 'Helm' }
  api.put({ ...object, metadata: { ...object.metadata, annotations, labels } })
}

const putSecret = (name: string, data: Data) =>
  put({ apiVersion: 'v1', kind: 'Secret', metadata: { name }, data })

/** Renders like `helm install` and `helm upgrade`; rejects with helm's error. */
async function renderInCluster(values: Values = {}): Promise<Manifest> {
  const args = ['template', 'holdfast', chartDirectory, '--dry-run=server', '--disable-openapi-validation']
  return parseManifest(await api.helm(...args, ...valueArgs(values)))
}

/** Puts the servers of a release into the cluster. */
function install(values: Values): void {
  for (const object of render(values)) if (['StatefulSet', 'ConfigMap'].includes(object.kind)) put(object)
}

const dataOf = (object: KubernetesObject) => object.data as Data
const secretNames = (manifest: Manifest) =>
  manifest.filter(({ kind }) => kind === 'Secret').map(({ metadata }) => metadata.name)

test('they are made once, and what the cluster has stays', async () => {
  const first = await renderInCluster({ 'tls.enabled': true })
  for (const name of ['holdfast-auth', 'holdfast-tls']) putSecret(name, dataOf(find(first, 'Secret', name)))
  const password = Buffer.from(
    dataOf(find(api.objects, 'Secret', 'holdfast-auth')).password!,
    'base64',
  ).toString()
  expect(password).toMatch(/^[A-Za-z0-9]{32}$/)
  expect(binding(first)).toMatchObject({ password, uri: expect.stringContaining(`:${password}@`) })
  expect(binding(first).caData).toContain('BEGIN CERTIFICATE')
  const again = await renderInCluster({ 'tls.enabled': true })
  for (const name of ['holdfast-auth', 'holdfast-tls', 'holdfast-binding']) {
    expect(find(again, 'Secret', name)).toEqual(find(first, 'Secret', name))
  }
})

test('the certificate covers the short names of the Services, and those that are added', async () => {
  const tls = { enabled: true, extraNames: ['cache.example.com'], extraAddresses: ['192.0.2.1'] }
  const data = dataOf(find(await renderInCluster({ tls }), 'Secret', 'holdfast-tls'))
  const certificate = new X509Certificate(atob(data['tls.crt']!))
  const names = ['primary', 'replica', 'sentinel', 'proxy', 'cluster'].flatMap(service =>
    ['', '.default', '.default.svc', '.default.svc.cluster.local'].map(end => `holdfast-${service}${end}`),
  )
  expect([...names, ...tls.extraNames, 'other'].filter(name => !certificate.checkHost(name))).toEqual([
    'other',
  ])
  expect(certificate.checkIP('192.0.2.1')).toBe('192.0.2.1')
})

test('another password than the one in use is refused, the same one is not', async () => {
  putSecret('holdfast-auth', { password: Buffer.from('old').toString('base64') })
  await expect(renderInCluster({ 'auth.password': 'new' })).rejects.toThrow(
    'auth.password: the Secret holdfast-auth has another one',
  )
  const auth = find(await renderInCluster({ 'auth.password': 'old' }), 'Secret', 'holdfast-auth')
  // A Secret of an earlier version without a token gets one.
  expect(dataOf(auth)).toMatchObject({
    ...dataOf(find(api.objects, 'Secret', 'holdfast-auth')),
    'control-token': expect.any(String),
  })
})

test('a Secret of ones own without the key is refused with the keys that it has', async () => {
  putSecret('mine', { user: 'eA==', pass: 'eA==' })
  const wrong = renderInCluster({ 'auth.existingSecret': 'mine' })
  await expect(wrong).rejects.toThrow(
    'auth.existingSecret: the Secret mine has no key password, only pass, user',
  )
  const values = { 'auth.existingSecret': 'mine', 'auth.secretKey': 'pass' }
  expect(binding(await renderInCluster(values))).toMatchObject({
    password: 'x',
  })
})

test('a certificate without its authority, as public issuers give it, is refused by name', async () => {
  putSecret('public', { 'tls.crt': 'eA==', 'tls.key': 'eA==' })
  const wrong = renderInCluster({ 'tls.enabled': true, 'tls.existingSecret': 'public' })
  await expect(wrong).rejects.toThrow('tls: the Secret public has no ca.crt, only tls.crt, tls.key')
})

test('without a cluster every rendering is the same, and makes no secret', () => {
  const values = { 'tls.enabled': true }
  const manifest = render(values)
  expect(render(values)).toEqual(manifest)
  expect(secretNames(manifest)).toEqual(['holdfast-binding'])
  expect(binding(manifest)).toMatchObject({
    passwordSecret: 'holdfast-auth',
  })
  const given = { 'auth.password': 'given' }
  expect(render(given)).toEqual(render(given))
  const { password, 'control-token': token } = dataOf(find(render(given), 'Secret', 'holdfast-auth'))
  expect(token).not.toBe(password)
})

test('an upgrade does not take the majority from a running sync set', async () => {
  const values = { 'auth.password': 'x', 'server.quorumWrites': 'receipt', 'server.replicas': 7 }
  install(values)
  const upgrade = (replicas: number, more: Values = {}) =>
    renderInCluster({ ...values, 'server.replicas': replicas, ...more })
  await expect(upgrade(3, { 'server.quorumWrites': 'no' })).rejects.toThrow(/3 of the 7 .* Go to 4 first/)
  await expect(upgrade(4, { 'server.maxmemory': '100mb' })).rejects.toThrow('a bare majority')
  expect(find(await upgrade(4), 'StatefulSet', 'holdfast').spec).toMatchObject({ replicas: 4 })
})

test('the secret of the bus is made once, and not from the password', async () => {
  const values = { 'cluster.enabled': true, 'auth.password': 'x' }
  const secretIn = (manifest: Manifest) => dataOf(find(manifest, 'Secret', 'holdfast-bus'))
  const first = secretIn(await renderInCluster(values))
  expect(Buffer.from(first.secret!, 'base64').toString()).toMatch(/^[A-Za-z0-9]{32}$/)
  expect(first).not.toEqual(secretIn(render(values)))
  putSecret('holdfast-bus', first)
  expect(secretIn(await renderInCluster(values))).toEqual(first)
  putSecret('mine', { other: 'eA==' })
  const wrong = renderInCluster({ ...values, 'cluster.existingSecret': 'mine' })
  await expect(wrong).rejects.toThrow('cluster.existingSecret: the Secret mine needs the key secret')
})

test.each([
  [false, 'a primary with sentinels'],
  [true, 'a cluster'],
])('a release with cluster.enabled=%s cannot change its mode', async (isCluster, runs) => {
  install({ 'cluster.enabled': isCluster })
  const upgrade = renderInCluster({ 'cluster.enabled': !isCluster })
  await expect(upgrade).rejects.toThrow(`cluster.enabled: this release runs ${runs} (`)
})

test('a new release shares its users and settings; one that runs changes only by way of prepare', async () => {
  const logins = async (values: Values = {}) =>
    JSON.stringify(await renderInCluster(values)).match(/(masteruser|auth-user \w+) holdfast-node/g)
      ?.length ?? 0
  expect(await logins()).toBe(2)
  install({})
  expect(await logins()).toBe(0)
  await expect(logins({ 'server.sharedConfig': 'yes' })).rejects.toThrow('Upgrade to prepare first')
  install({ 'server.sharedConfig': 'prepare' })
  expect(await logins({ 'server.sharedConfig': true })).toBe(2)
  install({ 'server.sharedConfig': 'yes' })
  expect(await logins()).toBe(2)
})
