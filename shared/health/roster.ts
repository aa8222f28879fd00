/**
 * Who belongs to a deployment or a shard, on which machine, and what is needed of them. Without a record the
 * members are those that the sentinels or nodes remember.
 */
import { type DeploymentMember, membersOf } from '../replication/deployment.ts'
import { listedMembers, summarizeSyncSet } from '../replication/sync-set-summary.ts'
import type { Fields } from './fields.ts'
import { addressOf, entryOf, isBlank, isUnlisted, serverEntry } from './listing.ts'
import { answerOf, type Heard, infosOf, type Observation, whereIn } from './observation.ts'
import { machineOf, type Placement, placementIn } from './placement.ts'
import { minReplicasOf } from './process.ts'
import { isDown, isModeKnown, type ReplicaRow, type Report, type ServerRow } from './report.ts'
import { byZones, majorityOf, type Need, type Resilience, resilienceOf } from './resilience.ts'
import { isPassive, ownServers, type SiteRow } from './site.ts'

type Kind = DeploymentMember['kind']

export interface MemberRow {
  readonly kind: Kind
  readonly address: string
  readonly machine: string
  /** Missing if it is unknown. */
  readonly zone?: string
  /** Of a server in the record. */
  readonly role: 'voter' | 'learner' | null
  /** Whether a record has it. */
  readonly listed: boolean
  readonly drained: boolean
  /** `unready`: it runs, but cannot do its part. */
  readonly state: 'up' | 'unready' | 'down' | 'unknown'
  /** These two are of a proxy that tells them. The URL is for applications, and has no login. */
  readonly version?: string
  readonly url?: string
}

export interface Roster {
  readonly members: readonly MemberRow[]
  /** Null if the servers that would tell could not be asked. */
  readonly needs: readonly Need[] | null
}

/** A roster as `status` and the API give it. */
export interface Outlook {
  readonly members: readonly MemberRow[]
  readonly resilience: Resilience | null
  readonly site?: SiteRow
  /** The servers demand a password of applications. */
  readonly needsPassword?: true
}

export interface SeenServers {
  /** The primary is the first. */
  readonly servers: readonly Heard<Fields>[]
  readonly primary: ServerRow
  readonly replicas: readonly ReplicaRow[]
}

export function outlookOf({ members, needs }: Roster): Outlook {
  if (!needs?.length) return { members, resilience: null }
  const zones = byZones(needs, members)?.machines
  return { members, resilience: { ...resilienceOf(needs, machinesOf(members)), ...(zones && { zones }) } }
}

export function loginOf(servers: readonly Heard<Fields>[]): Pick<Outlook, 'needsPassword'> {
  return servers.some(each => answerOf(each)?.deployment_password === '1') ? { needsPassword: true } : {}
}

export function joined(rosters: readonly Roster[]): Roster {
  const isKnown = rosters.every(({ needs }) => needs !== null)
  return {
    members: rosters.flatMap(({ members }) => members),
    needs: isKnown ? rosters.flatMap(({ needs }) => needs!) : null,
  }
}

export function deploymentRoster(seen: Observation, report: Report): Roster {
  const placement = placementIn(seen)
  return joined([
    isPassive(seen)
      ? standbyRoster(seen, report, placement)
      : serverRoster({ ...report, servers: seen.servers }, placement),
    sentinelRoster(seen, report, placement),
    proxyRoster(seen, placement),
  ])
}

function rowOf(
  placement: Placement,
  kind: Kind,
  where: string,
  state: MemberRow['state'],
  entry: DeploymentMember | undefined = entryOf(placement.record, kind, where),
): MemberRow {
  const address = entry === undefined ? where : addressOf(entry)
  const zone = placement.zones.get(where) || placement.zones.get(address)
  return {
    kind,
    address,
    machine: machineOf(placement, where, entry),
    ...(zone && { zone }),
    role: kind !== 'server' || entry === undefined ? null : entry.role === 'voter' ? 'voter' : 'learner',
    listed: entry !== undefined,
    drained: entry?.drained === true,
    state,
  }
}

