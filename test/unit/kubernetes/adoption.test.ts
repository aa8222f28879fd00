/* What is left of another release on a volume that a pod has taken over. */
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeEach, expect, test } from 'vitest'
import { adoptVolume } from '../../../cli/kubernetes/adoption.ts'
import type { Pod } from '../../../cli/kubernetes/pod.ts'
import { formerOwner, renderSentinel, renderServer } from '../../../cli/kubernetes/render.ts'
import { parseNodesFile } from '../../../server/cluster/nodes-file.ts'
import { readChecked } from '../../../shared/io/disk/checked-files.ts'

let dataDirectory: string
const path = (name: string) => join(dataDirectory, name)
const NO_SECRETS = { password: '', controlToken: '', tlsDirectory: '', users: [], secure: null }
const podAt = (host: string) => ({ ...NO_SECRETS, host, dataDirectory, configPath: path('mounted') }) as Pod
const adopt = (from: string, to: string) => adoptVolume({ POD_NAMESPACE: '-' }, podAt(to), from, () => {})

beforeEach(() => {
  dataDirectory = mkdtempSync(join(tmpdir(), 'holdfast-adoption-'))
  writeFileSync(path('mounted'), '')
  return () => rmSync(dataDirectory, { recursive: true })
})

test.each([
  ['quorum.state', renderServer],
  ['sentinel.conf.state.twin', renderSentinel],
])('%s of another release is removed', async (name, render) => {
  expect(formerOwner(podAt('a-0.a.shop'))).toBeUndefined()
  render(podAt('a-0.a.shop'), null)
  writeFileSync(path(name), '')
  expect(formerOwner(podAt('a-1.a.shop'))).toBeUndefined()
  expect(formerOwner(podAt('a-0.a.drill'))).toBe('a-0.a.shop')
  await adopt('a-0.a.shop', 'a-0.a.drill')
  expect(existsSync(path(name))).toBe(false)
})

test("a cluster's nodes keep their slots and roles, under other names and IDs", async () => {
  const [one, two, shard] = ['1', '2', '3'].map(digit => digit.repeat(40))
  const [from, to] = ['a-shard-0-0.a.shop', 'b-shard-0-0.b.shop']
  const lines = [
    `${one} 10.0.0.1:6379@16379,${from},shard-id=${shard} myself,master - 0 0 1 connected 0-16383`,
    `${two} 10.0.0.2:6379@16379,a-shard-0-1.a.shop,shard-id=${shard} slave ${one} 0 0 1 connected`,
  ]
  writeFileSync(path('nodes.conf'), lines.join('\n'))
  const text = () => readChecked(path('nodes.conf'))!.text
  await expect(adopt(from, 'b-shard-1-0.b.shop')).rejects.toThrow('the same shard and number')
  // The pod may end before it has written its configuration.
  await adopt(from, to)
  await adopt(from, to)
  const [primary, replica] = parseNodesFile(text(), false)!.nodes
  expect(primary).toMatchObject({ hostname: to, slots: [[0, 16383]] })
  expect(replica).toMatchObject({ hostname: 'b-shard-0-1.b.shop', primary: primary!.id, busPort: 16379 })
  expect(text()).not.toMatch(new RegExp(`10\\.0|${one}|${two}`))
  await adopt(to, from)
  expect(text()).toContain(`${one} :6379@16379,${from}`)
})
