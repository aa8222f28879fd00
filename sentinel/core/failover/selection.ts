/*
 * Selects the replica to promote with Redis's rules: unfit ones are excluded, then the smallest priority
 * wins, then the largest replication offset, then the smallest run ID.
 *
 * Two rules are our own. If replicas have data that the primary lost in a restart, only these are fit. And a
 * replica that has not received the data yet is unfit: if the primary fails just as another server has come
 * back empty and waits for its first sync, Redis may promote that server, and all others then delete their
 * data. The same happens when all servers restart at once and one has lost its disk: it has nothing to load,
 * so it is up first.
 *
 * The members of a sync set need none of the rules about data, because they catch up before they serve. A
 * cache gives them up if no replica meets them.
 */
import { lowerCase } from '../../../shared/bytes/ascii.ts'
import { promotable, willing } from '../deployment/standing.ts'
import { holdsWhatWasLost } from '../monitoring/reboot.ts'
import { clockSkew, hasCurrentInfo } from '../state.ts'
import { compareMembers, generationOf, isMember, leads } from '../sync-set.ts'
import type { Instance, Master, SentinelState } from '../types.ts'

/**
 * The maximum age of a replica's last sign of life, and of its INFO while the primary is down, in ping
 * periods.
 */
const FRESH_PING_PERIODS = 5
const FRESH_INFO_PERIODS = 3
const LINK_DOWN_FACTOR = 10
/** For so long, ms, after the primary went down other servers may still be starting. */
const STARTING_MS = 30_000

/** null: no replica is fit. With `only`, no other replica is considered. */
export function selectReplica(
  state: SentinelState,
  master: Master,
  now: number,
  only: Instance | null = null,
): Instance | null {
  return candidates(state, master, now, only)[0] ?? null
}

/** The replicas that may be promoted, the best first. */
export function candidates(
  state: SentinelState,
  master: Master,
  now: number,
  only: Instance | null = null,
): Instance[] {
  const considered = only === null ? [...master.replicas.values()] : [only]
  const available = promotable(state, master, considered).filter(replica =>
    isAvailable(state, master, replica, now),
  )
  if (generationOf(master) > 0) {
    const leader = considered.find(replica => leads(master, replica, now))
    if (leader !== undefined) return [leader]
    const members = available.filter(replica => isMember(master, replica) && !replica.loading)
    return willing(state, master, members).sort(
      (a, b) => compareMembers(master, a, b) || compare(a, b, replica => replica.replOffset),
    )
  }
  const fit = available.filter(replica => hasData(master, replica, now))
  const keepers = fit.filter(replica => holdsWhatWasLost(state, master, replica, now))
  if (keepers.length > 0) return ranked(master, willing(state, master, keepers), heldOffset)
  if (master.rebootBehindSince !== 0) return []
  const takesAny = fit.length === 0 && master.primary.sdown && master.primary.deployment?.isCache !== false
  const left = takesAny ? available.filter(replica => replica.deployment?.isCache && !replica.loading) : fit
  return ranked(master, willing(state, master, left), replica => replica.replOffset)
}

/** Whether it is not ready, or has a clock by which keys would expire at another time. */
export function isAvoided(master: Master, replica: Instance): boolean {
  return replica.unready || clockSkew(master, replica) !== 0
}

/** Those that are avoided go last where that loses nothing: with as much data, or in a handover. */
function ranked(master: Master, fit: Instance[], offset: (replica: Instance) => number): Instance[] {
  const all = fit.toSorted((a, b) => compare(a, b, offset))
  const isPreferred = (replica: Instance): boolean =>
    !isAvoided(master, replica) && (master.handover !== 'no' || offset(replica) >= offset(all[0]!))
  return all.toSorted((a, b) => Number(isPreferred(b)) - Number(isPreferred(a)))
}

/**
 * Whether the primary itself may take the role when no replica is fit: it answers, but has come back as the
 * replica of a server that it cannot follow, for example because it could not rewrite its configuration. It
 * must not replace the data of others by nothing.
 */
