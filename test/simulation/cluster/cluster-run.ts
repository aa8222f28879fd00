/*
 * A cluster serves a client for each shard through the faults and migrations of a plan, and must then agree
 * again.
 */

import type { Done } from '../attempts.ts'
import { stringAt } from '../checkers/data.ts'
import { demand, type Violation } from '../checkers/violation.ts'
import { ledgerKeeper } from '../documents/keepers.ts'
import { Workload } from '../documents/workload.ts'
import { type Hooks, RESTART_MS, Run } from '../scenarios/run.ts'
import type { Strain } from '../scenarios/strains.ts'
import type { Machine } from '../world/machine.ts'
import type { SeededRandom } from '../world/random.ts'
import { commandsWith } from './commands.ts'
import { Judge } from './judge.ts'
import { ghostsAmong, hasSlots, migrationsAt, movementAmong, OUTCOMES, primaryIdOf } from './observer.ts'
import { type Grounds, Operator, PATIENCE_MS } from './operator.ts'
import { type ClusterPlan, isAccident } from './plan.ts'
import { type ClusterFaultKind, RUN_FAULTS, type Scene, STRIKE_MS } from './run-faults.ts'
import { clusterOf, idOf, Shards, slotOf } from './shards.ts'
import { formAndFound } from './tool.ts'
import { Traffic } from './traffic.ts'
import { Wiretap } from './wiretap.ts'

type Kind = ClusterFaultKind | Strain

const HEALING_MAX_MS = 40_000

/** In proportion to the node timeouts of the plans. */
const TIMEOUTS = [
  'cluster-manual-failover-timeout 1500',
  'cluster-slot-migration-write-pause-timeout 2000',
  'repl-timeout 3',
  'repl-ping-replica-period 1',
  'replica-lineage-guard-seconds 5',
]
/** After these, not even `appendfsync always` keeps what was acknowledged. */
const DAMAGING: readonly Kind[] = [
  'eviction',
  'empty disk',
  'lost data',
  'damaged file',
  'full disk',
  'failing fsync',
  'config change',
]

export class ClusterRun extends Run<ClusterPlan> {
  protected override healingMaxMs = HEALING_MAX_MS
  private readonly shards: Shards
  private readonly judge: Judge
  private readonly operator: Operator
  private readonly clients = new Map<string, Traffic>()
  private readonly wiretap = new Wiretap()
  private readonly emptied: Scene['emptied'] = []

  constructor(plan: ClusterPlan, hooks: Hooks) {
    const { seed, setup } = plan
    const shards = new Shards(seed, { ...setup, directives: [...TIMEOUTS, ...setup.directives] })
    super(shards.subject, plan, hooks)
    this.shards = shards
    this.judge = new Judge(shards)
    this.operator = new Operator(shards, this.grounds(), this.tally)
    for (const server of shards.servers) this.supervise(server)
  }

  private supervise(server: Machine): void {
    server.commands = commandsWith('string', this.plan)
    server.onCreate = node => {
      this.hooks.created?.(node, server)
      this.wiretap.listenTo(server)
      if (this.has(['eviction'])) this.judge.hearEvictions(server)
    }
    this.judge.watch(server)
    // A node that cannot write its file does not start.
    server.onExit = () => this.shards.bootIn(server, RESTART_MS)
  }

  protected acknowledged(): number {
    return this.clients.values().reduce((sum, { acknowledged }) => sum + acknowledged, 0)
  }

  private grounds(): Grounds {
    const { emptied, judge, shards } = this
    return {
      lostShards: waitedMs =>
        emptied
          .filter(
            ({ id, wasAlone }) =>
              (wasAlone || waitedMs > PATIENCE_MS) && ghostsAmong(shards.servers).includes(id),
          )
          .map(({ id }) => id),
      isShardGone: () => emptied.some(({ wasAlone }) => wasAlone),
      mayLeaveSlotsOpen: () => judge.reigns.hasAccident || this.has(['moved keys']),
      homeOf: () => shards.servers.find(hasSlots),
    }
  }

  private has(kinds: readonly Kind[]): boolean {
    return this.plan.faults.some(({ kind }) => kinds.includes(kind))
  }

