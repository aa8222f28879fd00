/*
 * What the supervisor knows of the roles of its nodes. During the start it takes whole surveys. Afterwards it
 * asks each node as little as it can: the sentinels whom they name, or the nodes of a cluster what they are.
 */
import { type Fields, parsePairs } from '../../shared/health/fields.ts'
import { isAdvisory, type Problem } from '../../shared/health/verdict.ts'
import { hasOwnPrimary, type SiteRole } from '../../shared/replication/sites.ts'
import type { SyncSetSummary } from '../../shared/replication/sync-set-summary.ts'
import { readClusterInfo, readInfo } from '../core/connect/info.ts'
import { findGaps } from '../core/deployment/gaps.ts'
import type { Cluster, Deployment } from '../core/deployment/model.ts'
import { surveyCluster } from '../core/deployment/survey.ts'
import { host, type Layout, masterName, type Node, type Program } from '../core/local/layout.ts'
import { spelled } from '../core/output/hints.ts'
import { STANDING } from '../core/sites/words.ts'
import { hasSlots, isHeard } from '../jobs/cluster/nodes.ts'
import { clusterProblems } from '../jobs/cluster/problems.ts'
import { shardRow } from '../jobs/cluster/report.ts'
import { memberOf } from './cluster-start.ts'
import type { NodeConnections } from './node-connections.ts'

export interface Examination {
  readonly deployment: Deployment
  /** One phrase per problem; empty when everything is well. */
  readonly problems: readonly string[]
  /** Of each shard; null without quorum writes. */
  readonly syncSets: readonly (SyncSetSummary | null)[]
  /** All answer who are needed to found the deployment, or to accept a loss. */
  readonly mayAct: boolean
}

/** Problems that waiting does not cure, and with which the cluster serves. */
const TOLERATED = [
  'too-few-shards',
  'not-recorded',
  'not-a-member',
  'fragile',
  'primaries-gathered',
  'no-slots',
  'open-slots',
  'nobody-promotable',
  'out-of-memory',
  'max-clients',
  'writes-paused',
  'backup-failing',
  'backup-gap',
  'backup-window-short',
]

/** The problems for which the start of a cluster waits. A missing record is made only afterwards. */
export function obstaclesIn(cluster: Cluster): Problem[] {
  const unrecorded = cluster.shards.filter(({ record }) => record === null).flatMap(({ servers }) => servers)
  const lacksRecord = ({ code, address }: Problem): boolean =>
    code === 'sync-set-trouble' && unrecorded.some(({ where }) => where === address)
  return clusterProblems(cluster).filter(
    each => !isAdvisory(each) && !TOLERATED.includes(each.code) && !lacksRecord(each),
  )
}

export class Observer {
  /** Null without a second site. */
  siteRole: SiteRole | null = null
  primaries = new Set<Program>()
  private readonly plan: Layout
  private readonly connections: NodeConnections
  private readonly tell: (what: string) => void
  /** In a cluster, those that have been seen as replicas since they last were primaries. */
  private replicas = new Set<Program>()
  /** SENTINEL MASTER of each sentinel that replies, with the port that it gives to clients. */
  private readonly views = new Map<Node, Fields>()
  /** Of the primary that the sentinels name, which may be none of our nodes. */
  private namedPort: number | undefined
  /** Of each shard's primary. */
  private readonly diedAtMs = new Map<Node['shard'], number>()

  constructor(plan: Layout, connections: NodeConnections, tell: (what: string) => void) {
    this.plan = plan
    this.connections = connections
    this.tell = tell
  }

  /**
   * @param isResizing the shards without slots may be half joined or half removed, and do not count
   * @throws Mistake if no node of a cluster answers
   */
  async examine(isResizing = false): Promise<Examination> {
    const { nodes, shards } = this.plan
    if (shards === 0) {
      const { site, problems, primary, syncSet, allAnswer } = await findGaps(this.connections.pool, nodes)
      this.primaries = new Set(primary && [primary])
      this.namedPort = primary?.port
      this.siteRole = site.role
      return { deployment: site, problems, syncSets: [syncSet], mayAct: allAnswer }
    }
    const cluster = await surveyCluster(this.connections.pool)
    this.primaries = new Set(nodes.filter(node => memberOf(cluster, node)?.line.primary === null))
    this.replicas = new Set(nodes.filter(node => memberOf(cluster, node)?.line.primary))
    const own = [null, ...nodes.map(({ port }) => `${host}:${port}`)]
    const serving = cluster.shards.filter(hasSlots)
    const judged = isResizing
      ? { ...cluster, shards: serving, nodes: serving.flatMap(({ servers }) => servers) }
      : cluster
    const problems = obstaclesIn(judged)
      .filter(({ address }) => own.includes(address))
      .map(({ message }) => message.replace(/\.$/, ''))
    // A former primary that is down looks like a shard of its own.
    const syncSets = judged.shards
      .filter(shard => hasSlots(shard) || isHeard(shard.primary))
      .map(shard => shardRow(cluster, shard).quorumWrites)
    return { deployment: cluster, problems, syncSets, mayAct: true }
  }

