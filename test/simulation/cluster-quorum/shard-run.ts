/* A cluster with quorum writes serves clients through faults and migrations. Their history is judged at the end. */
import { checkLists } from '../checkers/lists.ts'
import { demand, Violation } from '../checkers/violation.ts'
import { checkWriters } from '../checkers/writers.ts'
import { clusterOf, idOf, slotOf } from '../cluster/shards.ts'
import { elementsOf } from '../quorum/list-client.ts'
import type { Hooks, Outcome } from '../scenarios/run.ts'
import type { VirtualDisk } from '../world/disk.ts'
import type { Machine } from '../world/machine.ts'
import { SeededRandom } from '../world/random.ts'
import { AMBUSH_MAX_MS, SHARD_FAULTS } from './faults.ts'
import type { KeyMover } from './key-mover.ts'
import type { ShardPlan } from './plan.ts'
import { QuorumShards } from './quorum-shards.ts'
import { type Habits, Journal, SlotClient } from './slot-client.ts'

const HEALING_MAX_MS = 60_000
/** After this long the operator sees whether a shard has lost its majority, and the network has nothing old. */
const PATIENCE_MS = 5000
const STEP_MS = 250
const KEY_LIST = 'moved'

const CLIENTS: Record<string, Habits> = {
  a: { appends: 0.8, pauseMs: 120 },
  b: { appends: 0.4, pauseMs: 200, isSticky: true },
  c: { appends: 0, pauseMs: 400, readsReplicas: true },
}

/** The run ends without a verdict: only QUORUM ACCEPT-LOSS would help. */
class MajorityLost extends Error {}

export class ShardRun {
  private readonly plan: ShardPlan
  private readonly shards: QuorumShards
  private readonly lists: string[]
  private readonly journal = new Journal()
  private readonly movers: KeyMover[] = []
  /** The disks that may have lost confirmed writes at some time, judged by the faults. */
  private readonly damaged = new Set<VirtualDisk>()
  private readonly bootIds = new Map<VirtualDisk, string>()
  private readonly originals: Set<VirtualDisk>
  private clients: SlotClient[] = []
  private healedAfterMs = 0

  constructor(plan: ShardPlan, hooks: Hooks) {
    const directives = [
      'appendonly yes',
      'save ""',
      `quorum-writes ${plan.shardMode}`,
      ...plan.setup.directives,
    ]
    this.plan = plan
    this.shards = new QuorumShards(plan.seed, { ...plan.setup, directives })
    this.lists = [...this.shards.keys.slice(0, 2), KEY_LIST]
    this.originals = new Set(this.shards.servers.map(({ disk }) => disk))
    for (const server of this.shards.servers) this.watch(server, hooks)
  }

  private watch(server: Machine, hooks: Hooks): void {
    const isSynced = this.plan.shardMode === 'fsync'
    server.onCreate = node => hooks.created?.(node, server)
    server.onExit = () => this.shards.bootIn(server, 300)
    // A loss of power, or another machine: neither has what the system had not written yet.
    server.onReady = () => {
      const { disk, bootId } = server
      if (!isSynced && (this.bootIds.get(disk) ?? bootId) !== bootId) this.damaged.add(disk)
      this.bootIds.set(disk, bootId)
    }
    server.onEnd = () => {
      const hasFile = server.node.persistence.aof.state === 'on' && (isSynced || server.disk.troubles === 0)
      if (server.isReady && !hasFile) this.damaged.add(server.disk)
    }
  }

  outcome(): Outcome {
    const { trace, time } = this.shards.world
    let violations: Violation[] = []
    let lossAccepted = false
    try {
      violations = this.toTheEnd()
    } catch (error) {
      if (error instanceof MajorityLost) lossAccepted = true
      else
        violations = [
          error instanceof Violation ? error : new Violation('crash', String((error as Error).stack)),
        ]
    }
    const appends = this.journal.operations.filter(each => each.kind === 'append')
    return {
      violation: violations[0] ?? null,
      broken: [...new Set(violations.map(({ rule }) => rule))],
      trace,
      virtualMs: time.now,
      healedAfterMs: this.healedAfterMs,
      acknowledged: appends.filter(({ outcome }) => outcome === 'acknowledged').length,
      lossAccepted,
    }
  }

