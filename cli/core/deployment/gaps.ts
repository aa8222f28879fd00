/*
 * Whether an appliance has come together: its servers are judged as by `holdfast status`, and every process
 * that was started has taken its place. A full memory or a failing backup does not count.
 */
import { MEMBERS_MAX } from '../../../server/quorum/sync-set.ts'
import { ofLink } from '../../../shared/health/deployment.ts'
import { addressOf } from '../../../shared/health/listing.ts'
import { answerOf, infosOf } from '../../../shared/health/observation.ts'
import { replicaRow } from '../../../shared/health/report.ts'
import { ofQuorumWrites } from '../../../shared/health/sync-set.ts'
import { votersOf } from '../../../shared/replication/deployment.ts'
import { hasOwnPrimary } from '../../../shared/replication/sites.ts'
import { type SyncSetSummary, summarizeSyncSet } from '../../../shared/replication/sync-set-summary.ts'
import { Mistake } from '../errors/mistake.ts'
import { host, type Program } from '../local/layout.ts'
import type { Connections } from './connections.ts'
import { type Member, memberAt, type Server, type Site, unheard } from './model.ts'
import { surveySite } from './survey.ts'

/** Of INFO, besides those that every survey asks for. */
export const SECTIONS = ['quorum', 'persistence', 'health']

interface Gaps<N> {
  readonly site: Site
  /** One phrase per problem; empty when everything is well. */
  readonly problems: string[]
  readonly allAnswer: boolean
  readonly primary: N | undefined
  /** A primary is the first. */
  readonly servers: readonly Server[]
  /** Null without quorum writes. */
  readonly syncSet: SyncSetSummary | null
}

export function isLoaded({ info }: Member): boolean {
  return info?.isLoading === false
}

/** @param nodes the servers and sentinels of one shard that should run */
export async function findGaps<N extends Pick<Program, 'kind' | 'name'> & { readonly port: number }>(
  connections: Connections,
  nodes: readonly N[],
): Promise<Gaps<N>> {
  const seeds = nodes.map(({ kind, port }) => ({ kind, host, port }))
  const site = await surveySite(connections, { seeds, follows: 'nothing', sections: SECTIONS })
  const members = seeds
    .map(seed => memberAt(site, seed))
    .map(each => (isLoaded(each) ? each : unheard(each, new Mistake('It does not answer.'))))
  const nodeOf = (member: Member): N => nodes[members.indexOf(member)]!
  const sentinels = members.filter(each => each.kind === 'sentinel')
  const leads = ({ info }: Member): boolean => info?.role === 'primary'
  const servers = members
    .filter(each => each.kind === 'server')
    .sort((a, b) => Number(leads(b)) - Number(leads(a)))
  const primary = servers.find(leads)
  const syncSet = summarizeSyncSet(infosOf({ servers }))
  const problems = members.filter(each => !isLoaded(each)).map(each => `${nodeOf(each).name} does not answer`)
  const allAnswer = problems.length === 0
  // The other site may be away for long, and a deposed server waits for the operator. All must run meanwhile.
  const mayBeWhole = hasOwnPrimary(site.role) && !servers.some(({ info }) => info?.site?.role === 'deposed')
  if (mayBeWhole) problems.push(...ofServers(servers, syncSet))
  if (mayBeWhole && primary?.info?.site?.doubt === 'asking') problems.push('the primary asks the other site')

  for (const sentinel of sentinels.filter(isLoaded)) {
    const { name } = nodeOf(sentinel)
    const { primary: row, replicas } = answerOf(sentinel)!
    const well = replicas.filter(each => each.flags === 'slave' && each['master-link-status'] === 'ok').length
    const others = Number(row['num-other-sentinels'])
    if (site.role !== null && row['site-role'] !== site.role)
      problems.push(`${name} does not know the site's role`)
    else if (!mayBeWhole) continue
    else if (primary && Number(row.port) !== primary.port) problems.push(`${name} names another primary`)
    else if (row.flags !== 'master') problems.push(`${name} sees the primary as ${row.flags}`)
    else if (well < servers.length - 1) problems.push(`${name} sees ${well} healthy replicas`)
    else if (others < sentinels.length - 1) problems.push(`${name} knows ${others} other sentinels`)
  }
  return { site, problems, allAnswer, primary: primary && nodeOf(primary), servers, syncSet }
}

function ofServers(servers: readonly Server[], syncSet: SyncSetSummary | null): string[] {
  const [primary, ...replicas] = servers
  if (primary === undefined) return ['no server runs']
  const found = replicas
    .filter(isLoaded)
    .flatMap(each => [
      ...ofLink(each.where, each.info!.raw, replicaRow(each, primary, undefined, null), primary),
    ])
  if (syncSet?.state !== 'serving') found.push(...ofQuorumWrites({ servers }, syncSet))
  // The remedies are for a deployment that nobody supervises.
  const facts = found.map(({ message, remedy = '' }) =>
    message.slice(0, message.length - remedy.length).replace(/\. ?$/, ''),
  )
  return facts.length > 0 ? facts : vacancies(servers, syncSet)
}

/** What only those can miss who know which servers were started. */
function vacancies(servers: readonly Server[], syncSet: SyncSetSummary | null): string[] {
  const { info, record } = servers[0]!
  if (info?.role !== 'primary') return ['there is no primary']
  const missing = servers.length - 1 - info.followers
  if (missing > 0) return [`the primary still waits for ${missing} replicas`]
  if (syncSet === null) return []
  const { leader, state } = syncSet
  if (state !== 'serving') return [`the sync set is ${state}`]
  const { members } = servers.find(({ where }) => where === leader)!.info!.quorum!
  const counting = members.filter(({ confirms }) => confirms).length
  const voters = record && votersOf(record).map(addressOf)
  const wanted = Math.min(servers.filter(({ where }) => voters?.includes(where) ?? true).length, MEMBERS_MAX)
  return counting < wanted ? [`${counting} of ${wanted} servers confirm writes`] : []
}