  /** It runs, but has been removed from the cluster. */
  isSpare(node: Program): boolean {
    return node.shard !== undefined && !this.primaries.has(node) && !this.replicas.has(node)
  }

  died(node: Program): void {
    if (this.primaries.has(node)) this.diedAtMs.set(node.shard, performance.now())
  }

  /**
   * Asks one node, for as long as it takes, and tells of a new primary.
   * @returns `is back as a replica` when a returning node has found its place
   * @throws Mistake if it is down
   */
  async look(node: Node, isReturning: boolean): Promise<string | undefined> {
    if (node.kind === 'sentinel') await this.askSentinel(node)
    else if (node.shard !== undefined) await this.askClusterNode(node, isReturning)
    else await this.connections.ask(node, ['PING'])
    return isReturning ? this.greeting(node) : undefined
  }

  private async greeting(node: Node): Promise<string | undefined> {
    if (!hasOwnPrimary(this.siteRole)) return 'is back'
    if (node.kind === 'sentinel')
      return Number(this.views.get(node)?.port) === this.namedPort ? 'is back' : undefined
    const { role, isReady, followers } = readInfo(await this.textOf(node, 'INFO', 'replication', 'health'))
    if (!isReady) return undefined
    if (role !== 'primary') return 'is back as a replica'
    // In a cluster nobody follows a primary that has been replaced.
    const isFollowed = node.shard !== undefined && followers > 0
    return this.primaries.has(node) || isFollowed ? 'is back as a primary' : undefined
  }

  /** A primary that returns takes itself for one until it hears of its successor. */
  private async askClusterNode(node: Node, isReturning: boolean): Promise<void> {
    const { role, isLoading } = readInfo(await this.textOf(node, 'INFO', 'replication', 'persistence'))
    if (role === null || isLoading) return
    if (role !== 'primary') {
      this.replicas.add(node)
      this.primaries.delete(node)
    } else if (!isReturning && this.replicas.delete(node)) {
      // A replica that is reset becomes a primary too.
      const { isAlone } = readClusterInfo(await this.textOf(node, 'CLUSTER', 'INFO'))
      if (isAlone) this.tell(`${node.name} has left the cluster`)
      else this.promoted(node, `${node.name} (${host}:${node.port}) is the primary of shard ${node.shard}`)
    }
  }

  private async askSentinel(node: Node): Promise<void> {
    const requests = ['GET-MASTER-ADDR-BY-NAME', 'MASTER'].map(what => ['SENTINEL', what, masterName])
    const replies = this.connections.ask(node, ...requests)
    const [address, row] = await replies.catch(() => [])
    if (Array.isArray(row))
      this.views.set(node, { ...parsePairs(row), port: (address as string[] | null)?.[1] })
    else this.views.delete(node)
    this.sawSite()
    if (hasOwnPrimary(this.siteRole)) this.sawPrimary()
    await replies
  }

  private sawSite(): void {
    const role = this.mostSay([...this.views.values()], 'site-role') as SiteRole | undefined
    if (role === undefined || role === this.siteRole) return
    this.siteRole = role
    this.tell(spelled(`this site ${STANDING[role]}`))
    if (hasOwnPrimary(role)) return
    this.primaries.clear()
    this.namedPort = undefined
  }

  /** Until most sentinels name a primary at the newest epoch, its failover may still fail. */
  private sawPrimary(): void {
    const views = [...this.views.values()].filter(view => hasOwnPrimary(view['site-role']))
    const epoch = Math.max(...views.map(view => Number(view['config-epoch'])))
    const newest = views.filter(view => Number(view['config-epoch']) === epoch)
    const port = Number(this.mostSay(newest, 'port'))
    if (!port || port === this.namedPort) return
    this.namedPort = port
    const node = this.plan.nodes.find(each => each.port === port)
    this.promoted(node, `the sentinels name ${node?.name ?? 'a stranger'} (${host}:${port}) as the primary`)
  }

  private mostSay(views: readonly Fields[], field: string): string | undefined {
    const half = this.plan.nodes.filter(({ kind }) => kind === 'sentinel').length / 2
    return views.find(view => views.filter(other => other[field] === view[field]).length > half)?.[field]
  }

  private promoted(node: Node | undefined, news: string): void {
    for (const other of this.primaries) if (other.shard === node?.shard) this.primaries.delete(other)
    if (node !== undefined) this.primaries.add(node)
    const diedAtMs = this.diedAtMs.get(node?.shard)
    this.diedAtMs.delete(node?.shard)
    const seconds = diedAtMs && ((performance.now() - diedAtMs) / 1000).toFixed(1)
    this.tell(seconds ? `${news}, ${seconds} s after the death of the last one` : news)
  }

  /** Empty if the node declines. */
  private async textOf(node: Node, ...words: string[]): Promise<string> {
    const [reply] = await this.connections.ask(node, words)
    return typeof reply === 'string' ? reply : ''
  }
}
