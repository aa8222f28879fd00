/** The servers that should have the same data: those of a deployment, or of each shard of a cluster. */

import type { KnownSentinel } from '../../../server/replication/known-sentinels.ts'
import type { Target } from '../../core/connect/target.ts'
import type { Connections } from '../../core/deployment/connections.ts'
import {
  type Cluster,
  type ClusterShard,
  isSameProcess,
  type Server,
  type Site,
  serversOf,
} from '../../core/deployment/model.ts'
import { survey, surveyCluster, surveySite } from '../../core/deployment/survey.ts'
import { attempt } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { expectOwnPrimary } from '../../core/sites/refusal.ts'
import { libraryProblems } from '../cluster/libraries.ts'
import { shardOf } from '../cluster/nodes.ts'

export interface Group {
  readonly name: string
  /** With the login for its servers. */
  readonly target: Target
  /** Their INFO as it is now; the primary is the first. */
  look(): Promise<readonly Server[]>
}

export interface Found {
  readonly groups: readonly Group[]
  /** Sentences about what should be the same in all groups, and is not. */
  readonly differences: readonly string[]
}

export async function findGroups(connections: Connections): Promise<Found> {
  const found = await survey(connections)
  if (!found.isCluster) return { groups: [await siteGroup(connections, found)], differences: [] }
  return {
    groups: shardGroups(connections, found),
    differences: libraryProblems(found).map(({ message }) => message),
  }
}

async function siteGroup(connections: Connections, found: Site): Promise<Group> {
  expectOwnPrimary(found.watch?.newest.primary['site-role'] ?? found.role ?? undefined, 'A comparison')
  const { watch } = found.watch === null ? await withSentinels(connections, found) : found
  const { target } = connections
  const scope = watch === null ? {} : { name: watch.name, seeds: watch.sentinels }
  const look = async (): Promise<readonly Server[]> => {
    const servers = serversOf(await survey(connections, scope))
    if (servers.length === 0) throw new Mistake('No sentinel answers.')
    return servers
  }
  return { name: watch?.name ?? found.servers[0]!.where, target, look }
}

/** With the sentinels that its primary has heard of, if they answer and lead to the same process. */
async function withSentinels(connections: Connections, site: Site): Promise<Site> {
  const { primary } = site
  if (!primary?.info?.canVerify) return site
  const told = await attempt(connections.ask(primary, 'REPLCONF', 'VERIFY-SENTINELS', ''))
  const known: KnownSentinel[] = told instanceof Mistake ? [] : JSON.parse(String(told))
  const seeds = known.map(({ host, port }) => ({ kind: 'sentinel', host, port }) as const)
  const watched = await surveySite(connections, { seeds, name: known[0]?.masterName })
  return watched.primary !== null && isSameProcess(watched.primary, primary) ? watched : site
}

function shardGroups(connections: Connections, { shards, unassigned }: Cluster): Group[] {
  const { target } = connections
  const holding = shards.filter(({ slots, replicas }) => slots.length + replicas.length > 0)
  if (holding.length === 0) throw new Mistake(`The cluster has no shard for its ${unassigned.length} slots.`)
  return holding.map(({ primary: { id, where } }, at) => {
    const look = async (): Promise<ClusterShard['servers']> => {
      const shard = shardOf(await surveyCluster(connections), id)
      if (shard === undefined) throw new Mistake(`${where} is in no shard any more.`)
      return shard.servers
    }
    return { name: `shard ${at + 1}`, target, look }
  })
}
