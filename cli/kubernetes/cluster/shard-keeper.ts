/**
 * The manager's part that makes a cluster be what its StatefulSets say. It has no state. Each round asks the
 * Kubernetes API and all pods, and takes one step (next-step.ts) with the operations of `holdfast cluster`,
 * so it may be killed at any moment.
 */
import type { Peer } from '../../../shared/io/net/conversation.ts'
import { Connections } from '../../core/deployment/connections.ts'
import type { Contact } from '../../core/deployment/model.ts'
import { question } from '../../core/deployment/question.ts'
import { attempt } from '../../core/errors/failure.ts'
import { asMistake, Mistake } from '../../core/errors/mistake.ts'
import { nowMs } from '../../core/io/ports.ts'
import { Operation, type OperationOptions, operate } from '../../core/operation/operation.ts'
import { addShard, create } from '../../jobs/cluster/grow.ts'
import { replaceShard } from '../../jobs/cluster/lost-slots.ts'
import { shardWith } from '../../jobs/cluster/nodes.ts'
import { changeShard, recordShard } from '../../jobs/cluster/records.ts'
import { reshard } from '../../jobs/cluster/reshard.ts'
import { removeNodes } from '../../jobs/cluster/shrink.ts'
import { targetOf } from '../access.ts'
import { Api } from '../api.ts'
import { Roster } from '../members/roster.ts'
import { wantedOf } from '../members/wanted.ts'
import { readSecret, required, requiredNumber } from '../pod.ts'
import { type Inventory, inventoryOf } from './inventory.ts'
import { nextStep, type Step, withoutLoss } from './next-step.ts'
import type { Repair } from './repairs.ts'
import { type ShardSet, StatefulSets } from './stateful-sets.ts'

/** The pause before the next round. */
const PAUSE_MS = { working: 200, waiting: 1000, resting: 2000 }
/** A longer operation is interrupted for a round, so that pods are looked after during a resharding too. */
const OPERATION_MS = 60_000
/** After an operation has failed; it doubles with each further failure. */
const RETRY_MS = { first: 1000, most: 60_000 }
/** How long the cluster has to elect a primary by itself. */
const PROMOTE_AFTER_MS = 3000

/** The command under whose name the journal tells an operation, and what /readyz says meanwhile. */
const TASKS: Partial<Record<Step['kind'], readonly [title: string, pending: string]>> = {
  create: ['cluster create', 'The cluster is being formed.'],
  replace: ['cluster fix', 'A shard without data is beginning anew.'],
  record: ['members', 'A shard is recording its members.'],
  balance: ['cluster rebalance', 'Slots are being moved.'],
  remove: ['cluster remove-shard', 'Slots are being moved.'],
}

type Log = (text: string) => void

export class ShardKeeper {
  /** What is left to do, or what that waits for; null if nothing. */
  pending: string | null = 'The manager is starting.'
  /** The size that the values give each StatefulSet. Another one is not going to last. */
  wantedSizes: Readonly<Record<string, number>> = {}
  /** The mark of the founding is still that of the servers from which the release is to move. */
  isNew = false
  private readonly env: NodeJS.ProcessEnv
  private readonly log: Log
  private readonly shards: number
  private readonly domain: string
  private readonly port: number
  private readonly sets: StatefulSets
  private readonly roster: Roster
  /** Its connections are kept while all is well. */
  private asking: Operation | null = null
  /** Since when each promotion has been due without a break, by its sentence. */
  private dueSince = new Map<string, number>()
  /** The secret of the bus that each process has been given, by its run ID. */
  private secrets = new Map<string, string>()
  private failure: { why: string; count: number; retryAt: number } | null = null
  private lastLine = ''

  constructor(env: NodeJS.ProcessEnv, log: Log) {
    this.env = env
    this.log = log
    this.shards = requiredNumber(env, 'HOLDFAST_SHARDS')
    this.domain = required(env, 'HOLDFAST_DOMAIN')
    this.port = requiredNumber(env, 'HOLDFAST_PORT')
    const [namespace, fullname] = [required(env, 'POD_NAMESPACE'), required(env, 'HOLDFAST_FULLNAME')]
    this.sets = new StatefulSets(new Api(env), namespace, fullname)
    this.roster = new Roster(env)
  }

  /** Returns the pause before the next one. */
  async round(): Promise<number> {
    const pauseMs = await this.act().catch((error: unknown) => this.wait(asMistake(error).message))
    if (pauseMs === PAUSE_MS.resting) return pauseMs
    this.asking?.connections.close()
    this.asking = null
    return pauseMs
  }

  private async act(): Promise<number> {
    const sets = await this.currentSets()
    const inventory = await this.ask(sets)
    await this.spreadSecret(inventory)
    const { mark: read } = await this.roster.read()
    const mark = this.isNew && read === 'set' ? 'unknown' : read
    const next = nextStep(inventory, sets, this.shards, mark === 'unset')
    const step = mark === 'set' ? withoutLoss(next, this.roster.remedy) : next
    const repairs = this.dueRepairs(step.kind === 'repair' ? step.repairs : [])
    switch (step.kind) {
      case 'rest':
        if (mark === 'unset') await this.roster.setMark()
        this.pending = null
        this.failure = null
        this.tell(`The cluster is whole: ${sets.length} shards, ${inventory.members.length} pods.`)
        return PAUSE_MS.resting
      case 'wait':
        return this.wait(step.why)
      case 'repair':
        this.pending = step.why
        for (const repair of repairs) await this.repair(repair)
        return repairs.length > 0 ? PAUSE_MS.working : this.wait(step.why)
      case 'delete':
        // The release may have changed while the pods were asked.
        await this.currentSets()
        for (const set of step.sets) {
          await this.sets.delete(set)
          this.tell(`${set.name} has no slots, and is deleted.`)
        }
        return PAUSE_MS.working
      default:
        return this.operate(inventory, step)
    }
  }

