/**
 * Puts a site together from what its processes have said. The seeds, the member record and the primaries that
 * these name decide what the deployment is. The sentinels also remember processes that have left it, so those
 * are shown, but not believed. No lead goes to the other site, so a survey never waits for it.
 */
import { addressIn, type Fields } from '../../../shared/health/fields.ts'
import { estrangement, isUnlisted } from '../../../shared/health/listing.ts'
import { answerOf, isSameServer, type View } from '../../../shared/health/observation.ts'
import type { DeploymentRecord } from '../../../shared/replication/deployment.ts'
import { hasOwnPrimary, type SiteRole, supersedes } from '../../../shared/replication/sites.ts'
import { Mistake } from '../errors/mistake.ts'
import {
  answers,
  type Contact,
  entryOf,
  type Hear,
  hasData,
  isConfirmed,
  isSameProcess,
  type Kind,
  latestIn,
  type Member,
  names,
  type ProxyMember,
  primaryOf,
  type Sentinel,
  type Server,
  type Shard,
  type Site,
  type Standing,
  Unasked,
  unheard,
  unlessStranger,
} from './model.ts'

export interface Leads {
  /** They decide which deployment is meant, and some may be dead. */
  readonly seeds: readonly Contact[]
  /** They may be strangers, so they are believed only if the seeds lead to no record. */
  readonly also?: readonly Contact[] | undefined
  /** Says which deployment is meant, whatever answers at its addresses. */
  readonly known?: DeploymentRecord | undefined
  /** Also asks the other site's primary, which the sentinels of a standby name. */
  readonly asksAbroad?: boolean | undefined
  /** Only replication leads further. */
  readonly ignoresRecord?: boolean | undefined
}

/** Where the servers of a site disagree, the first of these counts. */
const ROLES: readonly SiteRole[] = ['sealed', 'active', 'candidate', 'standby', 'deposed', 'detached']
/** A proxy works as long as it reaches one sentinel, so the best that any says of it holds. */
const PROXY_STATES = ['ok', 'drained', 'unready', 'down']

export function assembleSite(hear: Hear, leads: Leads): Omit<Site, 'asked'> {
  const { seeds, also = [], known } = leads
  let { met, id } = explore(hear, seeds, known?.id, leads)
  if (latestIn(met) === null && !met.some(isUnasked))
    ({ met, id } = explore(hear, [...met, ...also], id, leads))
  const own: Hear = contact => unlessStranger(hear(contact), id)
  // A newcomer may know the primary by another address than the members do.
  for (const newcomer of also.map(own)) if (isLinked(newcomer)) hear(primaryOf(newcomer))
  const { acting, record: latest } = authorityIn(met, known)
  const standing = standingOf(met)
  const record = recordOfStandby(standing) ?? latest

  const watchers = watchersOf(own, met, seeds)
  const views = viewsOf(watchers)
  const [newest] = views
  const isActive = hasOwnPrimary(newest ? newest.primary['site-role'] : standing.role)
  const named = newest ? contactIn('server', newest.primary) : (acting ?? lostPrimary(met))
  const primary = isActive && named ? own(named) : null
  const watched = distinct([...(primary ? [primary] : []), ...replicasOf(own, primary, views)])
  const upstream = newest && !isActive ? [upstreamOf(leads.asksAbroad ? hear : unheard, newest)] : []

  // A member that answers through a tunnel is silent at its place in the record.
  const hasAnswered = (memberId?: string): boolean =>
    memberId !== undefined && met.some(each => answers(each) && each.memberId === memberId)
  const rest = met.filter(each => answers(each) || !hasAnswered(entryOf(record?.members ?? [], each)?.id))
  const name = newest?.primary.name ?? null
  return {
    isCluster: false,
    ...standing,
    name,
    record,
    primary,
    acting,
    servers: distinct([
      ...watched.filter(each => !hasLeft(each, primary, record)),
      ...rest.filter(each => each.kind === 'server'),
    ]),
    sentinels: distinct([...watchers, ...rest.filter(each => each.kind === 'sentinel')]),
    proxies: leads.ignoresRecord ? [] : proxiesOf(views, record),
    watch: newest
      ? {
          name: name!,
          newest,
          sentinels: watchers.toSorted((a, b) => (a.where < b.where ? -1 : 1)),
          servers: [...upstream, ...watched],
        }
      : null,
  }
}

