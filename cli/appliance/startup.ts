/*
 * Brings the appliance from its files to where it serves. One that has been founded goes on without one
 * sentinel, and without one server of each shard, as it would if they ended later.
 */
import type { DeploymentMember } from '../../shared/replication/deployment.ts'
import { hasOwnPrimary } from '../../shared/replication/sites.ts'
import type { Info } from '../core/connect/info.ts'
import { isLoaded, SECTIONS } from '../core/deployment/gaps.ts'
import type { Member, Site } from '../core/deployment/model.ts'
import { generationOf } from '../core/deployment/model.ts'
import { question } from '../core/deployment/question.ts'
import { attempt } from '../core/errors/failure.ts'
import { Mistake } from '../core/errors/mistake.ts'
import { nowMs, sleep } from '../core/io/ports.ts'
import { configuredId, deploymentId } from '../core/local/identity.ts'
import { host, type Layout, type Node, type Program } from '../core/local/layout.ts'
import { BRIEFLY, membersFor } from '../core/local/members.ts'
import { type Settings, setting, type Words } from '../core/local/wording.ts'
import { type Operation, type OperationOptions, operate } from '../core/operation/operation.ts'
import { Patience, refuseAborted, until } from '../core/operation/patience.ts'
import { spelled } from '../core/output/hints.ts'
import { count, warn } from '../core/output/output.ts'
import { isWaiting } from '../core/sites/pair.ts'
import { hasSlots } from '../jobs/cluster/nodes.ts'
import { acceptingLoss, switchClusterMode } from '../jobs/cluster/quorum-writes.ts'
import { adopt, adoptIfDue } from '../jobs/cluster/records.ts'
import { shardRow } from '../jobs/cluster/report.ts'
import { acceptLoss } from '../jobs/failover/accept-loss.ts'
import { switchMode } from '../jobs/failover/switch-mode.ts'
import { found } from '../jobs/members/found.ts'
import { POLL_MS } from './attention.ts'
import { HALTED_LOOKS, startCluster } from './cluster-start.ts'
import { explainLock } from './logins.ts'
import { keepRecord, listOwn } from './membership.ts'
import type { Examination } from './observer.ts'
import { describeLosses, explainHalt } from './quorum-writes.ts'
import { resize } from './resize.ts'
import { pair } from './standby.ts'
import type { Supervisor } from './supervisor.ts'

const HEALTHY_WITHIN_MS = 60_000
/** Loading takes as long as the data demands. It is looked for so often, and renews the time. */
const LOADING_EVERY_MS = 20_000
const HISTORY_WITHIN_MS = 5000
const SILENT_INDEXING_POLLS = 15

interface Wishes {
  readonly settings: Settings
  readonly words: Words
  readonly quorumWrites?: string | undefined
  readonly acceptLoss?: boolean
  /** Its servers found a new sync set by themselves. */
  readonly cache: boolean
  /** The servers are meant to come back without their keys, so that is no loss to ask or tell about. */
  readonly startsEmpty: boolean
  /** The cluster is yet to get the number of shards in `settings`. */
  readonly resizes: boolean
  readonly standbyOf?: string
  readonly proxy: Program | undefined
  readonly formerProxyPort: number | undefined
}

/** A sync set cannot elect a leader until a loss is accepted. */
class Halted extends Mistake {}

export class Startup {
  /** `quorum-writes`, once it is healthy. */
  mode = 'no'
  awaitsSite = false
  /** The nodes that have ended during the start, with the report of that. */
  readonly absent = new Map<Program, string>()
  private readonly supervisor: Supervisor
  private readonly plan: Layout
  private readonly wishes: Wishes
  private readonly acceptsLoss: boolean
  private readonly members: DeploymentMember[]
  /** Warnings of writes that a loss of power may have cost. */
  losses: readonly string[] = []
  /** Why the start has to be given up. */
  private failure: string | undefined
  private isResizing: boolean
  private haltedLooks = 0
  /** Whether a server has started with a sync set. One that this start founds has nothing to lose. */
  private hadSet = false
  private hasRecord = false
  private wasHealthy = false

