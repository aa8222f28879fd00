/** Quorum writes of a whole deployment, from the INFO of its servers: for the tools and the topology page. */
import { numbered } from './numbered-fields.ts'

type Info = Readonly<Record<string, string | undefined>>

export interface ServerInfo {
  /** host:port */
  readonly address: string
  /** Null if it does not answer. */
  readonly info: Info | null
}

interface MemberSummary {
  readonly address: string
  /**
   * As the leader sees it: `leader`, `online`, `syncing`, `down`, `left`. Without a leader: `intact`,
   * `not-intact`, `loading`, `down`.
   */
  readonly state: string
}

export interface SyncSetSummary {
  readonly mode: string
  /**
   * `serving` with a leader, `leaderless` without, and `halted` if none can be elected whichever members
   * return. `pending` and `forming` have no set yet; the first takes asynchronous writes.
   */
  readonly state: 'serving' | 'leaderless' | 'halted' | 'pending' | 'forming'
  /** In the words of a server; null if nothing is wrong. */
  readonly trouble: string | null
  readonly generation: number
  readonly epoch: number
  readonly members: readonly MemberSummary[]
  /** Members that must have a write. */
  readonly needed: number
  /** After a loss of power that nobody has acknowledged: see `lossOfPower`. */
  readonly lostSince?: number
  /** The rest is null without a leader. */
  readonly leader: string | null
  /** `disks`, `zones` or `memory`. */
  readonly confirmedIn: string | null
  readonly commitOffset: number | null
  /** What is left of the lease. */
  readonly leaseMs: number | null
  /** How long replies have waited for a majority, on average since the leader's start. */
  readonly waitMs: number | null
}

const MEMBER = /^id=(\w+),ip=(.*),port=(\d+),state=(\w+)/

interface ListedMember extends MemberSummary {
  readonly id: string
}

/** The members of a server's sync set, as that server sees them. */
export function listedMembers(info: Info): ListedMember[] {
  return numbered(info, 'quorum_member').flatMap(line => {
    const [, id, host, port, state] = MEMBER.exec(line) ?? []
    if (id === undefined || state === undefined) return []
    return [{ id, address: host!.includes(':') ? `[${host}]:${port}` : `${host}:${port}`, state }]
  })
}

function numberIn({ info }: ServerInfo, name: string): number {
  return Number(info?.[name]) || 0
}

/** Whether each of two servers has the other in its sync set. */
export function shareSyncSet(one: Info, other: Info): boolean {
  const lists = (info: Info, { quorum_member_id: id }: Info): boolean =>
    listedMembers(info).some(member => member.id === id)
  return lists(one, other) && lists(other, one)
}

/**
 * The servers that have a sync set, the one with the latest data first. Among equals a primary comes first:
 * it may lead without ever having had a lease, and then its followers refuse to accept a loss.
 */
export function byLatestData<Server extends ServerInfo>(servers: readonly Server[]): Server[] {
  const holders = servers.filter(server => numberIn(server, 'quorum_generation') > 0)
  // A candidate copies a member's data before it is elected, and keeps its earlier data epoch until then.
  const epochOf = (server: Server): number =>
    Math.max(
      ...holders
        .filter(other => other === server || hasAllOf(server, other))
        .map(other => numberIn(other, 'quorum_data_epoch')),
    )
  const by = (a: Server, b: Server, key: string): number => numberIn(b, key) - numberIn(a, key)
  return holders.toSorted(
    (a, b) =>
      by(a, b, 'quorum_generation') ||
      epochOf(b) - epochOf(a) ||
      by(a, b, 'master_repl_offset') ||
      by(a, b, 'quorum_intact') ||
      Number(b.info!.role === 'master') - Number(a.info!.role === 'master'),
  )
}

