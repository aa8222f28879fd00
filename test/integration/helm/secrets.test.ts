/*
 * The Secrets that the chart creates. The manager fills them. Without one, helm does that once if it has
 * access to the cluster; a tool that renders without access does not, because each rendering would differ.
 */

import { X509Certificate } from 'node:crypto'
import { beforeEach, expect, test } from 'vitest'
import { managed } from '../../support/kubernetes/manager.ts'
import {
  binding,
  find,
  type KubernetesObject,
  type Manifest,
  render,
  type Values,
} from '../../support/kubernetes/manifest.ts'
import { ApiServer } from './api-server.ts'

type Data = Record<string, string>

let api: ApiServer
beforeEach(() => {
  api = new ApiServer()
})

const putSecret = (name: string, data: Data) =>
  api.put({ apiVersion: 'v1', kind: 'Secret', metadata: { name }, data })

const UNMANAGED = { 'rbac.create': false }
const renderUnmanaged = (values: Values = {}) => api.render({ ...UNMANAGED, ...values })

/** Puts a release that serves into the cluster. */
async function install(values: Values): Promise<void> {
  api.objects = await managed(render(values))
}

const dataOf = (object: KubernetesObject) => object.data as Data
const secretNames = (manifest: Manifest) =>
  manifest.filter(({ kind }) => kind === 'Secret').map(({ metadata }) => metadata.name)

test('without a manager they are made once, and what the cluster has stays', async () => {
  const first = await renderUnmanaged({ 'tls.enabled': true })
  for (const name of ['holdfast-auth', 'holdfast-tls']) putSecret(name, dataOf(find(first, 'Secret', name)))
  const password = Buffer.from(
    dataOf(find(api.objects, 'Secret', 'holdfast-auth')).password!,
    'base64',
  ).toString()
  expect(password).toMatch(/^[A-Za-z0-9]{32}$/)
  expect(binding(first)).toMatchObject({ password, uri: expect.stringContaining(`:${password}@`) })
  expect(binding(first).caData).toContain('BEGIN CERTIFICATE')
  const again = await renderUnmanaged({ 'tls.enabled': true })
  for (const name of ['holdfast-auth', 'holdfast-tls', 'holdfast-binding']) {
    expect(find(again, 'Secret', name)).toEqual(find(first, 'Secret', name))
  }
})

test.each([true, false])(
  'with rbac.create=%s, the certificate covers the names of the Services',
  async create => {
    const tls = { enabled: true, extraNames: ['cache.example.com'], extraAddresses: ['192.0.2.1'] }
    const data = dataOf(
      find(await managed(await api.render({ tls, rbac: { create } })), 'Secret', 'holdfast-tls'),
    )
    const certificate = new X509Certificate(atob(data['tls.crt']!))
    const names = ['primary', 'replica', 'sentinel', 'proxy', 'cluster'].flatMap(service =>
      ['', '.default', '.default.svc', '.default.svc.cluster.local'].map(end => `holdfast-${service}${end}`),
    )
    expect([...names, ...tls.extraNames, 'other'].filter(name => !certificate.checkHost(name))).toEqual([
      'other',
    ])
    expect(certificate.checkIP('192.0.2.1')).toBe('192.0.2.1')
  },
)

test('without a manager, another password than the one in use is refused', async () => {
  putSecret('holdfast-auth', { password: Buffer.from('old').toString('base64') })
  await expect(renderUnmanaged({ 'auth.password': 'new' })).rejects.toThrow(
    'auth.password: the Secret holdfast-auth has another one',
  )
  const auth = find(await renderUnmanaged({ 'auth.password': 'old' }), 'Secret', 'holdfast-auth')
  // A Secret of an earlier version without a token gets one.
  expect(dataOf(auth)).toMatchObject({
    ...dataOf(find(api.objects, 'Secret', 'holdfast-auth')),
    'control-token': expect.any(String),
  })
})

test('a Secret of ones own without the key is refused with the keys that it has', async () => {
  putSecret('mine', { user: 'eA==', pass: 'eA==' })
  const wrong = api.render({ 'auth.existingSecret': 'mine' })
  await expect(wrong).rejects.toThrow(
    'auth.existingSecret: the Secret mine has no key password, only pass, user',
  )
  const values = { 'auth.existingSecret': 'mine', 'auth.secretKey': 'pass' }
  expect(binding(await renderUnmanaged(values))).toMatchObject({
    password: 'x',
  })
})