  constructor(supervisor: Supervisor, wishes: Wishes) {
    this.supervisor = supervisor
    this.plan = supervisor.plan
    this.wishes = wishes
    this.acceptsLoss = wishes.acceptLoss === true || wishes.startsEmpty
    this.members = membersFor([...this.plan.nodes, ...(wishes.proxy ? [wishes.proxy] : [])])
    this.isResizing = wishes.resizes
  }

  private get servers(): Node[] {
    return this.plan.nodes.filter(({ kind }) => kind === 'server')
  }

  get takesWrites(): boolean {
    return (this.supervisor.observer.siteRole ?? 'active') === 'active' && !this.awaitsSite
  }

  /** @throws Mistake if the nodes do not become healthy as wished, or the supervisor stops */
  async run(): Promise<void> {
    const { quorumWrites: mode, startsEmpty, standbyOf, settings, words } = this.wishes
    const { signal, observer, tell } = this.supervisor
    const isCluster = this.plan.shards > 0
    await this.startNodes().catch(async error => {
      if (!(error instanceof Halted)) throw error
      if (!this.acceptsLoss) throw new Mistake(explainHalt(settings, words))
      await this.operate<unknown>(isCluster ? acceptLosses : acceptLoss, {
        warn: startsEmpty ? () => {} : warn,
      })
      await this.settle()
    })
    // An appliance of an earlier release also serves if this fails. After a downgrade the servers still have
    // the record in their state, but the sentinels lack the ID.
    if (!this.hasRecord || (!isCluster && configuredId(this.plan) === undefined)) {
      const [id, members] = [deploymentId(this.plan), this.members]
      const failure = await (isCluster
        ? attempt(this.operate(op => adopt(op, id)))
        : this.onRecord(op => found(op, { id, members })))
      if (failure instanceof Mistake) tell(spelled(`the members are not recorded. ${failure.message}`))
      else tell('the members are recorded now')
      await this.settle()
    }
    // On the running servers, because their state files count for more than their configuration.
    if (mode !== undefined && mode !== this.mode) {
      const job = isCluster ? switchClusterMode : switchMode
      if (this.takesWrites) await this.operate<unknown>(op => job(op, mode), { title: 'quorum-writes' })
      else
        console.log(`${setting(words, 'quorumWrites', mode)} has no effect, since this site is not active.`)
      await this.settle()
    }
    if (standbyOf !== undefined && observer.siteRole === null) {
      await pair(this.plan.dataDirectory, standbyOf, signal)
      await this.settle()
    }
  }

  /** @throws Mistake if the cluster does not get the wished number of shards */
  async resize(): Promise<void> {
    const { supervisor } = this
    const { shards } = this.wishes.settings
    let tenths = 0
    const progress = (done: number, total: number): void => {
      const reached = Math.floor((10 * done) / total)
      if (reached > tenths) supervisor.tell(`${done} of ${total} slots have moved`)
      tenths = reached
    }
    // The steps of the jobs are for those who run them one by one.
    const tell = (line: string): void => {
      if (/^(Move | {2}Waiting)|evict|Trying again/.test(line)) supervisor.tell(spelled(line))
    }
    const title = shards < this.plan.shards ? 'cluster remove-shard' : 'cluster add-shard'
    console.log(`Changing the cluster to ${count(shards, 'shard')} while it serves ...`)
    const [absent] = this.absent.keys()
    if (absent !== undefined) throw new Mistake(`That needs every node, and ${absent.name} has failed.`)
    await this.operate(op => resize(op, supervisor, shards), { title, tell, progress })
    this.isResizing = false
    await this.settle()
  }

  /** Queries would wait. Without saved graphs that can take minutes, so there is no limit. */
  async awaitIndexes(): Promise<void> {
    for (let polls = 1; (await this.conditions()).has('indexing'); polls++) {
      if (polls === SILENT_INDEXING_POLLS) console.log('Building the search indexes ...')
      await sleep(POLL_MS)
    }
  }

  /** A script may send FLUSHALL at once. A large snapshot or a failing store does not hold up the start. */
  async awaitHistory(): Promise<void> {
    const servers = this.servers.filter(node => !this.supervisor.observer.isSpare(node))
    const lacksHistory = ({ info }: Member): boolean =>
      info?.role === 'primary' && info.backup?.isWorking === true && !info.backup.restorableMs
    const look = async () => (await this.ask(servers)).find(lacksHistory)?.where
    if (!this.awaitsSite) await attempt(until(look, { waitMs: HISTORY_WITHIN_MS, pollMs: POLL_MS }))
  }

