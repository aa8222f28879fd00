/*
 * A cluster with quorum writes serves clients through faults and migrations. Their history is judged at the
 * end.
 */
import type { Done } from '../attempts.ts'
import { listAt } from '../checkers/data.ts'
import { count } from '../checkers/excuses.ts'
import { checkLists, costOf } from '../checkers/lists.ts'
import { Losses } from '../checkers/losses.ts'
import { byNodes, VerdictChecker } from '../checkers/verdict.ts'
import { demand, type Violation } from '../checkers/violation.ts'
import { checkWriters } from '../checkers/writers.ts'
import { commandsWith } from '../cluster/commands.ts'
import { migrationsAt, movementAmong, OUTCOMES } from '../cluster/observer.ts'
import { type Grounds, Operator, PATIENCE_MS } from '../cluster/operator.ts'
import { RUN_FAULTS } from '../cluster/run-faults.ts'
import { idOf, slotOf } from '../cluster/shards.ts'
import { formAndFound } from '../cluster/tool.ts'
import { TRIAL_SYNC_MS } from '../disks/plan.ts'
import { shardSite } from '../disks/sites.ts'
import { tryTrial } from '../disks/trial.ts'
import { clusterSite, listKeeper, witnessKeyOf } from '../documents/keepers.ts'
import { shelvedKeys } from '../documents/scan.ts'
import { Workload } from '../documents/workload.ts'
import { Damage, onRecovery } from '../quorum/damage.ts'
import { elementsOf } from '../quorum/list-client.ts'
import { checkCalm } from '../scenarios/long-commands.ts'
import { type Hooks, RESTART_MS, Run } from '../scenarios/run.ts'
import type { Machine } from '../world/machine.ts'
import { longKeysAt } from '../world/work.ts'
import { AMBUSH_MAX_MS, SHARD_FAULTS } from './faults.ts'
import type { ShardPlan } from './plan.ts'
import { QuorumShards } from './quorum-shards.ts'
import { type Habits, Journal, largeListOf, SlotClient } from './slot-client.ts'

/** After this long the operator gives up on a shard that has no leader and has lost its majority. */
const LEADERLESS_MS = 1500
const KEY_LIST = 'moved'

const CLIENTS: Record<string, Habits> = {
  a: { appends: 0.8, pauseMs: 120 },
  b: { appends: 0.4, pauseMs: 200, isSticky: true },
  c: { appends: 0, pauseMs: 400, readsReplicas: true },
}

export class ShardRun extends Run<ShardPlan> {
  protected override stepMs = 250
  protected override healingMaxMs = 60_000
  protected readonly shards: QuorumShards
  protected readonly lists: string[]
  protected readonly journal = new Journal()
  protected readonly operator: Operator
  protected readonly losses: Losses
  /** By shard. */
  protected readonly damage: Damage[]
  /** By list. */
  private readonly verdicts: VerdictChecker[]
  protected clients: SlotClient[] = []

  constructor(plan: ShardPlan, hooks: Hooks) {
    const directives = [
      'appendonly yes',
      'save ""',
      `quorum-writes ${plan.shardMode}`,
      ...plan.setup.directives,
    ]
    const shards = new QuorumShards(plan.seed, { ...plan.setup, directives })
    super(shards.subject, plan, hooks)
    this.shards = shards
    this.lists = plan.lists ?? [...shards.keys.slice(0, 2), KEY_LIST]
    this.losses = new Losses(this.allLists)
    this.verdicts = this.lists.map(
      list =>
        new VerdictChecker(
          () => byNodes(shards.servers, slotOf(list)),
          this.journal.operations,
          each => each.list === list || each.list === largeListOf(list),
        ),
    )
    this.damage = shards.keys.map((_, shard) => this.damageOf(shard))
    this.operator = new Operator(shards, this.grounds(), this.tally)
    shards.onRequest = (server, [, subcommand, id]) => {
      if (subcommand === 'REPLICATE') shards.rehome(server, String(id), this.operator.blank)
      if (subcommand === 'ACCEPT-LOSS') this.accepted(server)
      if (subcommand === 'SETSLOT') this.journal.moves++
    }
    onRecovery(
      shards.world,
      () => shards.servers,
      leader => {
        count(this.tally, 'recovery')
        this.accepted(leader)
      },
    )
    for (const server of shards.servers) this.supervise(server)
    this.audit([...this.lists, ...this.lists.map(largeListOf)], this.journal.operations)
  }

