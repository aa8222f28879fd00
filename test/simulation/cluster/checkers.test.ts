/* The rules of cluster runs notice nodes that break the protocol. */
import { expect, test } from 'vitest'
import type { Node } from '../../../server/node/create-node.ts'
import { runPlan } from '../scenarios/run-plan.ts'
import type { ClusterFaultKind } from './faults.ts'

const setup = { shards: 3, servers: 6, nodeTimeoutMs: 1000, directives: ['save ""'] }

function pin<T extends object>(object: T, name: keyof T, value: unknown): void {
  Object.defineProperty(object, name, { get: () => value, set() {} })
}

test.each<[string, ClusterFaultKind, (node: Node) => void]>([
  ['one vote', 'forced failover', ({ cluster }) => pin(cluster!.state, 'lastVoteEpoch', 0n)],
  ['planned', 'failover', ({ server }) => pin(server.pauses, 'until', 0)],
])('%s', (rule, kind, created) => {
  const faults = Array.from({ length: 12 }, (_, dice) => ({ atMs: 300 * (dice >> 1), kind, ms: 5, dice }))
  expect(runPlan({ cluster: true, seed: 1, setup, faults }, { created }).violation?.rule).toBe(rule)
})