  /** The servers come first: a sentinel that runs for a second before its primary considers it dead. */
  private async startNodes(): Promise<void> {
    const { plan, acceptsLoss, servers } = this
    for (const node of servers) this.start(node)
    await this.until(async () => {
      const members = await this.ask(servers)
      this.hadSet ||= members.some(each => generationOf(each) > 0)
      return this.silent(servers, members)
    })
    // A cluster would take a node that is down for one that has lost its files.
    if (plan.shards > 0 && this.absent.size === 0) {
      const isWhole = await this.operate(op => startCluster(op, plan, acceptsLoss, this.supervisor.tell))
      if (!isWhole && !this.wishes.cache) throw new Halted('A sync set has stopped.')
    }
    for (const node of plan.nodes) if (node.kind === 'sentinel') this.start(node)
    await this.settle()
  }

  private start(node: Node): void {
    const process = this.supervisor.start(node, why => {
      if (this.wasHealthy || this.absent.has(node)) return true
      const report = `${node.name} ${why}; its log ends with:\n${process.lastWords(12)}`
      if (this.absent.keys().some(({ kind, shard }) => kind === node.kind && shard === node.shard))
        this.failure ??= report
      this.absent.set(node, report)
      if (this.failure === undefined) console.log(`${report}\nTrying to go on without it.`)
      return this.failure === undefined
    })
  }

  private async settle(): Promise<void> {
    await this.until(() => this.problems())
    this.wasHealthy = true
    this.supervisor.keepSpares()
  }

  /** Waits until there are no problems. */
  private async until(look: () => Promise<readonly string[]>): Promise<void> {
    const { connections, signal } = this.supervisor
    const patience = new Patience({ signal, strict: true, waitMs: HEALTHY_WITHIN_MS, pollMs: POLL_MS / 2 })
    let [problems, lookedAtMs] = ['', nowMs()]
    const judge = async (): Promise<string | null> => {
      problems = (await look()).join(', ')
      refuseAborted(signal)
      if (this.failure !== undefined) throw new Mistake(this.failure)
      if (problems === '') return null
      const locked = this.plan.nodes.find(node => connections.locked.has(node))
      if (locked) throw new Mistake(explainLock(locked, this.wishes.settings, this.wishes.words))
      if (this.haltedLooks >= HALTED_LOOKS) throw new Halted(`Not healthy: ${problems}.`)
      if (this.haltedLooks > 0) await sleep(POLL_MS)
      if (nowMs() - lookedAtMs < LOADING_EVERY_MS) return problems
      lookedAtMs = nowMs()
      if (await this.isLoading()) patience.renew()
      return problems
    }
    await patience.until(judge, {
      gaveUp: () => `Not healthy within ${HEALTHY_WITHIN_MS / 1000} s: ${problems}.`,
    })
  }

  /** Also founds the deployment, when that is all that the nodes wait for. */
  private async problems(): Promise<readonly string[]> {
    const { observer } = this.supervisor
    const ofOthers = this.absent.size > 0 ? await this.problemsOfOthers() : null
    const seen = await attempt(observer.examine(this.isResizing))
    if (seen instanceof Mistake) return ofOthers ?? [seen.message]
    const { deployment, syncSets, problems, mayAct } = seen
    const states = syncSets.map(set => set?.state)
    // A node that is down may have the latest data.
    const isHalted = states.includes('halted') && mayAct && hasOwnPrimary(observer.siteRole) && !ofOthers
    this.haltedLooks = isHalted && this.hadSet && !this.wishes.cache ? this.haltedLooks + 1 : 0
    this.losses = describeLosses(syncSets)
    this.mode = [...new Set(syncSets.map(set => set?.mode ?? 'no'))].join(' and ')
    if (!deployment.isCluster) {
      const ofRecord = await this.keepSite(deployment, seen)
      return ofOthers ?? [...problems, ...ofRecord]
    }
    this.hasRecord = deployment.shards.filter(hasSlots).every(({ primary }) => primary.record !== null)
    if (states.includes('forming')) await this.operate(op => adoptIfDue(op, deployment))
    return ofOthers ?? problems
  }

