/* Three members with their clients, under sentinels or as the first shard of a cluster. */
import { illness } from '../checkers/health.ts'
import type { Operation } from '../checkers/operation.ts'
import { commandsWith } from '../cluster/commands.ts'
import type { ClusterSetup } from '../cluster/shards.ts'
import { formAndFound } from '../cluster/tool.ts'
import { QuorumShards } from '../cluster-quorum/quorum-shards.ts'
import { Journal, largeListOf, SlotClient } from '../cluster-quorum/slot-client.ts'
import { Operator } from '../membership/operator.ts'
import { Deployment } from '../quorum/deployment.ts'
import { History, LISTS, ListClient } from '../quorum/list-client.ts'
import { setIllness } from '../quorum/status.ts'
import { SERVER_PORT } from '../scenarios/appliance.ts'
import type { Setup } from '../scenarios/plan.ts'
import type { Subject } from '../scenarios/strains.ts'
import type { Machine } from '../world/machine.ts'
import type { DamagePlan } from './plan.ts'

export interface Client {
  slowdown: number
  stop(): void
}

export interface Group extends Subject {
  /** Under sentinels. */
  readonly deployment?: Deployment
  readonly members: readonly Machine[]
  readonly lists: readonly string[]
  readonly operations: readonly Operation[]
  start(): Promise<void>
  startClients(): Client[]
  primary(): Machine | undefined
  /** What is wrong with the deployment, or null. */
  illness(): string | null
  /** Asks for a planned failover. */
  promote(server: Machine): void
}

const LEASE_MS = 300
const TIMEOUT_MS = 600

export function groupOf(plan: DamagePlan): Group {
  const setup = { ...plan.setup, directives: ['appendonly yes', 'save ""', ...plan.setup.directives] }
  return 'shards' in setup ? firstShard(plan, setup) : underSentinels(plan, setup)
}

function underSentinels({ seed, damage: { mode } }: DamagePlan, setup: Setup): Group {
  const quorum = { mode, late: false, leaseMs: LEASE_MS, timeoutMs: TIMEOUT_MS, priorities: [] }
  const deployment = new Deployment(seed, setup, quorum)
  const { world, manners, servers, sentinels } = deployment
  let operator: Operator | undefined
  const history = new History()
  history.isPromised = true
  return {
    world,
    manners,
    deployment,
    servers,
    members: servers,
    lists: LISTS,
    operations: history.operations,
    async start() {
      for (const [at, host] of deployment.hosts.entries()) deployment.bootIn(host, 10 * at)
      operator = setup.written && new Operator(deployment, {})
      operator?.found()
    },
    startClients: () => [
      new ListClient(deployment, 'a', { finds: 'sentinels', appends: 0.9, pauseMs: 80 }, history),
      new ListClient(deployment, 'b', { finds: 'any', appends: 0.3, pauseMs: 150 }, history),
    ],
    primary: () => deployment.primaries[0],
    illness: () => operator?.work ?? illness(deployment) ?? setIllness(deployment),
    bootIn: (server, ms) => deployment.bootIn(server, ms),
    command: (server, line) => deployment.command(server, line),
    promote: ({ host }) => deployment.command(sentinels[0]!, `SENTINEL FAILOVER m TO ${host} ${SERVER_PORT}`),
  }
}

function firstShard(plan: DamagePlan, setup: ClusterSetup): Group {
  const { mode } = plan.damage
  const directives = [
    `quorum-writes ${mode}`,
    `quorum-lease ${2 * LEASE_MS}`,
    `quorum-timeout ${TIMEOUT_MS}`,
    'repl-diskless-sync-delay 0',
    ...setup.directives,
  ]
  const shards = new QuorumShards(plan.seed, { ...setup, directives })
  const journal = new Journal()
  const list = shards.keys[0]!
  const commands = commandsWith('list', plan)
  for (const server of shards.servers) server.commands = commands
  return {
    ...shards.subject,
    members: shards.nodesOf(0),
    lists: [list, largeListOf(list)],
    operations: journal.operations,
    start: () => formAndFound(shards),
    startClients: () => [
      new SlotClient(shards, 'a', list, { appends: 0.9, pauseMs: 80 }, journal),
      new SlotClient(shards, 'b', list, { appends: 0, pauseMs: 200, readsReplicas: true }, journal),
    ],
    primary: () => shards.owner(list),
    illness: () => (mode === 'no' ? shards.illness() : shards.setIllness()),
    promote: server => shards.command([server, 'CLUSTER FAILOVER']),
  }
}
