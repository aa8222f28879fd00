/* What the command line shows while slots move. */
import { expect, test } from 'vitest'
import { holdfast } from '../world/tool-ports.ts'
import { Scene } from './migration-scene.ts'
import { PORT } from './shards.ts'

test('a batch that takes long neither silences the progress nor begins it anew', async () => {
  const scene = new Scene(3)
  const { world, source } = scene
  const at = `${source.host}:${PORT}`
  scene.fill()
  world.network.slowLinks.set(source.host, { bytesPerMs: 50, busyUntil: 0 })
  const { code, stderr } = await holdfast(world, ['cluster', 'rebalance', at, '--weight', `${at}=0.1`])
  expect(code, stderr).toBe(0)
  expect(stderr.match(/^Moving \(/gm), stderr).toHaveLength(1)
  expect(stderr).toMatch(/^(Moving: \d+%.*\n)\1/m)
})
