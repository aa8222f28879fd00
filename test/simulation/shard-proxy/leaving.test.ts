/* A shard that leaves the cluster while a proxy still has a question for it. */
import { expect, test } from 'vitest'
import { removeNodes } from '../../../cli/jobs/cluster/shrink.ts'
import { idOf } from '../cluster/shards.ts'
import { startTool } from '../cluster/tool.ts'
import { A, start } from './start.ts'

test('a shard whose primary dies after its last slot has moved leaves when a successor has answered', async () => {
  const { connect, proxy, reasons, scene, world } = start()
  const [primary] = scene.a
  const client = connect(`GET ${A}`)
  world.network.cut(primary.host, proxy.host)
  client.send(`INCR ${A}`)
  let isDone = false
  const removal = startTool(scene, op => removeNodes(op, scene.a.map(idOf))).finally(() => (isDone = true))
  while (!isDone) {
    if (primary.isRunning && primary.node.cluster.topology.myself.slotCount === 0) primary.kill()
    await world.pass(5)
  }
  await removal
  world.run(1000)
  expect([reasons(), client.replies]).toEqual([[], [':1']])
})