/** One row for each member, also for those of the record of which nothing was heard. */
function completed(
  rows: readonly MemberRow[],
  placement: Placement,
  kind: Kind,
  state: MemberRow['state'] = 'down',
): MemberRow[] {
  const { record } = placement
  const listed = record === null ? [] : membersOf(record, kind)
  const all = [...rows, ...listed.map(entry => rowOf(placement, kind, addressOf(entry), state, entry))]
  return all.filter((row, at) => all.findIndex(({ address }) => address === row.address) === at)
}

const machinesOf = (rows: readonly MemberRow[]): string[] => rows.map(({ machine }) => machine)
const works = ({ state }: MemberRow): boolean => state === 'up' || state === 'unknown'

function needOf(of: Need['of'], needed: number, now: readonly MemberRow[], all: readonly MemberRow[]): Need {
  return { of, now: { needed, machines: machinesOf(now) }, planned: { needed, machines: machinesOf(all) } }
}

function stateOf(row: ServerRow | ReplicaRow): MemberRow['state'] {
  if (row.state === 'down') return 'down'
  if (row.role === null) return 'unknown'
  return row.state === 'loading' || ('link' in row && row.link !== 'up') ? 'unready' : 'up'
}

/** The primary's row is the first. */
export function serverRoster(seen: SeenServers, placement: Placement = placementIn(seen)): Roster {
  const { servers, primary, replicas } = seen
  const { record } = placement
  const rows = [primary, ...replicas].map((row, at) =>
    rowOf(placement, 'server', row.address, stateOf(row), serverEntry(record, servers[at]!)),
  )
  const members = completed(rows, placement, 'server')
  const set = summarizeSyncSet(infosOf(seen))
  if (!isModeKnown(set, [primary, ...replicas])) return { members, needs: null }
  const voters = members.filter(({ role }) => record === null || role === 'voter')
  const heirs = voters.filter(row => replicas[rows.indexOf(row) - 1]?.priority !== 0)
  const fit = heirs.filter(
    row => row.state === 'unknown' || (replicas[rows.indexOf(row) - 1]?.promotable ?? works(row)),
  )
  // Before the founding no server takes writes, except in an asynchronous shard.
  const isIdle = (info: Fields | null): boolean =>
    set?.state === 'forming' || (isBlank(info) && info!.cluster_enabled !== '1')
  const able = fit.filter(row => !isIdle(answerOf(servers[rows.indexOf(row)]!)))
  const needs = [needOf('server', 1, able, heirs)]
  const least = Math.max(0, ...able.map(row => minReplicasOf(answerOf(servers[rows.indexOf(row)]!))))
  const copies = members.filter(row => works(row) || able.includes(row))
  if (least > 0) needs.push(needOf('replicas', least + 1, copies, members))
  if (set === null || set.members.length === 0) return { members, needs }
  const known = servers.flatMap(server => listedMembers(answerOf(server) ?? {}))
  const inSet = set.members.map(({ address }) => {
    const id = known.find(each => each.address === address)?.id
    const row = rows[servers.findIndex(server => answerOf(server)?.quorum_member_id === id)]
    return (
      row ??
      members.find(each => each.address === address) ??
      rowOf(placement, 'server', address, 'unknown', entryOf(record, 'server', address, id))
    )
  })
  const counting = inSet.filter(
    (row, at) => row.state !== 'down' && ['leader', 'online', 'intact'].includes(set.members[at]!.state),
  )
  const now = { needed: set.needed, machines: machinesOf(counting) }
  const planned = majorityOf(machinesOf(record === null ? inSet : voters))
  return { members, needs: [{ of: 'voters', now, planned }, ...needs] }
}

/** To take over, it needs most of its voters, whether or not they have a link. */
function standbyRoster(seen: Observation, { replicas }: Report, placement: Placement): Roster {
  const rows = ownServers(seen).map((server, at) =>
    rowOf(placement, 'server', server.where, stateOf(replicas[at]!), serverEntry(placement.record, server)),
  )
  const members = completed(rows, placement, 'server')
  const voters = members.filter(({ role }) => role === 'voter')
  const running = voters.filter(({ state }) => state !== 'down')
  return { members, needs: [needOf('voters', (voters.length >> 1) + 1, running, voters)] }
}