  private toTheEnd(): Violation[] {
    const { shards, journal, lists, movers, plan } = this
    const { world } = shards.form()
    this.await(() => shards.setIllness())
    this.clients = lists.flatMap(list =>
      Object.entries(CLIENTS).map(
        ([name, habits]) => new SlotClient(shards, `${list}${name}`, list, habits, journal),
      ),
    )
    const scene = {
      shards,
      journal,
      lists: lists.slice(0, -1),
      keyList: KEY_LIST,
      movers,
    }
    for (const { atMs, kind, ms, dice } of plan.faults) {
      world.time.after(atMs, () => {
        const done = SHARD_FAULTS[kind]({ ...scene, dice: new SeededRandom(dice), ms })
        world.note('*', `FAULT ${kind}: ${done} (${ms} ms)`)
      })
    }
    const end = world.time.now + Math.max(0, ...plan.faults.map(({ atMs, ms }) => atMs + ms)) + AMBUSH_MAX_MS
    while (world.time.now <= end) this.step()
    world.note('*', 'the faults have ended')
    this.await(() => shards.setIllness() ?? this.unfinished() ?? this.silenceSince(end))
    this.healedAfterMs = world.time.now - end
    this.migrateInPeace()
    for (const client of this.clients) client.stop()
    this.await(() => (this.clients.every(({ isStopped }) => isStopped) ? null : 'a client hangs'))
    this.await(() => shards.setIllness() ?? this.unfinished() ?? this.strayKeys())
    const writers = lists.flatMap(list => checkWriters(journal.operations.filter(each => each.list === list)))
    return [
      ...checkLists(journal.operations, new Map(lists.map(list => [list, this.read(list)]))),
      ...writers,
    ]
  }

  /** Without faults a migration succeeds, whatever earlier ones have left. */
  private migrateInPeace(): void {
    const { shards } = this
    const list = this.lists[0]!
    const source = shards.owner(list)!
    const target = shards.leaderOf((shards.shardOf(source) + 1) % shards.setup.shards)!
    this.journal.moves++
    shards.demand(
      source,
      `CLUSTER MIGRATESLOTS SLOTSRANGE ${slotOf(list)} ${slotOf(list)} NODE ${idOf(target)}`,
    )
    const job = source.node.slotMigrations!.jobs.at(-1)!
    this.await(() => (job.isOver ? null : `the last migration is in the state ${job.state}`))
    // An election that the faults have begun may still interrupt it.
    const isReplaced = [source, target].some(server => shards.leaderOf(shards.shardOf(server)) !== server)
    demand(job.message === '' || isReplaced, 'healing', () => `the last migration fails: ${job.message}`)
  }

  private step(): void {
    this.shards.readmit()
    this.shards.world.run(STEP_MS)
  }

  /** Lets time pass until there is no problem any more. */
  private await(problem: () => string | null): void {
    const { time } = this.shards.world
    const start = time.now
    for (let wrong = problem(); wrong !== null; wrong = problem()) {
      demand(time.now - start < HEALING_MAX_MS, 'healing', () => `after ${HEALING_MAX_MS / 1000} s: ${wrong}`)
      if (time.now - start > PATIENCE_MS) {
        if (this.hasLostMajority()) throw new MajorityLost()
        for (const mover of this.movers) mover.mayReplace = true
        for (const client of this.clients) client.slowdown = 4
      }
      this.step()
    }
  }

  private hasLostMajority(): boolean {
    const { damaged, originals, shards } = this
    const isLacking = ({ disk, node }: Machine): boolean =>
      (damaged.has(disk) || !originals.has(disk)) && !node.quorum.parts.durability.intact
    const isLost = (shard: number): boolean => {
      const nodes = shards.nodesOf(shard)
      // An emptied member may have been listed twice.
      const size = Math.max(...nodes.map(({ node }) => node.quorum.set?.members.length ?? 0))
      return shards.leaderOf(shard) === undefined && nodes.filter(each => !isLacking(each)).length <= size / 2
    }
    return shards.servers.some(server => isLost(shards.shardOf(server)))
  }

  private unfinished(): string | null {
    if (this.movers.some(({ isDone }) => !isDone)) return `the slot of ${KEY_LIST} has not moved`
    for (const server of this.shards.servers) {
      const { migrating, importing } = clusterOf(server).topology
      const job = server.node.slotMigrations!.jobs.find(({ isOver }) => !isOver)
      if (job !== undefined) return `${server.host} has a migration in the state ${job.state}`
      if (migrating.size + importing.size > 0) return `${server.host} has an open slot`
    }
    return null
  }

  private silenceSince(moment: number): string | null {
    const recent = this.journal.operations.filter(
      each => each.invokedAt >= moment && each.kind === 'append' && each.outcome === 'acknowledged',
    )
    const silent = this.lists.find(list => !recent.some(each => each.list === list))
    return silent === undefined ? null : `no write to ${silent} is acknowledged`
  }

  private strayKeys(): string | null {
    const { shards } = this
    for (const server of shards.servers) {
      const own = this.lists.filter(list => shards.shardOf(shards.owner(list)!) === shards.shardOf(server))
      const keys = server.node.server.keyspace.keys()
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
