/*
 * The Secrets that the chart creates: once, if helm has access to the cluster, and never again; not at all if
 * a tool renders without access, because each rendering would create different ones. The cluster is an HTTP
 * server that has only Secrets, and for the guards of an upgrade the servers of an earlier release.
 */

import { execFile } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import { createServer, type Server } from 'node:http'
import { promisify } from 'node:util'
import { afterEach, beforeEach, expect, test } from 'vitest'
import {
  binding,
  chartDirectory,
  find,
  type KubernetesObject,
  type Manifest,
  parseManifest,
  render,
  tool,
  type Values,
  valueArgs,
} from '../../support/kubernetes/manifest.ts'

type Data = Record<string, string>

/** Data of the cluster's Secrets by name, base64. */
let secrets: Map<string, Data>
let cluster: Server
/** Other objects in the cluster. */
let installed: Manifest

const secretOf = (name: string, data: Data) => {
  const namespace = 'default'
  // The labels that helm sets on objects that it has installed.
  const annotations = {
    'meta.helm.sh/release-name': 'holdfast',
    'meta.helm.sh/release-namespace': namespace,
  }
  const labels = { 'app.kubernetes.io/managed-by': 'Helm' }
  return { apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace, annotations, labels }, data }
}

/** The kinds of the chart by API version, which the cluster reports as known. */
const kinds = Map.groupBy(
  [false, true].flatMap(isCluster => render({ 'auth.password': 'x', 'cluster.enabled': isCluster })),
  ({ apiVersion }) => apiVersion,
)

function resourcesOf(groupVersion: string): object | undefined {
  const objects = kinds.get(groupVersion)
  const resources = [...new Set(objects?.map(({ kind }) => kind))].map(kind => {
    const singularName = kind.toLowerCase()
    return { name: `${singularName}s`, singularName, namespaced: true, kind, verbs: ['get', 'list'] }
  })
  return objects && { kind: 'APIResourceList', groupVersion, resources }
}

/**
 * Replies of the Kubernetes API to helm's requests before it renders, by path; undefined if there is none.
 */
function answerTo(path: string): object | undefined {
  const all = '/api/v1/namespaces/default/secrets'
  if (path === '/version') return { major: '1', minor: '34', gitVersion: 'v1.34.3' }
  if (path === '/api') return { kind: 'APIVersions', versions: ['v1'] }
  if (path === '/apis') {
    const groups = [...kinds.keys()].filter(groupVersion => groupVersion !== 'v1')
    return {
      kind: 'APIGroupList',
      apiVersion: 'v1',
      groups: groups.map(groupVersion => {
        const [name, version] = groupVersion.split('/')
        const versions = [{ groupVersion, version }]
        return { name, versions, preferredVersion: versions[0] }
      }),
    }
  }
  const resources = resourcesOf(path.replace(/^\/apis?\//, ''))
  if (resources !== undefined) return resources
  if (path === all) {
    const items = [...secrets].map(([name, data]) => secretOf(name, data))
    return { kind: 'SecretList', apiVersion: 'v1', metadata: {}, items }
  }
  const object = installed.find(({ kind, metadata }) =>
    path.endsWith(`/${kind.toLowerCase()}s/${metadata.name}`),
  )
  if (object !== undefined) return object
  const name = path.startsWith(`${all}/`) ? path.slice(all.length + 1) : ''
  const data = secrets.get(name)
  return data && secretOf(name, data)
}

beforeEach(async () => {
  secrets = new Map()
  installed = []
  cluster = createServer((request, response) => {
    const path = request.url!.split('?', 1)[0]!
    const answer = answerTo(path)
    const missing = { kind: 'Status', apiVersion: 'v1', status: 'Failure', reason: 'NotFound', code: 404 }
    response.writeHead(answer ? 200 : 404, { 'content-type': 'application/json' })
    response.end(JSON.stringify(answer ?? missing))
  })
  await new Promise<void>(resolve => cluster.listen(0, '127.0.0.1', resolve))
})
afterEach(() => cluster.close())

/** Renders like `helm install` and `helm upgrade`; rejects with helm's error. */
async function renderInCluster(values: Values = {}): Promise<Manifest> {
  const { port } = cluster.address() as { port: number }
  const args = ['template', 'holdfast', chartDirectory, '--dry-run=server', '--disable-openapi-validation']
  const where = ['--kube-apiserver', `http://127.0.0.1:${port}`, '--namespace', 'default']
  const options = { env: { ...process.env, KUBECONFIG: '/dev/null' }, maxBuffer: 1 << 26 }
  const ran = await promisify(execFile)(tool('helm'), [...args, ...where, ...valueArgs(values)], options)
  return parseManifest(ran.stdout)
}

/** Puts the servers of a release into the cluster. */
function install(values: Values): void {
  const { annotations } = secretOf('', {}).metadata
  installed = render(values)
    .filter(({ kind }) => kind === 'StatefulSet' || kind === 'ConfigMap')
    .map(object => ({ ...object, metadata: { ...object.metadata, annotations } }))
}

const dataOf = (object: KubernetesObject) => object.data as Data
const secretNames = (manifest: Manifest) =>
  manifest.filter(({ kind }) => kind === 'Secret').map(({ metadata }) => metadata.name)

test('they are made once, and what the cluster has stays', async () => {
  const first = await renderInCluster({ 'tls.enabled': true })
  for (const name of ['holdfast-auth', 'holdfast-tls']) secrets.set(name, dataOf(find(first, 'Secret', name)))
  const password = Buffer.from(secrets.get('holdfast-auth')!.password!, 'base64').toString()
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
  secrets.set('holdfast-auth', { password: Buffer.from('old').toString('base64') })
  await expect(renderInCluster({ 'auth.password': 'new' })).rejects.toThrow(
    'auth.password: the Secret holdfast-auth has another one',
  )
  const auth = find(await renderInCluster({ 'auth.password': 'old' }), 'Secret', 'holdfast-auth')
  // A Secret of an earlier version without a token gets one.
  expect(dataOf(auth)).toMatchObject({
    ...secrets.get('holdfast-auth')!,
    'control-token': expect.any(String),
  })
})

test('a Secret of ones own without the key is refused with the keys that it has', async () => {
  secrets.set('mine', { user: 'eA==', pass: 'eA==' })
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
  secrets.set('public', { 'tls.crt': 'eA==', 'tls.key': 'eA==' })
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
  secrets.set('holdfast-bus', first)
  expect(secretIn(await renderInCluster(values))).toEqual(first)
  secrets.set('mine', { other: 'eA==' })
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
