/*
 * The sentinel beside quorum writes. The servers of a sync set elect their leader themselves: REPLICAOF NO
 * ONE only makes one of them a candidate, and a restarted primary stands without being asked. So the data is
 * safe whatever the sentinels do. Their task is to choose a candidate when no server leads, and always to end
 * up naming the one that does. All of it follows from INFO; nothing is stored.
 */
import { DOWN_AFTER } from '../../shared/replication/hello.ts'
import { listedMembers } from '../../shared/replication/sync-set-summary.ts'
import { helloCommand, type Step } from './context.ts'
import { clockSkew, currentAddress, hasCurrentInfo, sameAddress, serversOf } from './state.ts'
import type { Instance, Master, QuorumReport, SentinelState } from './types.ts'

/** A primary has at least this long to win its lease back, ms. */
const UNLED_MIN_MS = 1000
/** An older report of being the leader does not count, ms. */
const CLAIM_MS = 3000
/** After a handover, the hello of the sentinel that led it has this long to arrive, ms. */
const HELLO_MS = 250
/** An election of the members waits for at most this many syncs in a row. */
const ELECTION_SYNCS = 4
const ELECTION_MAX_MS = 60_000
/** A member whose disk has taken this long is promoted only after those whose disks take half as long. */
const SLOW_DISK_MS = 1000
const UNLED_STATES = ['isolated', 'candidate', 'follower']

/** From the `quorum_` fields of an INFO; null if the server replicates asynchronously. */
export function quorumReport(
  fields: Readonly<Record<string, string>>,
  before: QuorumReport | null,
  now: number,
): QuorumReport | null {
  const state = fields.quorum_state ?? 'pending'
  if (state === 'pending' || fields.quorum_mode === 'no') return null
  const number = (name: string) => Number(fields[name]) || 0
  return {
    state,
    generation: number('quorum_generation'),
    members: listedMembers(fields).map(({ id }) => id),
    epoch: number('quorum_epoch'),
    dataEpoch: number('quorum_data_epoch'),
    intact: fields.quorum_intact === '1',
    downAfter: fields.quorum_down_after_ms === undefined ? null : number('quorum_down_after_ms'),
    unledSince: UNLED_STATES.includes(state) ? before?.unledSince || now : 0,
  }
}

/**
 * A founder reports its new set and goes down for good. The other members have not heard of that set, and we
 * would wait for them to elect a leader. So we drop the report when half of its members have since said that
 * they have no set. One that has lost its disk cannot say so: it has a new ID. Only a cache gives up a set
 * for such servers, and then any that is not a member counts.
 */
export function forgetAbandonedSets(master: Master): void {
  const servers = serversOf(master)
  for (const server of servers) {
    const { quorum } = server
    if (!quorum?.members.length || !server.sdown || hasCurrentInfo(server)) continue
    const since = Math.max(server.sdownSince, server.infoRefresh)
    const outside = servers.filter(each => {
      if (!hasCurrentInfo(each) || each.infoRefresh <= since) return false
      return quorum.members.includes(each.memberId) ? !hasSet(each) : each.deployment?.isCache
    })
    if (2 * outside.length >= quorum.members.length)
      server.quorum = { ...quorum, state: 'forming', generation: 0, members: [], unledSince: 0 }
  }
}

function hasSet({ quorum }: Instance): boolean {
  return quorum !== null && quorum.generation > 0
}

/** A member stands for election by itself after several times our down-after (follow-leader.ts). */
export function tellDownAfter(step: Step, master: Master, server: Instance): void {
  const { downAfter, isUnlisted } = master
  const { quorum } = server
  if (quorum === null || (quorum.downAfter ?? downAfter) === downAfter || isUnlisted) return
  if (step.send(server, 'hello', [helloCommand(master, server, `${DOWN_AFTER}${downAfter}`)]))
    quorum.downAfter = downAfter
}

/** Its listed ID is in one file with the sync set, so it has not merely lost the set. */
function isAsynchronous({ deployment, quorum }: Instance): boolean {
  return quorum === null && deployment?.record?.members.some(({ id }) => id === deployment.memberId) === true
}

/** The highest generation of a sync set among the servers; 0: they have none. */
export function generationOf(master: Master): number {
  const { primary } = master
  let generation = primary.quorum?.generation ?? 0
  for (const replica of master.replicas.values()) {
    // One that loads cannot hear of the end of its set.
    if (replica.quorum === null || (replica.loading && isAsynchronous(primary))) continue
    // A replica reported a sync set and went down for good; then quorum writes were switched off. Its last
    // report would keep the set alive for us, so a later one of the primary overrules it.
    const outdated = primary.quorum === null && primary.infoRefresh > replica.infoRefresh
    if (!outdated || hasCurrentInfo(replica)) generation = Math.max(generation, replica.quorum.generation)
  }
  return generation
}

