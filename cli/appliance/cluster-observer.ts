/*
 * The roles in an appliance that is a cluster. The first run forms it. Later runs only put nodes back that
 * have lost their directories, so what `holdfast cluster` has changed meanwhile stays.
 */
import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { SLOT_COUNT } from '../../shared/bytes/key-slot.ts'
import { isAdvisory } from '../../shared/health/verdict.ts'
import { summarizeSyncSet } from '../../shared/replication/sync-set-summary.ts'
import { addReplica, create } from '../cluster/grow.ts'
import { LiveCluster } from '../cluster/live-cluster.ts'
import { replaceShard } from '../cluster/lost-slots.ts'
import { clusterProblems } from '../cluster/problems.ts'
import { acceptShardLoss, switchClusterMode } from '../cluster/quorum-writes.ts'
import { adopt, adoptIfDue } from '../cluster/records.ts'
import { shardRow, suspectersOf } from '../cluster/report.ts'
import { removeNodes } from '../cluster/shrink.ts'
import {
  type ClusterView,
  heardFrom,
  membersOf,
  type NodeView,
  type Shard,
  shardOf,
  slotsText,
} from '../cluster/view.ts'
import { Mistake } from '../mistake.ts'
import { parseInfo } from '../tools/connect/fields.ts'
import { attempt } from '../tools/failure.ts'
import { newNodeMark } from './directory.ts'
import { askServer } from './health.ts'
import { host, type Layout, type Node } from './layout.ts'
import {
  afterDeath,
  type Condition,
  HALTED_LOOKS,
  type Observer,
  POLL_MS,
  type Tell,
  targetOf,
  WAIT_SECONDS,
} from './observer.ts'
import type { Probe } from './probe.ts'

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

/** A node gives a manual failover up after five seconds. */
const FORCE_AGAIN_MS = 6000

const addressOf = ({ port }: Node) => ({ host, port })

export class ClusterObserver implements Observer {
  private readonly nodes: Node[]
  private readonly formedPath: string
  private readonly tell: Tell
  private readonly probes: readonly Probe[]
  private readonly primaries = new Set<Node>()
  /** Those that have been seen as replicas since they last were primaries. */
  private readonly replicas = new Set<Node>()
  /** By shard. */
  private readonly diedAtMs = new Map<Node['shard'], number>()

  constructor({ nodes, dataDirectory }: Layout, tell: Tell, probes: readonly Probe[] = []) {
    this.probes = probes
    this.nodes = nodes
    this.formedPath = join(dataDirectory, 'formed')
    this.tell = tell
  }

  private async use<T>(work: (cluster: LiveCluster) => Promise<T>, signal?: AbortSignal): Promise<T> {
    const target = targetOf(this.nodes, this.probes)
    const cluster = new LiveCluster({ ...target, timeoutMs: target.patienceMs }, signal && { signal })
    try {
      return await work(cluster)
    } finally {
      cluster.close()
    }
  }

  prepare(signal: AbortSignal, acceptsLoss: boolean): Promise<boolean> {
    return this.use(async cluster => {
      await this.untilLoaded(cluster)
      if (!existsSync(this.formedPath)) await this.form(cluster)
      else if (!(await this.rejoin(cluster, acceptsLoss))) return false
      for (const node of this.nodes) rmSync(newNodeMark(node), { force: true })
      return true
    }, signal)
  }

  private async form(cluster: LiveCluster): Promise<void> {
    const shards = [...Map.groupBy(this.nodes, ({ shard }) => shard).values()]
    await create(
      cluster,
      shards.map(nodes => nodes.map(addressOf)),
    )
    writeFileSync(this.formedPath, '')
  }

  /** While a node loads it does not say who it is, so a blank one would pass for its former self. */
  private untilLoaded(cluster: LiveCluster): Promise<void> {
    return cluster.until(async () => {
      for (const node of this.nodes) {
        const answer = await attempt(cluster.question(addressOf(node)))
        if (answer instanceof Mistake) return { lacks: `${node.name} does not answer` }
        if (answer.info.loading === '1') return { lacks: `${node.name} is loading`, isBusy: true }
      }
      return null
    })
  }

