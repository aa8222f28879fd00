/* What helm keeps of a running release, and what it refuses, by what it finds in the cluster. */
import { beforeEach, expect, test } from 'vitest'
import { managed } from '../../support/kubernetes/manager.ts'
import {
  chartDirectory,
  find,
  helm,
  parseManifest,
  render,
  type Values,
  valueArgs,
} from '../../support/kubernetes/manifest.ts'
import { ApiServer } from './api-server.ts'

let api: ApiServer
beforeEach(() => {
  api = new ApiServer()
})

test('helm deletes a further shard in an uninstallation, but not in an upgrade', async () => {
  const shards = () => api.objects.filter(({ kind }) => kind === 'StatefulSet').length
  const upgrade = (values: Values) =>
    api.helm(
      'upgrade',
      '-i',
      'holdfast',
      chartDirectory,
      '--no-hooks',
      '--disable-openapi-validation',
      ...valueArgs(values),
    )
  await upgrade({ cluster: { enabled: true, shards: 5 } })
  await upgrade({ cluster: { enabled: true, shards: 4 } })
  expect(shards()).toBe(5)
  await api.helm('uninstall', 'holdfast')
  expect(shards()).toBe(1)
})

test('long names stay apart, and a release keeps the name of its volumes', async () => {
  const cut = 'a'.repeat(40)
  const nameOf = async (release: string) => {
    const flags = ['--dry-run=server', '--disable-openapi-validation', '-s=templates/server.yaml']
    return parseManifest(await api.helm('template', release, chartDirectory, ...flags))[0]!.metadata.name
  }
  const labels = { 'app.kubernetes.io/name': 'holdfast', 'app.kubernetes.io/instance': `${cut}1` }
  api.put({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: `data-${cut}-0`, labels } })
  const [old, fresh] = [await nameOf(`${cut}1`), await nameOf(`${cut}2`)]
  expect([old, fresh]).toEqual([cut, expect.stringMatching(/^a{31}-\w{8}$/)])
  expect(helm('template', `${cut}2`, chartDirectory).text).toContain(
    `Set this value to ${fresh}, or to ${cut}`,
  )
})

test('running sets keep their claim templates, and their volumes cannot shrink', async () => {
  const claimOf = objects => find(objects, 'StatefulSet', 'holdfast').spec.volumeClaimTemplates
  api.objects = render()
  const after = await api.render({ 'server.persistence.size': '16Gi', 'global.storageClass': 'fast' })
  expect(claimOf(after)).toEqual(claimOf(api.objects))
  await expect(api.render({ 'server.persistence.size': '4Gi' })).rejects.toThrow('Set it to 8Gi or more')
})

test('an upgrade may switch TLS and backups off, but not leave them out', async () => {
  api.objects = await managed(
    render({ 'tls.enabled': true, backup: { to: 's3://shop/a', keySecret: 'key' } }),
  )
  await expect(api.render()).rejects.toThrow('tls.enabled, backup.to: the release has this')
  const unencrypted = api.render({ 'tls.enabled': false, 'backup.to': 's3://shop/a' })
  await expect(unencrypted).rejects.toThrow('backup.keySecret: the release has this')
  const off = await api.render({ 'tls.enabled': false, 'backup.to': '' })
  expect(find(off, 'ConfigMap', 'holdfast-server').data['server.conf']).not.toMatch(/tls-port|backup-to/)
})

test('replicas are left out where somebody else has scaled what Helm 4 has applied', async () => {
  api.objects = render()
  const scaled = { manager: 'kubectl', operation: 'Update', fieldsV1: { 'f:spec': { 'f:replicas': {} } } }
  const sets = { holdfast: 'Apply', 'holdfast-sentinel': 'Update' }
  for (const [name, operation] of Object.entries(sets))
    find(api.objects, 'StatefulSet', name).metadata.managedFields = [{ manager: 'helm', operation }, scaled]
  const after = await api.render()
  expect(Object.keys(sets).map(name => find(after, 'StatefulSet', name).spec.replicas)).toEqual([
    undefined,
    3,
  ])
})