/** Follows the record and the named primaries until nobody is new. Strangers count as silent. */
function explore(
  hear: Hear,
  from: readonly Contact[],
  knownId: string | undefined,
  { ignoresRecord }: Leads,
): { met: Member[]; id: string | undefined } {
  let met: Member[] = []
  let id = knownId
  for (let next = from; ;) {
    const before = met.length
    for (const contact of next)
      if (contact.kind !== 'proxy' && !entryOf(met, contact)) met.push(hear(contact))
    if (met.length === before) return { met, id }
    id ??= commonId(met)
    met = met.map(member => unlessStranger(member, id))
    const record = recordOfStandby(standingOf(met)) ?? latestIn(met)
    const listed = ignoresRecord ? [] : (record?.members ?? [])
    next = [
      // A later release may list further kinds.
      ...listed.filter(({ kind }) => kind === 'server' || kind === 'sentinel'),
      ...met.filter(each => (each.kind === 'sentinel' ? isAtHome(each) : isLinked(each))).map(primaryOf),
    ]
  }
}

/** The `deployment-id` that most have; of several such, the first. */
function commonId(members: readonly Member[]): string | undefined {
  const ids = members.flatMap(({ deployment }) => deployment ?? [])
  const holders = (id: string): number => ids.filter(each => each === id).length
  return ids.toSorted((a, b) => holders(b) - holders(a))[0]
}

/** It answers, and the primary that it names or follows is not that of another site. */
function isAtHome({ info, row }: Member): boolean {
  return info !== null && hasOwnPrimary(row ? row['site-role'] : info.site?.role)
}

function isLinked(member: Member): boolean {
  return isAtHome(member) && member.info!.link?.isUp === true
}

function isUnasked({ answer }: Member): boolean {
  return answer instanceof Unasked
}

/** Whom a replica follows in vain, once it is certain that nobody else names a primary. */
function lostPrimary(met: readonly Member[]): Contact<'server'> | undefined {
  const replica = met.find(each => isAtHome(each) && each.info!.link?.isUp === false)
  return replica && !met.some(isUnasked) ? primaryOf(replica) : undefined
}

/** Of several servers that act as the primary, the first by these signs counts. */
export function authorityIn(
  members: readonly Member[],
  known: DeploymentRecord | null = null,
): Pick<Shard, 'acting' | 'record'> {
  const latest = latestIn([{ record: known }, ...members])
  const signsOf = (server: Server): number[] => [
    Number(server.info!.quorum?.isLeader === true),
    members.filter(each => each.kind === 'sentinel' && answers(each) && names(each, server)).length,
    server.record?.version ?? 0,
    Number(hasData(server)),
    server.info!.followers,
    Number(entryOf(latest?.members ?? [], server) !== undefined),
  ]
  const ranked = members
    .filter(each => each.kind === 'server')
    .filter(({ info, record }) => info?.role === 'primary' && record?.generation === latest?.generation)
    .map(server => ({ server, signs: signsOf(server) }))
    .sort((a, b) => b.signs.map((sign, at) => sign - a.signs[at]!).find(Boolean) ?? 0)
  const acting = ranked[0]?.server ?? null
  return { acting, record: isConfirmed(acting) ? acting!.record : latest }
}

/** The active site keeps it. A server's own data may have a version that the active site has not taken. */
function recordOfStandby({ pair, role }: Standing): DeploymentRecord | null {
  return role === 'standby' ? pair!.standby : null
}

/** @param members those of one site */
function standingOf(members: readonly Member[]): Standing {
  const claims = members.flatMap(({ info }) =>
    info?.site?.pair ? [{ pair: info.site.pair, role: info.site.role }] : [],
  )
  const latest = claims.filter(({ pair }) => !claims.some(other => supersedes(other.pair, pair)))
  const [first] = latest.toSorted((a, b) => ROLES.indexOf(a.role) - ROLES.indexOf(b.role))
  return first ?? { pair: null, role: null }
}