  /** A node without its files has a new ID, and its former self is a ghost that never answers. */
  private async rejoin(cluster: LiveCluster, acceptsLoss: boolean): Promise<boolean> {
    const view = await cluster.read()
    const isOurs = ({ line }: NodeView) => [0, ...this.nodes.map(({ port }) => port)].includes(line.tcpPort)
    const ghosts = view.nodes.filter(node => node.answer instanceof Mistake && isOurs(node))
    const lost = view.shards.filter(
      shard => shard.slots.length > 0 && membersOf(shard).every(node => ghosts.includes(node)),
    )
    const isAllLost = view.unassigned.length === SLOT_COUNT
    if (isAllLost || lost.length > 0) {
      const slots = isAllLost ? view.unassigned : lost.flatMap(shard => shard.slots).sort((a, b) => a - b)
      this.tell(
        `All nodes with the slots ${slotsText(slots)} have lost their files; going on leaves these empty`,
      )
      if (!acceptsLoss) return false
      await (isAllLost ? this.formAgain(cluster) : this.replace(cluster, view, lost))
      return this.rejoin(cluster, acceptsLoss)
    }
    if (ghosts.length === 0) return true
    const emptied = this.nodes.filter(node => existsSync(newNodeMark(node)))
    // A ghost that these do not explain was reset by hand, and any blank node may be its successor.
    const joining = (emptied.length < ghosts.length ? this.nodes : emptied).flatMap(node => {
      if (this.shardIn(view, node)?.slots.length) return []
      const sibling = this.nodes.find(
        each => each.shard === node.shard && this.shardIn(view, each)?.slots.length,
      )
      return sibling === undefined ? [] : [{ node, siblingId: this.memberOf(view, sibling)!.id }]
    })
    const siblingIds = [...new Set(joining.map(({ siblingId }) => siblingId))]
    if (!(await this.untilLed(cluster, siblingIds, ghosts, acceptsLoss))) return false
    for (const { node, siblingId } of joining) {
      const why = emptied.includes(node) ? 'has lost its files' : 'is blank'
      this.tell(`${node.name} ${why}, and joins its shard as a replica`)
      await addReplica(cluster, addressOf(node), siblingId)
    }
    await removeNodes(
      cluster,
      ghosts.map(({ id }) => id),
    )
    return true
  }

  private formAgain(cluster: LiveCluster): Promise<void> {
    rmSync(this.formedPath)
    return this.form(cluster)
  }

  /** The addresses of ghosts are forgotten, so each shard gets the next group of which no node is in use. */
  private async replace(cluster: LiveCluster, view: ClusterView, lost: readonly Shard[]): Promise<void> {
    const isNew = (nodes: Node[]): boolean => nodes.some(node => existsSync(newNodeMark(node)))
    const groups = [...Map.groupBy(this.nodes, ({ shard }) => shard).values()]
      .filter(nodes => nodes.every(node => !this.shardIn(view, node)?.slots.length))
      .sort((a, b) => Number(isNew(b)) - Number(isNew(a)))
    for (const [at, shard] of lost.entries())
      await replaceShard(cluster, shard, groups[at]?.map(addressOf) ?? [])
  }

  /**
   * Waits until the shards of these members have leaders, without which no node can join them. False if that
   * takes a loss that is not accepted.
   */
  private async untilLed(
    cluster: LiveCluster,
    memberIds: readonly string[],
    ghosts: readonly NodeView[],
    acceptsLoss: boolean,
  ): Promise<boolean> {
    let haltedLooks = 0
    let forcedAt = Number.NEGATIVE_INFINITY
    await cluster.untilView(async view => {
      const halted = await this.haltedShards(cluster, view)
      haltedLooks = halted.length === 0 ? 0 : haltedLooks + 1
      if (halted.length > 0) {
        if (haltedLooks < HALTED_LOOKS) await sleep(POLL_MS)
        else if (!acceptsLoss) return null
        else {
          // A loss is not accepted while the cluster takes a silent member for alive.
          const unmissed = ghosts.find(ghost => suspectersOf(view, ghost).length === 0)
          if (unmissed !== undefined) return { lacks: `no node has missed ${unmissed.where}` }
          for (const { primary } of halted) await acceptShardLoss(cluster, primary.id)
        }
        return { lacks: `the sync set of ${halted[0]!.primary.where} has stopped` }
      }
      const shards = memberIds.flatMap(id => shardOf(view, id) ?? [])
      const orphaned = shards.filter(({ primary }) => heardFrom(primary) === null)
      if (orphaned.length > 0 && performance.now() - forcedAt > FORCE_AGAIN_MS) {
        forcedAt = performance.now()
        for (const shard of orphaned) await forceFailover(cluster, shard, ghosts)
      }
      const unled =
        orphaned[0] ?? shards.find(shard => shardRow(view, shard).quorumWrites?.state === 'leaderless')
      if (unled !== undefined) return { lacks: `the shard of ${unled.primary.where} has elected no primary` }
      return shards.length < memberIds.length ? { lacks: 'the nodes disagree about their roles' } : null
    })
    return haltedLooks === 0
  }

  /** To the cluster a ghost is only down. The blank node at its address shows that it will not return. */
  private async haltedShards(cluster: LiveCluster, view: ClusterView): Promise<Shard[]> {
    const blank = await Promise.all(
      this.nodes
        .filter(node => !this.shardIn(view, node)?.slots.length)
        .map(async node => ({
          where: `${host}:${node.port}`,
          answer: await cluster.question(addressOf(node)),
        })),
    )
    return view.shards.filter(shard => {
      const servers = [...membersOf(shard), ...blank].flatMap(({ where, answer }) =>
        answer instanceof Mistake ? [] : [{ address: where, info: answer.info }],
      )
      return shard.slots.length > 0 && summarizeSyncSet(servers)?.state === 'halted'
    })
  }

