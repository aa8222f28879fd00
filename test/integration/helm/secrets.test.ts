/* The Secrets that the chart creates and the manager fills, and what helm refuses by what it finds in them. */
import { X509Certificate } from 'node:crypto'
import { beforeEach, expect, test } from 'vitest'
import { FORMAT } from '../../../cli/kubernetes/state/state.ts'
import { managed, wishIn } from '../../support/kubernetes/manager.ts'
import {
  binding,
  find,
  type KubernetesObject,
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

/** Puts a release that serves into the cluster. */
async function install(values: Values): Promise<void> {
  api.objects = await managed(render(values))
}

const dataOf = (object: KubernetesObject) => object.data as Data

test('the certificate covers the names of the Services', async () => {
  const tls = { enabled: true, extraNames: ['cache.example.com'], extraAddresses: ['192.0.2.1'] }
  const data = dataOf(find(await managed(render({ tls })), 'Secret', 'holdfast-tls'))
  const certificate = new X509Certificate(atob(data['tls.crt']!))
  const names = ['primary', 'replica', 'sentinel', 'proxy', 'cluster'].flatMap(service =>
    ['', '.default', '.default.svc', '.default.svc.cluster.local'].map(end => `holdfast-${service}${end}`),
  )
  expect([...names, ...tls.extraNames, 'other'].filter(name => !certificate.checkHost(name))).toEqual([
    'other',
  ])
  expect(certificate.checkIP('192.0.2.1')).toBe('192.0.2.1')
})

test('a Secret of ones own without the key is refused with the keys that it has', async () => {
  putSecret('mine', { user: 'eA==', pass: 'eA==' })
  const wrong = api.render({ 'auth.existingSecret': 'mine' })
  await expect(wrong).rejects.toThrow(
    'auth.existingSecret: the Secret mine has no key password, only pass, user',
  )
  const values = { 'auth.existingSecret': 'mine', 'auth.secretKey': 'pass' }
  expect(binding(await managed([...api.objects, ...(await api.render(values))])).password).toBe('x')
  const bus = api.render({ cluster: { enabled: true, existingSecret: 'mine' } })
  await expect(bus).rejects.toThrow('cluster.existingSecret: the Secret mine has no key secret')
})

test('a certificate without its authority, as public issuers give it, is refused by name', async () => {
  putSecret('public', { 'tls.crt': 'eA==', 'tls.key': 'eA==' })
  const wrong = api.render({ 'tls.enabled': true, 'tls.existingSecret': 'public' })
  await expect(wrong).rejects.toThrow(
    'tls.existingSecret: the Secret public has no key ca.crt, only tls.crt, tls.key',
  )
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

test('a cluster cannot go back to sentinels', async () => {
  await install({ 'cluster.enabled': true })
  await expect(api.render()).rejects.toThrow('cluster.enabled: a running release cannot change this')
})

test('a move to shards changes no pod that runs, and takes away none of its objects', async () => {
  await install({})
  const [before, during] = [await api.render(), await api.render({ 'cluster.enabled': true })]
  for (const { kind, metadata, spec, data } of before.filter(({ kind }) => kind !== 'Pod')) {
    const kept = find(during, kind, metadata.name)
    if (/-(manager|binding|members)$/.test(metadata.name) || kind === 'NetworkPolicy') continue
    expect([kept.spec, kept.data], metadata.name).toEqual([spec, data])
  }
  expect(wishIn(during).former).toEqual(wishIn(before))
  const { annotations } = find(during, 'StatefulSet', 'holdfast-shard-0').metadata
  expect(annotations).toMatchObject({ 'helm.sh/resource-policy': 'keep' })
})

test.each([
  ['{"stage":', 'The Secret holdfast-state has a damaged state'],
  [
    JSON.stringify({ format: FORMAT + 1 }),
    `a state of format ${FORMAT + 1}, and this chart reads only format ${FORMAT}.`,
  ],
])('the state %s is refused', async (state, refusal) => {
  putSecret('holdfast-state', { state: btoa(state) })
  await expect(api.render()).rejects.toThrow(refusal)
})

test('they have no data, so that no sync undoes what it fills in', () => {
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
  })
})