  protected async toTheEnd(): Promise<Violation[]> {
    const { shards, judge, operator, clients, emptied, plan } = this
    const { world } = shards
    await formAndFound(shards)
    this.writeOldData()
    // After a MIGRATE that has failed, a key that is deleted may come back.
    const mayDelete = !this.has(['moved keys']) || !plan.faults.some(({ kind }) => isAccident(kind))
    const documents = plan.documents && new Workload(ledgerKeeper(shards, judge), plan, () => mayDelete)
    for (const tag of shards.keys) clients.set(tag, new Traffic(shards, judge, tag))
    const lastEnd = this.schedule(plan.faults, (kind, dice, ms) => {
      judge.reigns.hasAccident ||= isAccident(kind)
      if (kind !== 'replace node') return RUN_FAULTS[kind]({ shards, operator, clients, emptied, dice, ms })
      const old = dice.pick(shards.servers)
      return hasSlots(shards.primaryOf(old)) ? operator.replace(old, server => this.supervise(server)) : null
    })
    const end = lastEnd + STRIKE_MS + 1
    while (world.time.now < end) await this.step()
    world.note('*', 'the faults have ended')
    const before = new Map(clients.entries().map(([tag, { acknowledged }]) => [tag, acknowledged]))
    const starved = (): string | null => {
      const tag = shards.keys.find(each => clients.get(each)!.acknowledged === before.get(each))
      return tag === undefined ? null : `no write to {${tag}} is acknowledged`
    }
    await this.until(() => this.unrest() ?? starved())
    this.healedAfterMs = world.time.now - end
    for (const client of clients.values()) client.stop()
    documents?.stop()
    const busy = () => (clients.values().every(({ isStopped }) => isStopped) ? null : 'a client hangs')
    await this.settle(() => busy() ?? this.unrest() ?? documents?.unrest() ?? null)
    judge.verdict(plan.setup.directives.includes('appendfsync always') && !this.has(DAMAGING), this.tally)
    documents?.check()
    const strings = [...judge.ledger.keys].map(key => [key, stringAt(shards.owner(key)!.node, key)])
    this.moveOnceMore()
    this.ending = { servers: shards.servers, strings, hasLoss: true, mayUndo: judge.reigns.hasAccident }
    return []
  }

  protected override strain(kind: Strain, dice: SeededRandom, ms: number): Done {
    this.judge.reigns.hasAccident ||= isAccident(kind)
    const done = super.strain(kind, dice, ms)
    for (const client of this.clients.values()) client.hurry()
    return done
  }

  /** Nothing that the faults have left stands in the way of a migration. */
  private moveOnceMore(): void {
    const { shards } = this
    const { world } = shards
    const tag = world.random.pick(shards.keys)
    const source = shards.owner(tag)!
    const target = shards.servers.find(each => each !== source && primaryIdOf(each) === null)
    if (target === undefined) return
    shards.demand(
      source,
      `CLUSTER MIGRATESLOTS SLOTSRANGE ${slotOf(tag)} ${slotOf(tag)} NODE ${idOf(target)}`,
    )
    const job = migrationsAt(source).at(-1)!
    for (let waited = 0; !OUTCOMES.includes(job.state) && waited < HEALING_MAX_MS; waited += 20) world.run(20)
    demand(job.state === 'success', 'healing', () => `a last migration is ${job.state}: ${job.message}`)
  }

  /** A key in each slot that only a migration touches, and that the replicas and their files have. */
  private writeOldData(): void {
    const { shards, judge } = this
    for (const tag of shards.keys) {
      const owner = shards.owner(tag)!
      const [write, acknowledged] = judge.sending(`{${tag}}old`, owner)
      shards.demand(owner, `SET ${write.key} ${write.id},`)
      acknowledged()
    }
    shards.world.run(20)
  }

  protected look(): void {
    for (const { verdicts } of this.clients.values()) verdicts.check(this.world.time.now)
    this.judge.moves.look(this.operator.isBusy)
  }

  protected override attend(waitedMs: number): void {
    this.operator.attend(waitedMs)
  }

  /** Null if the cluster is whole, no slot is moving, and the replicas have everything. */
  private unrest(): string | null {
    const { shards } = this
    const trouble =
      shards.illness() ?? shards.shortage() ?? this.operator.unfinished ?? movementAmong(shards.servers)
    if (trouble !== null) return trouble
    for (const server of shards.servers) {
      const { host, node } = server
      if (clusterOf(server).state.manual !== null) return `a manual failover at ${host} has not ended`
      const { replicationLog, keyspace, migratingKeys } = node.server
      if (migratingKeys.size + keyspace.slots.hidden.size > 0) return `${host} has paused or hidden slots`
      const { end } = shards.primaryOf(server).node.server.replicationLog
      if (end !== replicationLog.end) return `${host} is behind its primary`
    }
    return null
  }
}