  private accepted(server: Machine): void {
    const { losses, shards } = this
    const { topology } = server.node.cluster!
    this.damageAt(server).accepted()
    const others = shards.servers.filter(each => shards.shardOf(each) !== shards.shardOf(server))
    if (topology.owner(slotOf(KEY_LIST))?.shardId === topology.myself.shardId)
      losses.revived(KEY_LIST, server, others)
  }

  protected damageOf(shard: number): Damage {
    const { losses, plan, shards } = this
    const syncedSince = () => (plan.shardMode !== 'receipt' ? Number.NEGATIVE_INFINITY : null)
    return new Damage({ servers: () => shards.nodesOf(shard), syncedSince }, shards.world.time, losses)
  }

  protected supervise(server: Machine): void {
    server.commands = commandsWith('list', this.plan)
    server.onCreate = node => this.hooks.created?.(node, server)
    server.onExit = () => this.shards.bootIn(server, RESTART_MS)
    server.onReady = () => this.damageAt(server).started(server)
    server.onEnd = () => this.damageAt(server).ended(server)
    server.onPowerLoss = () => this.damageAt(server).lostPower(server)
  }

  private replace(old: Machine): Done {
    return this.operator.replace(old, server => {
      this.shards.homes.set(server.disk, this.shards.shardOf(old))
      this.supervise(server)
    })
  }

  protected acknowledged(): number {
    return this.journal.operations.filter(({ outcome }) => outcome === 'acknowledged').length
  }

  private get allLists(): string[] {
    const { lists, plan } = this
    return [...lists, ...lists.map(largeListOf), ...(plan.documents ? lists.map(witnessKeyOf) : [])]
  }

  private damageAt(server: Machine): Damage {
    return this.damage[this.shards.shardOf(server)]!
  }

  private grounds(): Grounds {
    const { shards } = this
    const isLost = (server: Machine): boolean =>
      shards.leaderOf(shards.shardOf(server)) === undefined && this.damageAt(server).hasNoMajority()
    return {
      lostShards: waitedMs => (waitedMs > LEADERLESS_MS ? shards.servers.filter(isLost).map(idOf) : []),
      isShardGone: () => false,
      mayLeaveSlotsOpen: () =>
        this.losses.isAccepted || this.plan.faults.some(({ kind }) => kind === 'moved keys'),
      homeOf: server => shards.leaderOf(shards.shardOf(server)),
    }
  }

  protected async toTheEnd(): Promise<Violation[]> {
    const { shards, journal, lists, operator, plan } = this
    const { world } = shards
    await formAndFound(shards)
    await this.until(() => shards.setIllness())
    const keeper = listKeeper(clusterSite(shards, lists), journal.operations, this.losses)
    const documents = plan.documents && new Workload(keeper, plan)
    this.clients = lists.flatMap(list =>
      Object.entries(CLIENTS).map(
        ([name, habits]) => new SlotClient(shards, `${list}${name}`, list, habits, journal),
      ),
    )
    await this.prepare?.()
    const scene = { shards, journal, lists: lists.slice(0, -1), keyList: lists.at(-1)!, operator }
    const lastEnd = this.schedule(plan.faults, (kind, dice, ms) =>
      kind === 'replace node'
        ? this.replace(dice.pick(shards.servers))
        : (SHARD_FAULTS[kind] ?? RUN_FAULTS[kind])({ ...scene, dice, ms }),
    )
    const end = lastEnd + AMBUSH_MAX_MS
    for (; world.time.now <= end; await this.step()) this.attend(0)
    world.note('*', 'the faults have ended')
    await this.until(() => this.unrest() ?? this.silenceSince(end))
    this.healedAfterMs = world.time.now - end
    const loss = this.losses.loss(world.time.now)
    if (plan.trial) {
      tryTrial(shardSite(shards, lists[0]!), plan.trial, TRIAL_SYNC_MS)
      await this.until(() => this.unrest())
    }
    await this.migrateInPeace()
    for (const client of this.clients) client.stop()
    documents?.stop()
    await this.until(() => (this.clients.every(({ isStopped }) => isStopped) ? null : 'a client hangs'))
    await this.settle(() => this.unrest() ?? this.strayKeys() ?? documents?.unrest() ?? null)
    documents?.check()
    const writers = lists.flatMap(list => checkWriters(journal.operations.filter(each => each.list === list)))
    count(this.tally, 'accepted loss', costOf(journal.operations, loss))
    const [{ operations }, final] = [journal, new Map(this.allLists.map(list => [list, this.read(list)]))]
    this.ending = { servers: shards.servers, operations, lists: final, hasLoss: loss !== null }
    return [
      ...checkLists(operations, final, loss),
      ...writers,
      ...checkCalm(plan.faults, world.trace, shards.servers),
    ]
  }

