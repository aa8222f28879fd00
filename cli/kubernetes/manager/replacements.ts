/** What the manager does to pods: it evicts outdated and stacked ones, and keeps their number. */
import { sleep } from '../../core/io/ports.ts'
import type { Api } from '../api.ts'
import { infoOf } from '../contact.ts'
import { readCredentials, required, requiredNumber } from '../pod.ts'
import type { State } from '../state/state.ts'
import { Lasting } from './lasting.ts'
import { Placement } from './placement.ts'
import type { Wish } from './wish.ts'
import type { ReleasePod, Workload, Workloads } from './workloads.ts'

/** The wish changes before the workloads do. */
const WRONG_SIZE_MS = 2500
/** Kubernetes has seen a change of a size by then. */
const NOTICED_MS = 1000

/**
 * How many servers a shard must keep until its sync set has shrunk. Helm refuses fewer, but a rendering that
 * does not see the cluster cannot, and Kubernetes may then remove the pods before the record has changed.
 * @param voters the size of the sync set; 0 without quorum writes
 */
export function sizeFor(wanted: number, voters: number): number {
  return Math.max(wanted, Math.floor(voters / 2) + 1)
}

export class Replacements {
  private readonly env: NodeJS.ProcessEnv
  private readonly api: Api
  private readonly namespace: string
  private readonly tell: (text: string) => Promise<void>
  private readonly placement = new Placement()
  private readonly wrong = new Lasting()
  /** How many pods of proxies the last round has seen. A manager that starts may have missed one's end. */
  private proxies = Number.POSITIVE_INFINITY

  constructor(env: NodeJS.ProcessEnv, api: Api, tell: (text: string) => Promise<void>) {
    this.env = env
    this.api = api
    this.namespace = required(env, 'POD_NAMESPACE')
    this.tell = tell
  }

  /**
   * Gives each workload the size of the values, whoever has scaled it. It leaves one that has no pods, which
   * is how a person stops a release, and proxies that an autoscaler has scaled.
   * @param voters null while unknown, and then no server is removed
   * @returns whether the servers are more than the values say
   */
  async keepSizes(state: State, wish: Wish, { sets }: Workloads, voters: number | null): Promise<boolean> {
    const needs = (wanted: number): number => sizeFor(wanted, voters ?? 0)
    const isScaledUp =
      voters === null ? state.isScaledUp : Object.values(wish.servers).some(n => needs(n) > n)
    for (const { name, kind, size: present, isAutoscaled } of sets) {
      const wanted = (wish.sizes ?? wish.servers)[name] ?? present
      const isOfServers = name in wish.servers
      const size = isOfServers ? Math.max(needs(wanted), voters === null ? present : 0) : wanted
      const isLeft = present === 0 || (isAutoscaled && kind === 'deployment')
      if (!this.wrong.has(name, size !== present && !isLeft, isScaledUp ? 0 : WRONG_SIZE_MS)) continue
      await this.scale({ name, kind }, size)
      const byValues = state.isScaledUp ? '' : ` from ${present}, as the chart's values say`
      const why =
        size > wanted
          ? `, because its sync set of ${voters} would lose its majority with ${wanted}`
          : byValues
      await this.tell(`${name} is scaled to ${size}${why}.`)
    }
    return isScaledUp
  }

  /**
   * After a move to shards, stops the servers and sentinels that the manifests still have. Whoever applies
   * rendered ones would start them again, so this then returns what the user has to do.
   */
  async stopFormer({ former, revision }: Wish, { sets }: Workloads): Promise<string | null> {
    if (former === undefined) return null
    if (revision === 0) return 'The release has moved to shards. Remove cluster.growth.enabled, and prune.'
    for (const set of sets) {
      if (set.kind !== 'statefulset' || set.size === 0 || !(set.name in former.sizes!)) continue
      await this.scale(set, 0)
      await this.tell(`${set.name} is stopped, and the next upgrade removes it.`)
    }
    return null
  }

  /**
   * Under a full quota, a new proxy fits only when an old one has gone. Kubernetes has tried so often by then
   * that it waits for minutes. Another size, for a moment, makes it try at once.
   */
  async retryProxies({ sets, lives }: Workloads): Promise<void> {
    const before = this.proxies
    this.proxies = lives.filter(({ component }) => component === 'proxy').length
    const set = sets.find(
      ({ kind, shortage, isAutoscaled }) => kind === 'deployment' && shortage && !isAutoscaled,
    )
    if (set === undefined || this.proxies >= before) return
    await this.scale(set, set.size + 1)
    await sleep(NOTICED_MS)
    await this.scale(set, set.size)
  }

  /** One at a time, and only while all are ready. An outdated pod that is not ready is of no use anyway. */
  async evictOne(state: State, wish: Wish, { pods, rollout }: Workloads, isStalled: boolean): Promise<void> {
    const outdated = pods.filter(
      pod => state.outdated.includes(pod.uid) && wish.evicted.includes(pod.component),
    )
    const unready = outdated.find(({ isReady }) => !isReady)
    if (rollout !== null) return isStalled && unready ? this.evict('', unready) : undefined
    if (outdated.length > 0) return this.evict('', await this.leastNeeded(outdated))
    const used = pods.filter(({ component }) => component !== 'proxy' || state.usesProxy)
    if (used.some(({ isReady }) => !isReady)) return
    const stack = this.placement.due(wish.spreads, state.places, used, Date.now())
    if (stack !== null) await this.evict(`${stack.why} `, await this.leastNeeded(stack.pods))
  }

  /** A primary is the last choice, although it would hand over. */
  private async leastNeeded(pods: readonly ReleasePod[]): Promise<ReleasePod> {
    const { env } = this
    const isPrimary = async ({ component, name }: ReleasePod): Promise<boolean> => {
      const peer = { host: `${name}.${env.HOLDFAST_DOMAIN}`, port: requiredNumber(env, 'HOLDFAST_PORT') }
      return component === 'server' && (await infoOf(readCredentials(env), peer)).role === 'primary'
    }
    const roles = await Promise.all(pods.map(isPrimary))
    return pods.findLast((_, at) => !roles[at]) ?? pods[0]!
  }

  private async scale({ name, kind }: Pick<Workload, 'name' | 'kind'>, replicas: number): Promise<void> {
    const path = `/apis/apps/v1/namespaces/${this.namespace}/${kind}s/${name}/scale?fieldManager=holdfast`
    await this.api.ask('PATCH', path, { spec: { replicas } })
  }

  private async evict(why: string, { name }: ReleasePod): Promise<void> {
    await this.api.evict(this.namespace, name)
    await this.tell(`${why}${name} is replaced.`)
  }
}