export function mayBeReinstated(state: SentinelState, master: Master): boolean {
  const { primary, replicas, failoverForced } = master
  if (failoverForced || primary.roleReported !== 'slave' || !hasCurrentInfo(primary)) return false
  if (primary.masterLinkUp || primary.loading || primary.priority === 0) return false
  if (promotable(state, master, [primary]).length === 0) return false
  if (generationOf(master) > 0) return isMember(master, primary)
  if (primary.deployment?.isCache) return true
  return primary.holdsKeys || [...replicas.values()].every(({ holdsKeys, sdown }) => !holdsKeys && !sdown)
}

/**
 * When a full sync is offered, a real redis-server resets its offset as a replica, but not that of its data.
 */
function heldOffset(replica: Instance): number {
  return Math.max(replica.replOffset, replica.lineage.offset)
}

function isAvailable(state: SentinelState, master: Master, replica: Instance, now: number): boolean {
  const { primary } = master
  if (replica.sdown || !replica.command.connected) return false
  if (replica.priority === 0 || replica.infoRefresh === 0) return false
  if (now - replica.lastAvailTime > state.periods.ping * FRESH_PING_PERIODS) return false
  const infoAge = primary.sdown
    ? state.periods.ping * FRESH_PING_PERIODS
    : state.periods.info * FRESH_INFO_PERIODS
  return now - replica.infoRefresh <= infoAge
}

function hasData(master: Master, replica: Instance, now: number): boolean {
  const { primary } = master
  if (lacksData(primary, replica) || isBlank(master, replica, now)) return false
  return replica.masterLinkDownMs <= unservedFor(primary, now) + master.downAfter * LINK_DOWN_FACTOR
}

/**
 * How long the primary has not been able to serve replicas. If it calls itself a replica, or is starting
 * again, it counts as down only later.
 */
function unservedFor(primary: Instance, now: number): number {
  const { sdown, sdownSince, roleReported, roleReportedTime, rebootSince } = primary
  if (!sdown) return 0
  const since = [sdownSince]
  if (roleReported === 'slave') since.push(roleReportedTime)
  if (rebootSince !== 0) since.push(rebootSince)
  return now - Math.min(...since)
}

/**
 * A replica restarts empty, and the primary dies before it has synced: promoting it would delete the data
 * everywhere. But a replica is rightly empty after a FLUSHALL that we have not seen; that one has at least
 * the offset at which we last saw the primary with keys.
 */
function lacksData(primary: Instance, replica: Instance): boolean {
  if (replica.masterLinkUp || !primary.holdsKeys || replica.replOffset >= primary.replOffset) return false
  return !replica.holdsKeys || replica.loading
}

/**
 * All processes restart at once, so we know no offset of the primary, and a replica that has lost its disk is
 * up first. So one that has followed nobody since its start is unfit while it loads, or while it is empty and
 * another has data, or may have when it is up.
 */
function isBlank({ primary, replicas }: Master, replica: Instance, now: number): boolean {
  if (replica.masterLinkUp || replica.masterLinkDownMs >= 0) return false
  if (replica.loading || replica.holdsKeys) return replica.loading
  const starting = now - primary.sdownSince < STARTING_MS
  return [...replicas.values()].some(other => {
    if (other === replica || other.priority === 0) return false
    return other.holdsKeys || other.loading || (starting && (other.sdown || other.infoRefresh === 0))
  })
}

function compare(a: Instance, b: Instance, offset: (replica: Instance) => number): number {
  if (a.priority !== b.priority) return a.priority - b.priority
  if (offset(a) !== offset(b)) return offset(b) - offset(a)
  if (a.runId === b.runId) return 0
  if (a.runId === '') return 1
  if (b.runId === '') return -1
  return lowerCase(a.runId) < lowerCase(b.runId) ? -1 : 1
}