/** The sentinels that were named or have answered, and their peers. */
function watchersOf(hear: Hear, met: readonly Member[], seeds: readonly Contact[]): Sentinel[] {
  const first = met
    .filter(each => each.kind === 'sentinel')
    .filter(each => answers(each) || entryOf(seeds, each))
  const ids = first.filter(answers).flatMap(each => [each.memberId, each.info!.runId])
  const peers = first.flatMap(each => answerOf(each)?.sentinels ?? []).filter(row => !ids.includes(row.runid))
  return distinct([...first, ...peers.map(row => hear(contactIn('sentinel', row)))])
}

/** Of the sentinels that count, the newest configuration first. */
function viewsOf(sentinels: readonly Sentinel[]): View[] {
  const counting = sentinels.filter(each => answers(each) && !isUnlisted(each))
  const views = (counting.length > 0 ? counting : sentinels).flatMap(each => answerOf(each) ?? [])
  const epoch = ({ primary }: View): number => Number(primary['config-epoch'])
  const agreeing = ({ primary }: View): number =>
    views.filter(view => isSameServer(view.primary, primary)).length
  // A sentinel that is new does not know the dead ones, which the others still count.
  return views.toSorted(
    (a, b) => epoch(b) - epoch(a) || agreeing(b) - agreeing(a) || b.sentinels.length - a.sentinels.length,
  )
}

/** The primary that the sentinels name although their site has none. After a detach it is a stranger. */
function upstreamOf(hear: Hear, newest: View): Server {
  const server = hear(contactIn('server', newest.primary))
  const why = estrangement(newest, server)
  return why === null ? server : unheard(server, new Mistake(why))
}

/** All servers that the sentinels or the primary tell of. */
function replicasOf(hear: Hear, primary: Server | null, views: readonly View[]): Server[] {
  // Redis's sentinels take a backup in progress for a replica on port 0.
  const serversAt = (contacts: readonly Contact<'server'>[]): Server[] =>
    contacts.filter(({ port }) => port > 0).map(contact => hear(contact))
  const fed = fedBy(primary)
  if (views.length === 0) return serversAt(fed)
  const rows = views.flatMap(view =>
    hasOwnPrimary(view.primary['site-role']) ? [view.primary, ...view.replicas] : view.replicas,
  )
  // The sentinels do not list a replica that is new to them, or that has `replica-announced no`.
  const hasMore = fed.length > views[0]!.replicas.filter(row => row['master-link-status'] === 'ok').length
  const known = serversAt(rows.map(row => contactIn('server', row)))
  return [...known, ...serversAt(hasMore ? fed : []).filter(answers)]
}

function fedBy(primary: Server | null): Contact<'server'>[] {
  return primary?.info?.replicas.map(({ host, port }) => ({ kind: 'server', host, port })) ?? []
}

/** Only the sentinels still know of it, until they find it down. No job has to reach it. */
function hasLeft(server: Server, primary: Server | null, record: DeploymentRecord | null): boolean {
  if (record === null || server === primary || answers(server) || 'isRefusal' in server.answer) return false
  return entryOf([...record.members, ...fedBy(primary)], server) === undefined
}

function proxiesOf(views: readonly View[], record: DeploymentRecord | null): ProxyMember[] {
  const rows = views.flatMap(({ proxies = [] }) => proxies)
  const heard = PROXY_STATES.flatMap(state => rows.filter(row => row.state === state))
  const listed = record?.members.filter(({ kind }) => kind === 'proxy') ?? []
  return distinct([
    ...heard.map(row => ({ ...unheard(contactIn('proxy', row)), answer: row, row })),
    ...listed.map(entry => unheard({ ...entry, kind: 'proxy' }, new Mistake('No sentinel tells of it.'))),
  ])
}

function contactIn<K extends Kind>(kind: K, row: Fields): Contact<K> {
  return { kind, ...addressIn(row) }
}

/** Each process at the first of its addresses. */
function distinct<M extends Member>(all: readonly M[]): M[] {
  return all.filter(
    (member, at) => all.findIndex(each => each.where === member.where || isSameProcess(each, member)) === at,
  )
}
