/* A cluster serves a client for each shard through the faults of a plan, and must then agree again. */
import { demand, Violation } from '../checkers/violation.ts'
import type { Hooks, Outcome } from '../scenarios/run.ts'
import { SeededRandom } from '../world/random.ts'
import { CLUSTER_FAULTS } from './faults.ts'
import { type ClusterPlan, PLANNED } from './plan.ts'
import { clusterOf, idOf, Shards } from './shards.ts'
import { Wiretap } from './wiretap.ts'
import { Writer } from './writer.ts'

/** The longest case: the lineage guard's 20 s, and a few node timeouts. */
const HEALING_MAX_MS = 60_000
const STEP_MS = 200
const WRITER_PAUSE_MS = 100

export class ClusterRun {
  private readonly plan: ClusterPlan
  private readonly shards: Shards
  private readonly wiretap = new Wiretap()
  private writers: Writer[] = []
  private healedAfterMs = 0

  constructor(plan: ClusterPlan, hooks: Hooks) {
    this.plan = plan
    this.shards = new Shards(plan.seed, plan.setup)
    for (const server of this.shards.servers) {
      server.onCreate = node => {
        hooks.created?.(node, server)
        this.wiretap.listenTo(node.cluster!)
      }
      // A node that cannot write its file does not start.
      server.onExit = () => this.shards.bootIn(server, 300)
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
      acknowledged: this.writers.reduce((sum, { acknowledged }) => sum + acknowledged.length, 0),
      lossAccepted: false,
    }
  }

  private toTheEnd(): void {
    const { shards, wiretap, plan } = this
    const { world } = shards.form()
    for (const key of shards.keys) shards.ask(shards.owner(key)!, `SADD ${key} first`)
    world.run(STEP_MS)
    this.writers = shards.keys.map(key => new Writer(shards, key, WRITER_PAUSE_MS))
    for (const { atMs, kind, ms, dice } of plan.faults) {
      world.time.after(atMs, () => {
        const done = CLUSTER_FAULTS[kind]({ shards, wiretap, dice: new SeededRandom(dice), ms })
        world.note('*', `FAULT ${kind}: ${done} (${ms} ms)`)
      })
    }
    world.run(Math.max(0, ...plan.faults.map(({ atMs, ms }) => atMs + ms)) + 1)
    world.note('*', 'the faults have ended')
    const end = world.time.now
    const before = this.writers.map(({ acknowledged }) => acknowledged.length)
    const starved = (): Writer | undefined =>
      this.writers.find((each, i) => each.acknowledged.length === before[i])
    this.await(() => shards.illness() ?? (starved() ? `no write to ${starved()!.key} is acknowledged` : null))
    this.healedAfterMs = world.time.now - end
    for (const writer of this.writers) writer.stop()
    this.await(() => (this.writers.every(({ isStopped }) => isStopped) ? null : 'a client hangs'))
    this.await(() => shards.illness() ?? this.difference())
    this.checkData()
  }

  /** Lets time pass until there is no problem any more. */
  private await(problem: () => string | null): void {
    const { world } = this.shards
    const start = world.time.now
    for (let wrong = problem(); wrong !== null; wrong = problem()) {
      const waited = world.time.now - start
      demand(waited < HEALING_MAX_MS, 'healing', () => `after ${HEALING_MAX_MS / 1000} s: ${wrong}`)
      if (waited >= HEALING_MAX_MS / 2 && waited < HEALING_MAX_MS / 2 + STEP_MS) this.coverMovedSlots()
      world.run(STEP_MS)
    }
  }

  /**
   * As in Redis, a slot is left without an owner if the node that has just taken it is replaced by a replica
   * that had not heard so. The operator then assigns it, as `redis-cli --cluster fix` would.
   */
  private coverMovedSlots(): void {
    const { shards } = this
    const heir = shards.owner(shards.keys[0]!)
    for (const slot of this.wiretap.moved.keys()) {
      const views = shards.servers.map(server => clusterOf(server).topology)
      if (heir === undefined || views.some(view => view.owner(slot) === view.myself)) continue
      demand(!this.isPlanned, 'planned', () => `slot ${slot} has no owner`)
      shards.command([heir, `CLUSTER SETSLOT ${slot} NODE ${idOf(heir)}`])
    }
  }

  private get isPlanned(): boolean {
    return this.plan.faults.every(({ kind }) => PLANNED.includes(kind))
  }

  private difference(): string | null {
    const { servers } = this.shards
    for (const { host, node } of servers) {
      const primary = servers.find(each => each.host === node.replication.link.host)?.node.server
      if (primary !== undefined && primary.replicationLog.end !== node.server.replicationLog.end) {
        return `${host} is behind its primary`
      }
    }
    return null
  }

  private checkData(): void {
    const { shards, plan } = this
    const isDurable = plan.setup.directives.includes('appendfsync always')
    for (const writer of this.writers) {
      const members = shards.ask(shards.owner(writer.key)!, `SMEMBERS ${writer.key}`) ?? ''
      const lost = this.isPlanned ? writer.missingFrom(members) : []
      demand(lost.length === 0, 'planned', () => `${writer.key} has lost ${lost.join(' ')}`)
      demand(
        !isDurable || members.includes('first'),
        'old data',
        () => `${writer.key} has lost its first member`,
      )
    }
    for (const { host, node } of shards.servers) {
      const keys = node.server.keyspace.keys()
      demand(keys <= 1, 'foreign data', () => `${host} has ${keys} keys`)
    }
  }
}