/** Whether the server has a sync set, and no other server has a later one. */
export function isMember(master: Master, { quorum }: Instance): boolean {
  return quorum !== null && quorum.generation > 0 && quorum.generation >= generationOf(master)
}

/** Whether the server reports that it holds the lease, and none reports a later leader. */
export function leads(master: Master, server: Instance, now: number): boolean {
  const { quorum } = server
  if (quorum?.state !== 'leader' || server.roleReported !== 'master' || !hasCurrentInfo(server)) return false
  // The primary is asked less often, but we watch its channel.
  if (server !== master.primary && (server.sdown || now - server.infoRefresh > CLAIM_MS)) return false
  if (!isMember(master, server)) return false
  // A candidate raises its epoch and that of its voters, and may then lose. So a higher epoch deposes this
  // leader only if its server was elected, or has data of that epoch.
  return serversOf(master).every(({ quorum: other }) => {
    if (other === null || other.generation !== quorum.generation) return true
    const elected = other.state === 'leader' || other.state === 'isolated'
    return (elected ? other.epoch : other.dataEpoch) <= quorum.epoch
  })
}

/** The leader, if it is not the server that we name. It may be that server under another address. */
export function rivalLeader(master: Master, now: number): Instance | null {
  const named = currentAddress(master)
  if (named !== master.primary && named.runId !== master.primary.runId && leads(master, master.primary, now))
    return master.primary
  for (const replica of master.replicas.values()) {
    if (replica.runId !== named.runId && leads(master, replica, now)) return replica
  }
  return null
}

/** Whether the primary answers, but does not lead its sync set, and is not about to. */
export function hasLostTheLead(state: SentinelState, master: Master, now: number): boolean {
  const { primary } = master
  const rival = rivalLeader(master, now)
  if (rival !== null && rival !== primary) {
    const handedOver = primary.command.connected && rival.replicaRunId === rival.runId
    if (!handedOver || now - rival.roleReportedTime >= HELLO_MS) return true
  }
  if (!hasCurrentInfo(primary)) return false
  const { quorum, infoRefresh } = primary
  if (quorum === null || quorum.state === 'forming') return hasLostItsSet(state, master)
  if (quorum.unledSince === 0) return quorum.state === 'outsider'
  const since =
    quorum.state === 'isolated' ? Math.max(quorum.unledSince, primary.slowUntil) : quorum.unledSince
  return infoRefresh - since >= Math.max(UNLED_MIN_MS, master.downAfter) + electionMs(master)
}

/**
 * The primary has lost its disk and come back without a sync set; its replicas still have theirs, and refuse
 * to follow it. They also differ from it while the mode is being switched on or off, but then they stay
 * linked. So the sign is a member without a link to the primary.
 */
function hasLostItsSet(state: SentinelState, master: Master): boolean {
  const { host, port, deployment } = master.primary
  if (isAsynchronous(master.primary)) return false
  for (const replica of master.replicas.values()) {
    if (!isMember(master, replica) || replica.sdown || !hasCurrentInfo(replica)) continue
    // At a founding the replicas connect anew, and may report the set before our INFO of the founder does.
    if (deployment !== null && replica.quorum!.members.includes(deployment.memberId)) continue
    const linked = replica.roleReported === 'slave' && replica.masterLinkUp
    if (!linked || !sameAddress(state, replica.masterHost, replica.masterPort, host, port)) return true
  }
  return false
}

/** How much longer an election takes because all members' disks are slow. One that hangs adds nothing. */
export function electionMs(master: Master): number {
  const waits = serversOf(master)
    .filter(server => server !== master.primary && !server.sdown && isMember(master, server))
    .map(({ diskPeakMs }) => diskPeakMs)
  return waits.length === 0 ? 0 : Math.min(ELECTION_SYNCS * Math.min(...waits), ELECTION_MAX_MS)
}

/** 0 below `SLOW_DISK_MS`, and one more for each doubling. */
function diskClass({ diskPeakMs }: Instance): number {
  return Math.floor(Math.log2(Math.max(1, (2 * diskPeakMs) / SLOW_DISK_MS)))
}

/** Whether a server may have the role of primary and still not serve: it has a sync set, but no lease. */
export function lacksLease({ quorum }: Instance): boolean {
  return quorum !== null && quorum.state !== 'leader' && quorum.state !== 'forming'
}

/**
 * Orders the members for a promotion; 0 leaves it to priority and offset. Any of them can win, because it
 * catches up first; the one with the latest data wins soonest. One that has failed to may be cut off from the
 * other servers.
 */
export function compareMembers(master: Master, a: Instance, b: Instance): number {
  const [first, second] = [a.quorum!, b.quorum!]
  return (
    a.failedPromotions - b.failedPromotions ||
    diskClass(a) - diskClass(b) ||
    Number(second.intact) - Number(first.intact) ||
    Number(clockSkew(master, a) !== 0) - Number(clockSkew(master, b) !== 0) ||
    Number(a.unready) - Number(b.unready) ||
    second.dataEpoch - first.dataEpoch
  )
}