  private async currentSets(): Promise<readonly ShardSet[]> {
    const { shards, sets } = await this.sets.read()
    const asWanted = (set: ShardSet): ShardSet => {
      const voters = this.wantedSizes[set.name]
      return { ...set, size: Math.max(set.size, voters ?? 0), voters }
    }
    if (shards === this.shards) return sets.map(asWanted)
    throw new Mistake(`This manager is for ${this.shards} shards, the StatefulSets for ${shards ?? 'none'}.`)
  }

  private podsOf(shard: ShardSet): (Contact<'server'> & { name: string; shard: ShardSet })[] {
    return Array.from({ length: shard.size }, (_, ordinal) => {
      const name = `${shard.name}-${ordinal}`
      return { name, shard, kind: 'server', host: `${name}.${this.domain}`, port: this.port }
    })
  }

  private async ask(sets: readonly ShardSet[]): Promise<Inventory> {
    const asking = (this.asking ??= new Operation(new Connections(targetOf(this.env, [])), {}))
    const pods = sets.flatMap(set => this.podsOf(set))
    const asked = pods.map(async pod => ({ ...pod, ...(await question(asking.connections, pod)) }))
    return inventoryOf(await Promise.all(asked))
  }

  /** A pod reads the secret only when it starts, so after a change it could not reach the older ones. */
  private async spreadSecret({ heard }: Inventory): Promise<void> {
    const secret = readSecret(this.env, 'HOLDFAST_CLUSTER_SECRET_FILE')
    const given = new Map<string, string>()
    for (const pod of heard) {
      const run = pod.info!.runId!
      if (this.secrets.get(run) !== secret) {
        const refusal = await this.asking!.errorOf(pod, 'CONFIG', 'SET', 'cluster-secret', secret)
        if (refusal !== null)
          this.tell(`${pod.name} keeps the secret that it started with: it refuses CONFIG SET.`)
      }
      given.set(run, secret)
    }
    this.secrets = given
  }

  private dueRepairs(repairs: readonly Repair[]): Repair[] {
    const now = nowMs()
    const promotions = repairs.filter(({ isPromotion }) => isPromotion)
    this.dueSince = new Map(promotions.map(({ why }) => [why, this.dueSince.get(why) ?? now]))
    // One at a time: two without a vote would take the same epoch.
    const due = promotions.find(({ why }) => now - this.dueSince.get(why)! >= PROMOTE_AFTER_MS)
    if (due !== undefined) this.dueSince.delete(due.why)
    return repairs.filter(repair => !repair.isPromotion || repair === due)
  }

  /** One that fails does not hold up the others. */
  private async repair({ pod, command, why }: Repair): Promise<void> {
    const failure = await attempt(this.asking!.ask(pod, 'CLUSTER', ...command))
    if (failure instanceof Mistake) this.tell(failure.message)
    else if (why !== '') this.tell(why)
  }

  private async operate(inventory: Inventory, step: Step): Promise<number> {
    if (this.failure !== null && nowMs() < this.failure.retryAt) return this.wait(this.failure.why)
    const [title, pending] = TASKS[step.kind]!
    this.pending = pending
    const seeds = step.kind === 'create' ? this.podsOf(step.sets[0]!) : inventory.members
    const signal = AbortSignal.timeout(OPERATION_MS)
    const options: OperationOptions = {
      title,
      signal,
      waitMs: OPERATION_MS / 4,
      gaveUp: lack => lack,
      tell: line => this.tell(line),
      warn: line => this.tell(line),
      progress: (done, total) => this.tell(`${total - done} slots are left to move.`),
    }
    const failure = await attempt(operate(targetOf(this.env, seeds), options, op => this.perform(op, step)))
    if (!(failure instanceof Mistake) || signal.aborted) {
      this.failure = null
      return PAUSE_MS.working
    }
    const count = (this.failure?.count ?? 0) + 1
    const retryAt = nowMs() + Math.min(RETRY_MS.most, RETRY_MS.first * 2 ** (count - 1))
    this.failure = { why: failure.message, count, retryAt }
    return this.wait(failure.message)
  }

  private async perform(op: Operation, step: Step): Promise<void> {
    const addressesOf = (set: ShardSet): Peer[] => this.podsOf(set)
    if (step.kind === 'create') await create(op, step.sets.map(addressesOf))
    else if (step.kind === 'remove') await removeNodes(op, step.leaving)
    else if (step.kind === 'replace') {
      op.tell(`${step.why}: its slots begin empty.`)
      await replaceShard(op, step.shard, step.pods)
    } else if (step.kind === 'record') {
      await recordShard(op, step.primary)
      const shard = shardWith(await op.cluster(), step.primary)
      await changeShard(op, shard, present => wantedOf(present, step.pods))
    } else if (step.kind === 'balance') {
      const weights = new Map(step.leaving.map(id => [id, 0]))
      for (const set of step.sets) weights.set(await addShard(op, addressesOf(set)), 1)
      await reshard(op, weights)
    }
  }

  private wait(why: string): number {
    this.pending = this.shortened(why)
    this.tell(`Waiting: ${why}`)
    return PAUSE_MS.waiting
  }

  private tell(line: string): void {
    if (line !== this.lastLine) this.log(this.shortened(line))
    this.lastLine = line
  }

  private shortened(text: string): string {
    return text.replaceAll(`.${this.domain}:${this.port}`, '')
  }
}