  /** Returns what its record still lacks. */
  private async keepSite(site: Site, { problems, mayAct }: Examination): Promise<string[]> {
    const { pair, role, acting } = site
    const loaded = site.asked.filter(each => each.kind === 'server' && isLoaded(each))
    const infos = loaded.map(({ info }) => info!)
    const { formerProxyPort } = this.wishes
    const isPassive = pair !== null && role !== 'active'
    this.hasRecord = isPassive || infos.some(info => info.hasRecord)
    this.awaitsSite = !isPassive && loaded.some(isWaiting)
    if (isPassive) {
      this.mode = pair.charter.mode
      if (role !== 'standby' || problems.length > 0) return []
      // The active site keeps the record of its standby, and may be away.
      const failure = await this.onRecord(op => listOwn(op, pair.standby!.members, formerProxyPort))
      if (failure instanceof Mistake)
        this.supervisor.tell(spelled(`the new ports are not recorded. ${failure.message}`))
      return []
    }
    const change =
      mayAct && (await this.onRecord(op => keepRecord(op, infos, this.acceptsLoss, formerProxyPort)))
    if (change instanceof Mistake) return [change.message.replace(/\.$/, '')]
    return change || acting?.info?.deploymentState === 'recorded' ? ['the record is not confirmed'] : []
  }

  /** What keeps the nodes from serving without those that are absent. */
  private async problemsOfOthers(): Promise<string[]> {
    const { nodes } = this.plan
    const members = await this.ask(nodes)
    const problems = this.silent(nodes, members)
    const shardsWith = (fits: (info: Info) => unknown): number => {
      const isFit = (each: Member) => isLoaded(each) && each.info!.hasRecord && fits(each.info!)
      return new Set(nodes.filter((_, at) => isFit(members[at]!)).map(({ shard }) => shard)).size
    }
    const founded = shardsWith(() => true)
    const led = shardsWith(
      info => (info.role === 'primary' && info.isReady) || !hasOwnPrimary(info.site?.role),
    )
    if (problems.length === 0 && founded === 0) this.failure ??= this.absent.values().next().value
    return founded > led ? [...problems, 'a primary is missing'] : problems
  }

  private silent(nodes: readonly Node[], members: readonly Member[]): string[] {
    const silent = nodes.filter((node, at) => !isLoaded(members[at]!) && !this.absent.has(node))
    return silent.map(({ name }) => `${name} does not answer`)
  }

  /** The codes that any server reports. */
  private async conditions(): Promise<Set<string | undefined>> {
    return new Set((await this.ask(this.servers)).flatMap(({ info }) => info?.conditions ?? []))
  }

  private async isLoading(): Promise<boolean> {
    const codes = await this.conditions()
    return !codes.has('sync-refused') && ['loading', 'syncing', 'catching-up'].some(code => codes.has(code))
  }

  private ask(nodes: readonly Node[]): Promise<Member[]> {
    const { pool } = this.supervisor.connections
    return Promise.all(nodes.map(node => question(pool, { ...node, host }, { sections: SECTIONS })))
  }

  private onRecord<T>(job: (op: Operation) => Promise<T>): Promise<T | Mistake> {
    return attempt(this.operate(job, { ...BRIEFLY, seeds: this.members }))
  }

  private operate<T>(job: (op: Operation) => Promise<T>, options?: OperationOptions): Promise<T> {
    const { connections, observer, signal } = this.supervisor
    const { target } = connections.pool
    // The servers of a standby give their login to the active site too.
    const login = observer.siteRole === 'standby' && connections.taken.get(this.servers[0])
    const timeoutMs = this.plan.shards > 0 ? target.patienceMs : target.timeoutMs
    return operate({ ...target, timeoutMs, spareLogins: login ? [login] : [] }, { signal, ...options }, job)
  }
}

/** Lets every halted sync set of a cluster go on with its latest data. */
async function acceptLosses(op: Operation): Promise<void> {
  const cluster = await op.cluster()
  const halted = cluster.shards.filter(shard => shardRow(cluster, shard).quorumWrites?.state === 'halted')
  await op.perform(halted.map(shard => acceptingLoss(op, cluster, shard)))
}
