/*
 * A cluster serves a client for each shard through the faults and migrations of a plan, and must then agree
 * again.
 */
import { allCommands } from '../../../server/commands/all.ts'
import { contents } from '../../unit/keyspace/snapshot-scene.ts'
import { demand, Violation } from '../checkers/violation.ts'
import type { Hooks, Outcome } from '../scenarios/run.ts'
import type { Machine } from '../world/machine.ts'
import { SeededRandom } from '../world/random.ts'
import { Ledger } from './ledger.ts'
import { Operator } from './operator.ts'
import { Owners } from './owners.ts'
import { type ClusterPlan, PLANNED } from './plan.ts'
import { type ClusterFaultKind, RUN_FAULTS, STRIKE_MS } from './run-faults.ts'
import { clusterOf, idOf, Shards, slotOf } from './shards.ts'
import { Traffic } from './traffic.ts'
import { Wiretap } from './wiretap.ts'

const HEALING_MAX_MS = 40_000
const STEP_MS = 100
const REPAIR_EVERY_MS = 300
const RESTART_MS = 300

/** In proportion to the node timeouts of the plans. */
const TIMEOUTS = [
  'cluster-manual-failover-timeout 1500',
  'cluster-slot-migration-write-pause-timeout 2000',
  'repl-timeout 3',
  'repl-ping-replica-period 1',
  'replica-lineage-guard-seconds 5',
]
/** Without these a process starts sooner. */
const UNUSED_GROUPS = [
  'list',
  'hash',
  'set',
  'sorted-set',
  'stream',
  'bitmap',
  'hyperloglog',
  'geo',
  'scripting',
]
const COMMANDS = allCommands.filter(({ group }) => !UNUSED_GROUPS.includes(group))
/** After these, not even `appendfsync always` keeps what was acknowledged. */
const DAMAGING: readonly ClusterFaultKind[] = [
  'empty disk',
  'lost data',
  'full disk',
  'failing fsync',
  'config change',
]

export class ClusterRun {
  private readonly plan: ClusterPlan
  private readonly shards: Shards
  private readonly wiretap = new Wiretap()
  private readonly ledger: Ledger
  private readonly operator: Operator
  private readonly owners: Owners
  private readonly clients = new Map<string, Traffic>()
  private readonly isDurable: boolean
  private healedAfterMs = 0

  constructor(plan: ClusterPlan, hooks: Hooks) {
    const { seed, setup, faults } = plan
    const shards = new Shards(seed, { ...setup, directives: [...TIMEOUTS, ...setup.directives] })
    this.plan = plan
    this.shards = shards
    this.ledger = new Ledger(!faults.every(({ kind }) => PLANNED.includes(kind)))
    this.operator = new Operator(shards, this.ledger)
    this.owners = new Owners(shards, this.ledger, this.operator)
    this.isDurable =
      setup.directives.includes('appendfsync always') && !faults.some(({ kind }) => DAMAGING.includes(kind))
    for (const server of shards.servers) {
      server.commands = COMMANDS
      server.onCreate = node => {
        hooks.created?.(node, server)
        this.wiretap.listenTo(node.cluster!)
      }
      server.onReady = () => this.owners.watch(server)
      // A node that cannot write its file does not start.
      server.onExit = () => shards.bootIn(server, RESTART_MS)
    }
  }

  outcome(): Outcome {
    const { trace, time } = this.shards.world
    let violation: Violation | null = null
    try {
      this.toTheEnd()
    } catch (error) {
      violation = error instanceof Violation ? error : new Violation('crash', String((error as Error).stack))
    }
    return {
      violation,
      broken: violation === null ? [] : [violation.rule],
      trace,
      virtualMs: time.now,
      healedAfterMs: this.healedAfterMs,
      acknowledged: this.clients.values().reduce((sum, { acknowledged }) => sum + acknowledged, 0),
      lossAccepted: false,
    }
  }

  private toTheEnd(): void {
    const { shards, wiretap, operator, clients, plan } = this
    const { world } = shards.form()
    this.writeOldData()
    for (const tag of shards.keys) clients.set(tag, new Traffic(shards, this.ledger, tag))
    for (const { atMs, kind, ms, dice } of plan.faults) {
      world.time.after(atMs, () => {
        const scene = {
          shards,
          wiretap,
          operator,
          clients,
          dice: new SeededRandom(dice),
          ms,
        }
        world.note('*', `FAULT ${kind}: ${RUN_FAULTS[kind](scene)} (${ms} ms)`)
      })
    }
    world.run(Math.max(0, ...plan.faults.map(({ atMs, ms }) => atMs + ms)) + STRIKE_MS + 1)
    world.note('*', 'the faults have ended')
    const end = world.time.now
    const before = new Map(clients.entries().map(([tag, { acknowledged }]) => [tag, acknowledged]))
    const starved = (): string | null => {
      const tag = shards.keys.find(each => clients.get(each)!.acknowledged === before.get(each))
      return tag === undefined ? null : `no write to {${tag}} is acknowledged`
    }
    this.await(() => this.unrest() ?? starved())
    this.healedAfterMs = world.time.now - end
    for (const client of clients.values()) client.stop()
    this.await(() =>
      clients.values().every(({ isStopped }) => isStopped) ? this.unrest() : 'a client hangs',
    )
    this.checkData()
    this.moveOnceMore()
  }