  /** Between the start of the clients and the first fault. */
  protected prepare?(): Promise<void>

  /** Without faults a migration succeeds, whatever earlier ones have left. */
  protected async migrateInPeace(): Promise<void> {
    const { shards } = this
    const list = this.lists[0]!
    const source = shards.owner(list)!
    const target = shards.leaderOf((shards.shardOf(source) + 1) % shards.setup.shards)!
    this.journal.moves++
    shards.demand(
      source,
      `CLUSTER MIGRATESLOTS SLOTSRANGE ${slotOf(list)} ${slotOf(list)} NODE ${idOf(target)}`,
    )
    const job = migrationsAt(source).at(-1)!
    await this.until(() => (OUTCOMES.includes(job.state) ? null : `the last migration is ${job.state}`))
    // An election that the faults have begun may still interrupt it.
    const isReplaced = [source, target].some(server => shards.leaderOf(shards.shardOf(server)) !== server)
    demand(job.state === 'success' || isReplaced, 'healing', () => `the last migration fails: ${job.message}`)
  }

  protected look(): void {
    const { shards } = this
    for (const each of this.verdicts) each.check(shards.world.time.now)
    for (const [shard, damage] of this.damage.entries()) damage.look(shards.leaderOf(shard) ?? null)
  }

  protected override attend(waitedMs: number): void {
    if (waitedMs > PATIENCE_MS) for (const client of this.clients) client.slowdown = 4
    this.operator.attend(waitedMs)
  }

  protected unrest(): string | null {
    const { shards, operator } = this
    return shards.setIllness() ?? shards.shortage() ?? operator.unfinished ?? movementAmong(shards.servers)
  }

  private silenceSince(moment: number): string | null {
    const recent = this.journal.operations.filter(
      each => each.invokedAt >= moment && each.kind === 'append' && each.outcome === 'acknowledged',
    )
    const silent = this.lists.find(list => !recent.some(each => each.list === list))
    return silent === undefined ? null : `no write to ${silent} is acknowledged`
  }

  protected strayKeys(): string | null {
    const { shards } = this
    for (const server of shards.servers) {
      const own = this.allLists.filter(list => {
        const owner = shards.owner(list)!
        return shards.shardOf(owner) === shards.shardOf(server) && listAt(owner.node, list).length > 0
      })
      const keys =
        server.node.server.keyspace.keys() - shelvedKeys(server.node).length - longKeysAt(server.node)
      if (keys !== own.length) return `${server.host} has ${keys} keys, and its shard ${own.length} lists`
    }
    return null
  }

  private read(list: string): string[] {
    const reply = this.shards.ask(this.shards.owner(list)!, `LRANGE ${list} 0 -1`) ?? 'a closed connection'
    demand(reply.startsWith('*'), 'healing', () => `the last read of ${list} gets ${reply}`)
    return elementsOf(reply)
  }
}
