/* What helm keeps of a running release, and what it refuses, by what it finds in the cluster. */
import { beforeEach, expect, test } from 'vitest'
import { chartDirectory, type Values, valueArgs } from '../../support/kubernetes/manifest.ts'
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
