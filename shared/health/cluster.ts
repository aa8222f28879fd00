/** What is wrong with the slots and shards of a cluster, for `holdfast status` and for the page of a node. */

import { SLOT_COUNT } from '../bytes/key-slot.ts'
import type { HeardProxy } from '../replication/briefing.ts'
import { IF_GONE } from '../replication/remedies.ts'
import { summarizeSyncSet } from '../replication/sync-set-summary.ts'
import { ofReplica } from './deployment.ts'
import { recordIn } from './listing.ts'
import { ofFounding, ofHosts, ofResilience, ofUnlisted } from './membership.ts'
import { answerOf, infosOf, type LagLimits } from './observation.ts'
import { ofLongCommand, ofProcess, ofSilence, withStops } from './process.ts'
import { isUnseen } from './report.ts'
import { lossesIn, resilienceOf } from './resilience.ts'
import { joined, needOfPrimaries, type Roster, type SeenServers, serverRoster } from './roster.ts'
import { ofShardProxies, proxyMembers } from './shard-proxies.ts'
import { ofSinglePoints } from './single-points.ts'
import { ofQuorumWrites } from './sync-set.ts'
import { ofVersions } from './upgrade.ts'
import { type Problems, problem } from './verdict.ts'

/** With fewer, the primaries that are left after a failure are no majority. A sync set needs no votes. */
const SHARDS_FOR_FAILOVER = 3

const SPREAD =
  'Spread the nodes of each shard over the hosts, with "holdfast cluster add-replica" and remove-node.'

interface ShardServers extends SeenServers {
  readonly slotCount: number
}

export interface SeenShard extends ShardServers {
  /** The command that goes on without the data that the shard has lost. */
  readonly givingUp: string
  /** Whether blank nodes answer at the addresses of all that do not answer. */
  readonly isEmptied: boolean
}

export interface SeenCluster {
  readonly shards: readonly SeenShard[]
  readonly proxies?: readonly HeardProxy[]
  /** The nodes that answer CLUSTERDOWN. */
  readonly down: readonly string[]
  /** More exact than those of the table. */
  readonly remedies?: { readonly unassigned?: string | undefined; readonly down?: string | undefined }
}

export function listed(names: readonly string[]): string {
  const first = names.slice(0, 3).join(', ')
  return names.length > 3 ? `${first} and ${names.length - 3} more` : first
}

/** @param unassigned the slots without an owner, in words */
export function* ofCluster(cluster: SeenCluster, unassigned: string, limits: LagLimits): Problems {
  const { shards, down, proxies = [], remedies } = cluster
  const owned = shards.reduce((sum, { slotCount }) => sum + slotCount, 0)
  if (owned < SLOT_COUNT) {
    const create = 'Name a node of the cluster, or run "holdfast cluster create <nodes>".'
    const remedy = owned === 0 ? create : remedies?.unassigned
    yield problem('slots-unassigned', null, `No node has ${unassigned}.`, { remedy })
  }
  if (down.length > 0)
    yield problem('cluster-down', null, `Requests get CLUSTERDOWN from ${listed(down)}.`, {
      remedy: remedies?.down,
    })
  const voters = shards.filter(({ slotCount }) => slotCount > 0).length
  const modes = shards.flatMap(({ servers }) => servers.map(server => answerOf(server)?.quorum_mode ?? 'no'))
  if (voters > 0 && voters < SHARDS_FOR_FAILOVER && modes.every(mode => mode === 'no')) {
    const facts = `An automatic failover needs ${SHARDS_FOR_FAILOVER} shards, or quorum writes.`
    yield problem('too-few-shards', null, facts, { remedy: '' })
  }
  const ofShards = shards.flatMap(shard => {
    const found = [...ofShard(shard, limits)]
    const all = shard.slotCount > 0 ? withStops(shard.servers[0]!, found) : found
    return all.map(each => ({ ...each, shard: shard.primary.address }))
  })
  yield* ofHosts(clusterRoster(shards, proxies), ofShards)
  yield* ofShards
  yield* ofShardProxies(
    proxies,
    owned === SLOT_COUNT && !ofShards.some(({ code }) => code === 'primary-down'),
  )
  yield* ofMachines(clusterRoster(shards))
  const stages = { replica: shards.flatMap(each => each.replicas), primary: shards.map(each => each.primary) }
  yield* ofVersions(stages, 'holdfast cluster failover <replica>')
}