  /** Nothing that the faults have left stands in the way of a migration. */
  private moveOnceMore(): void {
    const { shards } = this
    const { world } = shards
    const tag = world.random.pick(shards.keys)
    const source = shards.owner(tag)!
    const target = shards.servers.find(each => each !== source && clusterOf(each).topology.myself.isPrimary)
    if (target === undefined) return
    shards.demand(
      source,
      `CLUSTER MIGRATESLOTS SLOTSRANGE ${slotOf(tag)} ${slotOf(tag)} NODE ${idOf(target)}`,
    )
    const job = source.node.slotMigrations!.jobs.at(-1)!
    for (let waited = 0; !job.isOver && waited < HEALING_MAX_MS; waited += 20) world.run(20)
    // A target refuses writes until its next save after a full disk.
    demand(
      job.outcome === 'success' || job.message.includes('MISCONF'),
      'healing',
      () => `a last migration is ${job.state}: ${job.message}`,
    )
  }

  /** A key in each slot that only a migration touches, and that the replicas and their files have. */
  private writeOldData(): void {
    const { shards, ledger } = this
    for (const tag of shards.keys) {
      const owner = shards.owner(tag)!
      const write = ledger.add(`{${tag}}old`, owner)
      shards.demand(owner, `SET ${write.key} ${write.id},`)
      write.outcome = 'acknowledged'
    }
    shards.world.run(20)
  }

  /** Lets time pass until there is no problem any more. */
  private await(problem: () => string | null): void {
    const { world } = this.shards
    for (let waited = 0, wrong = problem(); wrong !== null; waited += STEP_MS, wrong = problem()) {
      demand(waited < HEALING_MAX_MS, 'healing', () => `after ${HEALING_MAX_MS / 1000} s: ${wrong}`)
      if (waited % REPAIR_EVERY_MS === 0) this.operator.repair(waited)
      world.run(STEP_MS)
    }
  }

  /** Null if the cluster is whole, no slot is moving, and the replicas have everything. */
  private unrest(): string | null {
    const { shards } = this
    const trouble = shards.illness() ?? this.operator.unfinished
    if (trouble !== null) return trouble
    for (const server of shards.servers) {
      const { host, node } = server
      if (clusterOf(server).state.manual !== null) return `a manual failover at ${host} has not ended`
      const job = node.slotMigrations!.jobs.find(({ state, outcome }) => state !== outcome)
      if (job !== undefined) return `a migration at ${host} is ${job.state}`
      const { replicationLog, keyspace, migratingKeys } = node.server
      if (migratingKeys.size + keyspace.slots.hidden.size > 0) return `${host} has paused or hidden slots`
      if (node.gates.admission.diskError() !== null) return `${host} cannot write to its disk`
      const { end } = this.primaryOf(server).node.server.replicationLog
      if (end !== replicationLog.end) return `${host} is behind its primary`
    }
    return null
  }

  private primaryOf(server: Machine): Machine {
    const { primary } = clusterOf(server).topology.myself
    return this.shards.servers.find(each => idOf(each) === primary?.id) ?? server
  }

  private checkData(): void {
    const { shards, wiretap, ledger } = this
    ledger.check(
      key => shards.owner(key)!,
      ({ key, slot }) => this.isDurable && key.endsWith('old') && !wiretap.moved.has(slot),
    )
    const slots = shards.keys.map(slotOf)
    for (const server of shards.servers) {
      const { keyspace, metadata } = server.node.server
      const own = slots.filter(slot => clusterOf(server).topology.isOfOurShard(slot) || ledger.torn.has(slot))
      const names = shards.keys
        .filter(tag => own.includes(slotOf(tag)))
        .flatMap(tag => ['0', '1', 'old'].map(name => `{${tag}}${name}`))
      const others =
        metadata.entries('migration').length +
        keyspace.keys() -
        names.filter(name => keyspace.slots.peek(Buffer.from(name)) !== 0).length
      demand(
        others === 0,
        'foreign data',
        () => `${server.host} has ${others} markers or keys of other shards`,
      )
      const primary = this.primaryOf(server)
      const isSame = primary === server || contents(keyspace) === contents(primary.node.server.keyspace)
      demand(isSame, 'digest', () => `${server.host} differs from its primary`)
    }
  }
}
