/* The runs of clusters with quorum writes notice nodes that break the promise. */
import { expect, test } from 'vitest'
import type { Node } from '../../../server/node/create-node.ts'
import { breaks, runPlan } from '../scenarios/run-plan.ts'
import type { ShardPlan } from './plan.ts'

const setup = {
  shards: 2,
  servers: 6,
  nodeTimeoutMs: 500,
  directives: ['quorum-lease 300', 'quorum-timeout 300'],
}

test('a run goes on after the loss of a majority, which excuses no write that a member has kept', async () => {
  // With these dice all lose their power.
  const plan: ShardPlan = {
    seed: 1,
    setup: { ...setup, directives: [...setup.directives, 'quorum-after-power-loss wait'] },
    shardMode: 'receipt',
    faults: [{ atMs: 1800, kind: 'power loss', ms: 50, dice: 4 }],
  }
  const { violation, tally } = await runPlan(plan)
  expect(violation).toBe(null)
  expect(tally['fix --accept-loss']).toBeGreaterThan(0)
  const created = ({ server }: Node): void => {
    const warning = server.logger.warning.bind(server.logger)
    server.logger.warning = text => {
      if (text.includes('going on with the data of this server')) server.keyspace.flushAll()
      warning(text)
    }
  }
  expect(await breaks([plan], ['lost'], { created })).toBe(true)
})