/** Whether the other's log is the beginning of this server's, which has more. */
function hasAllOf(server: ServerInfo, other: ServerInfo): boolean {
  const offset = numberIn(other, 'master_repl_offset')
  const stream =
    other.info![offset < numberIn(other, 'second_repl_offset') ? 'master_replid2' : 'master_replid']
  return (
    stream !== undefined &&
    stream === server.info!.master_replid &&
    numberIn(server, 'master_repl_offset') > offset &&
    numberIn(server, 'quorum_generation') === numberIn(other, 'quorum_generation')
  )
}

/**
 * Null with quorum writes off.
 * @param servers the one that the sentinels name comes first
 */
export function summarizeSyncSet(servers: readonly ServerInfo[]): SyncSetSummary | null {
  const holders = byLatestData(servers)
  const leader = holders.find(({ info }) => info!.quorum_state === 'leader')
  const source = leader ?? holders[0] ?? servers[0]
  const info = source?.info
  if (source === undefined || info?.quorum_state === undefined) return null
  const members = membersOf(source, leader === undefined ? servers : null)
  const needed = numberIn(source, 'quorum_members_needed')
  const hopeful = members.filter(({ state }) => state !== 'not-intact').length
  const unled = hopeful < needed && unrecoverable(source, servers).length > 0 ? 'halted' : 'leaderless'
  const unfounded = info.quorum_state === 'pending' ? 'pending' : 'forming'
  // A follower only knows that it hears no leader.
  const standing = holders.find(each => ['candidate', 'isolated'].includes(each.info!.quorum_state!))
  const waits = numberIn(source, 'quorum_waits')
  return {
    mode: info.quorum_mode ?? '',
    state: leader !== undefined ? 'serving' : holders.length > 0 ? unled : unfounded,
    trouble: (leader ?? standing ?? source).info!.quorum_trouble || null,
    generation: numberIn(source, 'quorum_generation'),
    epoch: numberIn(source, 'quorum_epoch'),
    members,
    needed,
    ...(info.quorum_writes_lost_since && { lostSince: Number(info.quorum_writes_lost_since) }),
    leader: leader?.address ?? null,
    confirmedIn: leader?.info?.quorum_confirmed_in ?? null,
    commitOffset: leader ? numberIn(leader, 'quorum_commit_offset') : null,
    leaseMs: leader ? numberIn(leader, 'quorum_lease_ms') : null,
    waitMs: leader && waits > 0 ? Math.round(numberIn(leader, 'quorum_wait_usec') / waits) / 1000 : null,
  }
}

/** The members that are down, or would not go on by themselves after a loss of power. */
export function unrecoverable(source: ServerInfo, servers: readonly ServerInfo[]): ListedMember[] {
  const agrees = (id: string): boolean =>
    servers.some(({ info }) => info?.quorum_member_id === id && info.quorum_recoverable === '1')
  return listedMembers(source.info!).filter(({ id }) => !agrees(id))
}

/** @param servers where to look for the members' states; null: `source` knows them */
function membersOf(source: ServerInfo, servers: readonly ServerInfo[] | null): MemberSummary[] {
  const members = listedMembers(source.info!)
  const missing = members.filter(({ id }) => !servers?.some(({ info }) => info?.quorum_member_id === id))
  // A server with another ID at a member's address has lost its disk, unless the member may be elsewhere.
  const mayHaveMoved = servers?.some(
    ({ address, info }) => info === null && !missing.some(member => member.address === address),
  )
  const stateOf = ({ id, address, state }: ListedMember): string => {
    if (servers === null) return state
    const own = servers.find(({ info }) => info?.quorum_member_id === id)?.info
    if (own?.loading === '1') return 'loading'
    // A founder that has not heard of the set yet has confirmed nothing, and votes as soon as it does.
    if (own?.deployment_record && !Number(own.quorum_generation)) return 'intact'
    if (own) return own.quorum_intact === '1' ? 'intact' : 'not-intact'
    const isReplaced = servers.some(server => server.address === address && server.info !== null)
    return isReplaced && !mayHaveMoved ? 'not-intact' : 'down'
  }
  return members
    .map(member => ({ address: member.address, state: stateOf(member) }))
    .sort((a, b) => (a.address < b.address ? -1 : 1))
}