  private memberOf({ nodes }: ClusterView, { port }: Node): NodeView | undefined {
    return nodes.find(node => node.where === `${host}:${port}` && heardFrom(node) !== null)
  }

  private shardIn(view: ClusterView, node: Node): Shard | undefined {
    return shardOf(view, this.memberOf(view, node)?.id ?? '')
  }

  async examine(signal: AbortSignal): Promise<Condition> {
    const view = await attempt(this.use(cluster => cluster.read()))
    if (view instanceof Mistake)
      return { problems: [view.message], mode: 'no', isHalted: false, hasRecord: false }
    this.primaries.clear()
    this.replicas.clear()
    for (const node of this.nodes) {
      const line = this.memberOf(view, node)?.line
      if (line !== undefined) (line.primary === null ? this.primaries : this.replicas).add(node)
    }
    const own = [null, ...this.nodes.map(({ port }) => `${host}:${port}`)]
    const problems = clusterProblems(view)
      .filter(each => !isAdvisory(each))
      .filter(({ code, address }) => !TOLERATED.includes(code) && own.includes(address))
      .map(({ message }) => message.replace(/\.$/, ''))
    // A former primary that is down looks like a shard of its own.
    const shards = view.shards.filter(({ primary, slots }) => slots.length > 0 || heardFrom(primary) !== null)
    const sets = shards.map(shard => shardRow(view, shard).quorumWrites)
    if (sets.some(set => set?.state === 'forming'))
      await this.use(cluster => adoptIfDue(cluster, view), signal)
    const modes = new Set(sets.map(set => set?.mode ?? 'no'))
    return {
      problems,
      mode: [...modes].join(' and '),
      isHalted: sets.some(set => set?.state === 'halted'),
      hasRecord: view.shards.every(
        ({ primary, slots }) => slots.length === 0 || heardFrom(primary)?.info.deployment_record,
      ),
    }
  }

  adopt(id: string, signal: AbortSignal): Promise<unknown> {
    return this.use(cluster => adopt(cluster, { id }), signal)
  }

  /** A primary that returns takes itself for one until it hears of its successor. */
  async look(probe: Probe, isReturning: boolean): Promise<boolean> {
    const { node } = probe
    const role = (await askServer(probe))?.role
    const isPromoted = role === 'primary' && !isReturning && this.replicas.delete(node)
    if (isPromoted && (await isAlone(probe))) {
      this.tell(`${node.name} has left the cluster`)
    } else if (isPromoted) {
      for (const other of this.primaries) if (other.shard === node.shard) this.primaries.delete(other)
      this.primaries.add(node)
      const after = afterDeath(this.diedAtMs.get(node.shard))
      this.diedAtMs.delete(node.shard)
      this.tell(`${node.name} (${host}:${node.port}) is the primary of shard ${node.shard}${after}`)
    } else if (role === 'replica') {
      this.replicas.add(node)
      this.primaries.delete(node)
    }
    return role !== undefined || probe.answers()
  }

  isPrimary(node: Node): boolean {
    return this.primaries.has(node)
  }

  isSpare(node: Node): boolean {
    return !this.primaries.has(node) && !this.replicas.has(node)
  }

  died(node: Node): void {
    if (this.primaries.has(node)) this.diedAtMs.set(node.shard, performance.now())
  }

  async greeting(probe: Probe): Promise<string | undefined> {
    const view = await askServer(probe)
    if (!view?.isReady) return undefined
    // Nobody follows a primary that has been replaced.
    if (view.role === 'primary' && !this.primaries.has(probe.node) && view.connectedReplicas === 0)
      return undefined
    return `is back as a ${view.role}`
  }

  acceptLoss(tellLoss: Tell): Promise<unknown> {
    return this.use(async cluster => {
      const view = await cluster.read()
      const halted = view.shards.filter(shard => shardRow(view, shard).quorumWrites?.state === 'halted')
      for (const { primary } of halted) await acceptShardLoss(cluster, primary.id, tellLoss)
    })
  }

  switchMode(mode: string): Promise<unknown> {
    return this.use(cluster => switchClusterMode(cluster, mode, WAIT_SECONDS))
  }
}

/** A replica that is reset becomes a primary too. */
async function isAlone(probe: Probe): Promise<boolean> {
  return parseInfo(String(await probe.ask('CLUSTER', 'INFO'))).cluster_known_nodes === '1'
}

/**
 * Replicas that have not heard their primary since they started do not stand by themselves. The successor of
 * a ghost needs no votes, for which too few primaries may be left.
 */
async function forceFailover(
  cluster: LiveCluster,
  { primary, replicas }: Shard,
  ghosts: readonly NodeView[],
): Promise<void> {
  const offset = (node: NodeView): number => Number(heardFrom(node)?.info.master_repl_offset ?? -1)
  const [best] = replicas.toSorted((a, b) => offset(b) - offset(a))
  const way = ghosts.some(({ id }) => id === primary.id) ? 'TAKEOVER' : 'FORCE'
  if (best !== undefined) await attempt(cluster.ask(best, 'CLUSTER', 'FAILOVER', way))
}
