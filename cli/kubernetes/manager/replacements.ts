/** What the manager does to pods: it evicts outdated and stacked ones, and keeps a majority of servers. */
import type { Api } from '../api.ts'
import { infoOf } from '../contact.ts'
import { readCredentials, required, requiredNumber } from '../pod.ts'
import type { State } from '../state/state.ts'
import { Placement } from './placement.ts'
import type { Wish } from './wish.ts'
import type { ReleasePod, Workloads } from './workloads.ts'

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

  constructor(env: NodeJS.ProcessEnv, api: Api, tell: (text: string) => Promise<void>) {
    this.env = env
    this.api = api
    this.namespace = required(env, 'POD_NAMESPACE')
    this.tell = tell
  }

  /** Returns whether the servers are more than the values say. It leaves `kubectl scale` alone otherwise. */
  async keepMajority(state: State, wish: Wish, { sizes }: Workloads, voters: number): Promise<boolean> {
    const sets = Object.entries(wish.servers).map(([name, wanted]) => ({
      name,
      wanted,
      size: sizeFor(wanted, voters),
    }))
    const isScaledUp = sets.some(({ wanted, size }) => size > wanted)
    if (!isScaledUp && !state.isScaledUp) return false
    for (const { name, wanted, size } of sets.filter(set => sizes.get(set.name) !== set.size)) {
      const path = `/apis/apps/v1/namespaces/${this.namespace}/statefulsets/${name}/scale`
      await this.api.ask('PATCH', path, { spec: { replicas: size } })
      const why =
        size > wanted ? `, because its sync set of ${voters} would lose its majority with ${wanted}` : ''
      await this.tell(`${name} is scaled to ${size}${why}.`)
    }
    return isScaledUp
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

  private async evict(why: string, { name }: ReleasePod): Promise<void> {
    await this.api.evict(this.namespace, name)
    await this.tell(`${why}${name} is replaced.`)
  }
}