/** Cluster clients need no proxy, so the proxies have no part in what can fail. */
export function clusterRoster(shards: readonly ShardServers[], proxies: readonly HeardProxy[] = []): Roster {
  const rosters = shards.filter(({ slotCount }) => slotCount > 0).map(shard => serverRoster(shard))
  const needsVotes = rosters.some(({ needs }) => !needs?.some(need => need.of === 'voters'))
  const members = proxyMembers(proxies, joined(rosters).members)
  return joined([...rosters, { members, needs: needsVotes ? [needOfPrimaries(rosters)] : [] }])
}

function* ofMachines({ members, needs }: Roster): Problems {
  if (!needs?.length) return
  const ofShards = needs.filter(need => need.of !== 'primaries')
  const forget = '"holdfast cluster add-replica" and remove-node replace a node that is gone for good.'
  yield* ofResilience({ members, needs: ofShards }, forget)
  yield* ofSinglePoints({ members, needs: ofShards }, { voters: SPREAD, server: SPREAD })
  // Failovers leave the primaries wherever they were promoted.
  if (members.some(({ state }) => state !== 'up') || resilienceOf(ofShards).tolerated === 0) return
  const all = resilienceOf(needs)
  if (all.tolerated === 0 && all.planned > 0)
    yield problem('primaries-gathered', null, lossesIn(all).join(' '))
}

function* ofShard(shard: SeenShard, limits: LagLimits): Problems {
  const { servers, replicas: rows } = shard
  const [primary, ...replicas] = servers
  const { where, answer } = primary!
  const hasSlots = shard.slotCount > 0
  yield* ofProcess(primary!, hasSlots)
  if (shard.primary.state === 'busy') yield ofLongCommand(where, hasSlots)
  else if (answer instanceof Error && shard.primary.state === 'unknown')
    yield ofSilence(where, answer, hasSlots)
  else if (answer instanceof Error && hasSlots) {
    const facts = `The primary ${where} is down. ${answer.message}`
    yield problem('primary-down', where, facts, { remedy: remedyOf(shard) })
  }
  if (hasSlots) {
    const record = recordIn(shard)
    yield* ofFounding(servers, record)
    yield* ofUnlisted(serverRoster(shard), shard, record)
    if (!rows.some(row => row.promotable || isUnseen(row))) {
      const why = replicas.length === 0 ? 'has no replica' : 'has no replica that can be promoted'
      const remedy =
        replicas.length === 0 ? '"holdfast cluster add-replica" gives it one.' : 'Start its replicas.'
      yield problem('nobody-promotable', where, `The primary ${where} ${why}, so a failover would fail.`, {
        remedy,
      })
    }
    const isBusy = [shard.primary, ...rows].some(({ state }) => state === 'busy')
    for (const each of ofQuorumWrites(
      shard,
      isBusy ? null : summarizeSyncSet(infosOf(shard)),
      shard.givingUp,
    ))
      yield { ...each, address: each.address ?? where }
  }
  for (const [at, replica] of replicas.entries()) {
    // INFO is a moment older than the table of nodes.
    if (rows[at]!.role !== 'primary') yield* ofReplica(replica, rows[at]!, primary!, limits)
    yield* ofProcess(replica, false)
  }
}

function remedyOf({ servers, isEmptied, givingUp }: SeenShard): string {
  if (isEmptied) return `It has come back without its data. If no replica takes over, run "${givingUp}".`
  if (servers.some(answerOf))
    return `If no replica takes over, start the missing nodes with their data. ${IF_GONE}`
  return `No node of its shard answers: start them with their data. ${IF_GONE}`
}
