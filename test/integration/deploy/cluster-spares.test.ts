/* How `holdfast up` tells a node that has lost its files from one that was removed. Both are blank. */

import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { startCluster } from '../../../cli/appliance/cluster-start.ts'
import { NodeConnections } from '../../../cli/appliance/node-connections.ts'
import { Observer } from '../../../cli/appliance/observer.ts'
import { readTarget } from '../../../cli/core/connect/target.ts'
import { writeFirstConfigs } from '../../../cli/core/local/directory.ts'
import { layout } from '../../../cli/core/local/layout.ts'
import { USUAL } from '../../../cli/core/local/wording.ts'
import { operate } from '../../../cli/core/operation/operation.ts'
import { removeNodes } from '../../../cli/jobs/cluster/shrink.ts'
import { ClusterServer } from '../../support/cluster.ts'

test('a removed node stays a spare when another one has lost its files', async ({
  signal,
  onTestFinished,
}) => {
  const servers = await Promise.all([1, 2, 3].map(() => ClusterServer.start('holdfast')))
  const [primary, lost, removed] = servers
  const plan = layout({ ...USUAL, shards: 1 }, primary.process.directory)
  for (const [at, { process }] of servers.entries()) {
    const { port, directory, configPath } = process
    Object.assign(plan.nodes[at], { port, directory, configPath })
  }
  const told: string[] = []
  const tell = (what: string) => told.push(what)
  const connections = new NodeConnections(plan, () => [], signal)
  onTestFinished(() => connections.pool.close())
  const observer = new Observer(plan, connections, tell)
  const all = { ...connections.pool.target, timeoutMs: 60_000 }
  const prepare = () => operate(all, {}, op => startCluster(op, plan, false, tell))
  await prepare()
  const target = readTarget(`127.0.0.1:${primary.port}`, { timeout: 60 }, 'server')
  await operate(target, {}, op => removeNodes(op, [removed.id]))

  await lost.process.kill9()
  for (const name of ['nodes.conf', 'nodes.conf.twin']) rmSync(join(lost.process.directory, name))
  writeFirstConfigs(plan)
  await lost.process.start()
  expect(await prepare()).toBe(true)
  expect(told).toEqual(['node-2 has lost its files, and joins its shard as a replica'])
  await observer.examine()
  expect(plan.nodes.map(node => observer.isSpare(node))).toEqual([false, false, true])
})