test('a certificate without its authority, as public issuers give it, is refused by name', async () => {
  putSecret('public', { 'tls.crt': 'eA==', 'tls.key': 'eA==' })
  const wrong = api.render({ 'tls.enabled': true, 'tls.existingSecret': 'public' })
  await expect(wrong).rejects.toThrow(
    'tls.existingSecret: the Secret public has no key ca.crt, only tls.crt, tls.key',
  )
})

test('without a cluster and a manager every rendering is the same, and makes no secret', () => {
  const values = { ...UNMANAGED, 'tls.enabled': true }
  const manifest = render(values)
  expect(render(values)).toEqual(manifest)
  expect(secretNames(manifest)).toEqual(['holdfast-binding'])
  expect(binding(manifest)).toMatchObject({
    passwordSecret: 'holdfast-auth',
  })
  const given = { ...UNMANAGED, 'auth.password': 'given' }
  expect(render(given)).toEqual(render(given))
  const { password, 'control-token': token } = dataOf(find(render(given), 'Secret', 'holdfast-auth'))
  expect(token).not.toBe(password)
})

test('an upgrade does not take the majority from a running sync set', async () => {
  const values = { 'auth.password': 'x', 'server.quorumWrites': 'receipt', 'server.replicas': 7 }
  await install(values)
  const upgrade = (replicas: number, more: Values = {}) =>
    api.render({ ...values, 'server.replicas': replicas, ...more })
  await expect(upgrade(3, { 'server.quorumWrites': 'no' })).rejects.toThrow(/3 of the 7 .* Go to 4 first/)
  await expect(upgrade(4, { 'server.maxmemory': '100mb' })).rejects.toThrow('a bare majority')
  expect(find(await upgrade(4), 'StatefulSet', 'holdfast').spec).toMatchObject({ replicas: 4 })
})

test('without a manager, the secret of the bus is made once, and not from the password', async () => {
  const values = { ...UNMANAGED, 'cluster.enabled': true, 'auth.password': 'x' }
  const secretIn = (manifest: Manifest) => dataOf(find(manifest, 'Secret', 'holdfast-bus'))
  const first = secretIn(await renderUnmanaged(values))
  expect(Buffer.from(first.secret!, 'base64').toString()).toMatch(/^[A-Za-z0-9]{32}$/)
  expect(first).not.toEqual(secretIn(render(values)))
  putSecret('holdfast-bus', first)
  expect(secretIn(await renderUnmanaged(values))).toEqual(first)
  putSecret('mine', { other: 'eA==' })
  const wrong = renderUnmanaged({ ...values, 'cluster.existingSecret': 'mine' })
  await expect(wrong).rejects.toThrow('cluster.existingSecret: the Secret mine has no key secret')
})

test.each([
  [false, 'a primary with sentinels'],
  [true, 'a cluster'],
])('a release with cluster.enabled=%s cannot change its mode', async (isCluster, runs) => {
  await install({ 'cluster.enabled': isCluster })
  const upgrade = api.render({ 'cluster.enabled': !isCluster })
  await expect(upgrade).rejects.toThrow(`cluster.enabled: this release runs ${runs} (`)
})

test('without a manager, a new release shares its users; one that runs changes only by way of prepare', async () => {
  const logins = async (values: Values = {}) =>
    JSON.stringify(await renderUnmanaged(values)).match(/(masteruser|auth-user \w+) holdfast-node/g)
      ?.length ?? 0
  expect(await logins()).toBe(2)
  await install(UNMANAGED)
  expect(await logins()).toBe(0)
  await expect(logins({ 'server.sharedConfig': 'yes' })).rejects.toThrow('Upgrade to prepare first')
  await install({ ...UNMANAGED, 'server.sharedConfig': 'prepare' })
  expect(await logins({ 'server.sharedConfig': true })).toBe(2)
  await install({ ...UNMANAGED, 'server.sharedConfig': 'yes' })
  expect(await logins()).toBe(2)
})

test('with a manager they have no data, so that no sync undoes what it fills in', () => {
  const secrets = render({ 'tls.enabled': true, 'cluster.enabled': true }).filter(
    ({ kind }) => kind === 'Secret',
  )
  const keys = Object.fromEntries(
    secrets.map(({ metadata, data }) => [metadata.name, Object.keys(data ?? {})]),
  )
  expect(keys).toEqual({
    'holdfast-auth': [],
    'holdfast-bus': [],
    'holdfast-tls': [],
    'holdfast-state': [],
    'holdfast-binding': expect.not.arrayContaining(['uri']),
  })
})
