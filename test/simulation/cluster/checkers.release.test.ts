/* The rules of cluster runs notice nodes that break the protocol. */
import { expect, test } from 'vitest'
import type { Node } from '../../../server/node/create-node.ts'
import { runPlan } from '../scenarios/run-plan.ts'
import type { ClusterFaultKind } from './run-faults.ts'
import type { ClusterSetup } from './shards.ts'

const USUAL = { shards: 3, servers: 6, nodeTimeoutMs: 1000, directives: ['save ""'] }
const DURABLE = { ...USUAL, servers: 3, directives: ['appendonly yes', 'appendfsync always'] }

function pin<T extends object>(object: T, name: keyof T, value: unknown): void {
  Object.defineProperty(object, name, { get: () => value, set() {} })
}

const BREAKS: [rule: string, what: string, ClusterFaultKind, (node: Node) => void, ClusterSetup?][] = [
  [
    'one vote',
    'a voter forgets its vote',
    'forced failover',
    ({ cluster }) => pin(cluster!.state, 'lastVoteEpoch', 0n),
  ],
  ['lost', 'a manual failover does not pause', 'failover', ({ server }) => pin(server.pauses, 'until', 0)],
  [
    'lost',
    'a source serves during the handover',
    'migration',
    ({ server }) => pin(server.migratingKeys, 'pause', () => {}),
  ],
  [
    'one owner',
    'every node serves every slot',
    'failover',
    ({ cluster }) => cluster!.onStep.push(() => cluster!.topology.settled.fill(1)),
    DURABLE,
  ],
  [
    'saved first',
    'a primary forgets its epoch when it restarts',
    'kill',
    ({ cluster }) => {
      const { state, onStep } = cluster!
      if (state.now > 0) onStep.push(() => (state.myself.configEpoch = 0n))
    },
  ],
  [
    'doubled',
    'a target runs a write twice',
    'migration',
    ({ engine }) => {
      const apply = engine.apply.bind(engine)
      engine.apply = (client, entry, args) => {
        if (client.id === 0 && entry.name === 'append') apply(client, entry, args)
        return apply(client, entry, args)
      }
    },
  ],
  [
    'refused',
    'a node runs a write and says that it has not',
    'clock jump',
    ({ server: { reply } }) => {
      const integer = reply.integer.bind(reply)
      reply.integer = n => (n > 10 && n < 14 ? reply.error('TRYAGAIN later') : integer(n))
    },
  ],
  [
    'foreign data',
    'a source keeps the keys',
    'migration',
    ({ server }) => pin(server.keyspace.slots, 'recordsOf', () => []),
  ],
  [
    'digest',
    'a replica drops its keys',
    'clock jump',
    ({ cluster, server: { keyspace } }) =>
      cluster!.onStep.push(() => keyspace.state.isReplica && keyspace.keys() > 2 && keyspace.flushAll()),
  ],
  [
    'healing',
    'a handover never ends',
    'migration',
    ({ cluster }) => pin(cluster!.state.facts.syncSet, 'isInCharge', false),
  ],
  [
    'ownerless',
    'the owner of a slot gives it up',
    'clock jump',
    ({ cluster, server }) =>
      cluster!.onStep.push(() => {
        const { topology } = cluster!
        if (server.keyspace.keys() > 0 && topology.owner(0) !== null) topology.setOwner(0, null)
      }),
    DURABLE,
  ],
  [
    'crash',
    'a primary takes its keys for those of a replica',
    'clock jump',
    ({ server }) => pin(server.keyspace.state, 'isReplica', true),
  ],
  [
    'old data',
    'a node restarts empty, in spite of its file',
    'kill',
    node => {
      const { cluster, server } = node
      if (cluster!.state.now > 0)
        cluster!.onStep.push(
          () => server.keyspace.keys() > 0 && !cluster!.hasStarted && server.keyspace.flushAll(),
        )
    },
  ],
]

test.each(BREAKS)('%s: %s', async (rule, _, kind, created, shape = USUAL) => {
  const faults = Array.from({ length: 12 }, (_, dice) => ({ atMs: 150 * (dice >> 1), kind, ms: 5, dice }))
  const setup = kind === 'kill' ? DURABLE : shape
  // Which of two broken rules is noticed first depends on the timing.
  const rules: string[] = []
  for (let seed = 1; seed <= 10 && !rules.includes(rule); seed++) {
    const { violation } = await runPlan({ cluster: true, seed, setup, faults }, { created })
    expect(violation).not.toBeNull()
    rules.push(violation!.rule)
  }
  expect(rules).toContain(rule)
})
