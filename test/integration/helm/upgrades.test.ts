/* What helm keeps of a running release, and what it refuses, by what it finds in the cluster. */
import { beforeEach, expect, test } from 'vitest'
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