/** The sentinel of the newest view may have been asked at any address, but its peers know the right one. */
function ownAddress({ sentinels, newest }: Observation, where: string): string {
  const peers = sentinels.flatMap(sentinel => answerOf(sentinel)?.sentinels ?? [])
  const own = peers.find(row => !isDown(row) && !newest.sentinels.some(peer => peer.runid === row.runid))
  return own === undefined || peers.some(row => whereIn(row) === where) ? where : whereIn(own)
}

function sentinelRoster(seen: Observation, report: Report, placement: Placement): Roster {
  const { newest, sentinels } = seen
  const row = (where: string, id: string | undefined, isUp: boolean): MemberRow =>
    rowOf(
      placement,
      'sentinel',
      where,
      isUp ? 'up' : 'down',
      entryOf(placement.record, 'sentinel', where, id),
    )
  const asked = sentinels.find(({ answer }) => answer === newest)!
  const unlisted = [
    ...sentinels.filter(isUnlisted).map(({ where }) => where),
    ...addressesIn(seen, 'unlisted-sentinels'),
  ]
  const rows = [
    row(ownAddress(seen, asked.where), newest.id, true),
    ...newest.sentinels.map(peer => row(whereIn(peer), peer.runid, !isDown(peer))),
    ...unlisted.map(where => row(where, undefined, true)),
  ]
  const members = completed(rows, placement, 'sentinel')
  // A sentinel that lacks the record counts every peer that it has ever known.
  const counted = newest.record ? members.filter(({ listed }) => listed) : rows.slice(0, report.quorum.known)
  return { members, needs: [needOf('sentinels', report.quorum.needed, counted.filter(works), counted)] }
}

/** Those that any listed sentinel has in such a field of SENTINEL MASTER. */
export function addressesIn({ sentinels }: Observation, field: 'strangers' | 'unlisted-sentinels'): string[] {
  const all = sentinels
    .filter(each => !isUnlisted(each))
    .flatMap(sentinel => answerOf(sentinel)?.primary[field]?.split(',') ?? [])
  return [...new Set(all)].filter(Boolean)
}

/** A proxy works as long as it reaches one sentinel, so the best that any says of it holds. */
const PROXY_STATES = [
  ['ok', 'up'],
  ['drained', 'up'],
  ['unready', 'unready'],
  ['unknown', 'unknown'],
  ['down', 'down'],
] as const

function proxyRoster({ sentinels, hungProxies = [] }: Observation, placement: Placement): Roster {
  const lists = sentinels
    .filter(each => sentinels.every(isUnlisted) || !isUnlisted(each))
    .map(each => answerOf(each)?.proxies)
  const heard = lists.flatMap(list => list ?? [])
  const rows = PROXY_STATES.flatMap(([said, state]) =>
    heard
      .filter(row => row.state === said)
      .map(row => ({
        ...rowOf(placement, 'proxy', whereIn(row), state),
        ...(row.version && { version: `Holdfast ${row.version}` }),
        ...(row.url && { url: row.url }),
      })),
  )
  const hung = hungProxies.map(where => rowOf(placement, 'proxy', where, 'down'))
  const members = completed([...hung, ...rows], placement, 'proxy', lists.some(Boolean) ? 'down' : 'unknown')
  const ready = members.filter(row => works(row) && !row.drained)
  return {
    members: members.sort((a, b) => (a.address < b.address ? -1 : 1)),
    needs: members.length === 0 ? [] : [needOf('proxy', 1, ready, members)],
  }
}

/**
 * A shard without quorum writes is replaced by the votes of most primaries.
 * @param shards the rosters of those that have slots
 */
export function needOfPrimaries(shards: readonly Roster[]): Need {
  const spread: string[] = []
  const load = (machine: string): number => spread.filter(each => each === machine).length
  for (const { members, needs } of shards) {
    const heirs = needs?.find(need => need.of === 'server')?.planned.machines ?? []
    spread.push([members[0]!.machine, ...heirs].sort((a, b) => load(a) - load(b))[0]!)
  }
  const planned = majorityOf(spread)
  const machines = machinesOf(shards.map(({ members }) => members[0]!).filter(works))
  return { of: 'primaries', now: { ...planned, machines }, planned }
}
