/* The runs of clusters with quorum writes notice nodes that break the promise. */
import { expect, test } from 'vitest'
import type { Node } from '../../../server/node/create-node.ts'
import { breaks, runPlan } from '../scenarios/run-plan.ts'
import { breaksWithout } from '../without-rule.ts'
import type { ShardPlan } from './plan.ts'

const setup = {
  shards: 2,
  servers: 6,
  nodeTimeoutMs: 500,
  directives: ['quorum-lease 300', 'quorum-timeout 300'],
}

function planOf(seed: number): ShardPlan {
  const faults = [0, 1, 2, 3].map(n => ({
    atMs: 100 + 200 * n,
    kind: 'struck leader' as const,
    ms: 900,
    dice: 10 * seed + n,
  }))
  return { seed, setup, shardMode: 'receipt', faults }
}

test('a leader that confirms writes alone loses some', async () => {
  const rule = 'quorum: a write is confirmed when a majority has it'
  const seeds = Array.from({ length: 20 }, (_, n) => n + 1)
  expect(await breaksWithout(rule, seeds.map(planOf), ['lost'])).toBe(true)
})

test('a run goes on after the loss of a majority, which excuses no write that a member has kept', async () => {
  // With these dice all lose their power.
  const plan: ShardPlan = { ...planOf(1), faults: [{ atMs: 1800, kind: 'power loss', ms: 50, dice: 4 }] }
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
