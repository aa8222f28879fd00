/*
 * Fast detection: a primary whose process has ended is down at once, where Redis waits for down-after.
 *
 * The evidence has three parts. A connection on which the primary had answered was closed or reset; a new one
 * is refused; and the replica that would be promoted followed the primary until that moment and has lost its
 * link too. The last part rules out a proxy or firewall that refuses only us, and it shows that the replica
 * has read all that the primary sent. Silence, LOADING and BUSY are no evidence, and neither is the end of a
 * primary that announced its shutdown: it is probably being restarted.
 *
 * The evidence ends with any attempt that is not refused, and a leader makes a last one before it promotes.
 * return.ts deals with a primary that is back after that.
 */
import { sharedOffset } from '../../../shared/replication/lineage.ts'
import type { Step } from '../context.ts'
import { candidates, isAvoided } from '../failover/selection.ts'
import { hasCurrentInfo, sameAddress } from '../state.ts'
import { generationOf } from '../sync-set.ts'
import type { Crash, Instance, Master } from '../types.ts'

/** The first refusal must follow the end of the connection within this time, ms. */
const REFUSAL_MS = 1000
/** A replica may notice the end this much earlier than we do, ms. */
const NOTICE_MS = 100
/** An announced shutdown may take this long, ms; it may also fail or be aborted, which is not announced. */
const SHUTDOWN_MS = 60_000
/** The address is watched closely for down-after, but no longer than this, ms. */
const WATCH_MAX_MS = 60_000

/** The command link to a server has ended by itself after it was up. */
export function noteLoss({ now }: Step, master: Master, inst: Instance): void {
  // `refused-after-milliseconds` is the operator's own rule for refusals.
  if (!master.fastDetection || master.refusedAfter !== 0) return
  if (inst !== master.primary || inst.isRemote || inst.roleReported !== 'master') return
  if (inst.shutdownAt !== 0 && now - inst.shutdownAt < SHUTDOWN_MS) return
  inst.crash = { lostAt: now, refusedAt: 0, idleAt: 0, proven: false }
}

/** An attempt to open the command link has failed. */
export function noteAttempt({ now }: Step, inst: Instance, refused: boolean): void {
  const { crash } = inst
  if (crash === null) return
  const fresh = now - crash.lostAt <= REFUSAL_MS
  if (refused && (fresh || crash.refusedAt !== 0)) {
    crash.refusedAt = inst.command.since
    crash.idleAt = inst.command.since
  } else if (!fresh || crash.refusedAt !== 0) inst.crash = null
  // A dying process closes its connections before its listening socket, which may still accept our first
  // attempt. So within the first second a failure other than a refusal leaves the evidence open.
}

/** The command link is up: a process runs there. */
export function noteConnection(inst: Instance): void {
  if (inst.crash === null) return
  inst.crash.proven = false
  if (inst.crash.refusedAt === 0) inst.crash = null
}

/** The server has published SHUTTING_DOWN, which may overtake the end of the other link or follow it. */
export function noteShutdown({ now }: Step, inst: Instance): void {
  inst.shutdownAt = now
  inst.crash = null
}

/** Whether we try to connect with every tick: by the rule of down-after, it would still be the primary. */
export function isExpectedBack(master: Master, { crash }: Instance, now: number): boolean {
  return crash !== null && now - crash.lostAt <= Math.min(master.downAfter, WATCH_MAX_MS)
}

/** The crash of the primary, if our last attempt to connect was refused. */
function refusing({ primary }: Master): Crash | null {
  const { crash, command } = primary
  return crash !== null && crash.refusedAt !== 0 && !command.connected ? crash : null
}

/** Whether we need a new INFO of this replica at once, because it has yet to report the end of its link. */
export function awaitsReport(master: Master, replica: Instance, now: number): boolean {
  const crash = refusing(master)
  if (crash === null || replica.infoPending || now - crash.lostAt > REFUSAL_MS) return false
  return replica.masterLinkUp || replica.infoRefresh < crash.lostAt
}

/** Whether the evidence is complete. It stays so until the primary's address stops refusing. */
export function hasCrashed(step: Step, master: Master): boolean {
  const crash = refusing(master)
  if (crash === null || !master.fastDetection) return false
  crash.proven ||= earlyCandidate(step, master) !== null
  return crash.proven
}

/** The replica to promote before down-after: a witness of the crash, and as good as any other. */
export function earlyCandidate(step: Step, master: Master): Instance | null {
  const crash = refusing(master)
  const ranked = candidates(step.state, master, step.now)
  const [best] = ranked
  if (crash === null || best === undefined) return null
  const peers = ranked.filter(
    each => each.priority === best.priority && isAvoided(master, each) === isAvoided(master, best),
  )
  // A member of a sync set fetches what it lacks from the others.
  if (generationOf(master) > 0) return peers.find(each => hasNoLink(each, crash)) ?? null
  const equals = peers.filter(each => each.replOffset === best.replOffset)
  return equals.find(each => isWitness(step, master.primary, each, crash)) ?? null
}

function hasNoLink(replica: Instance, { lostAt }: Crash): boolean {
  if (!hasCurrentInfo(replica) || replica.infoRefresh < lostAt) return false
  return replica.roleReported === 'slave' && !replica.masterLinkUp && !replica.loading
}

/** Whether the replica was in sync with the primary until the crash, and has no link now. */
function isWitness({ state }: Step, primary: Instance, replica: Instance, crash: Crash): boolean {
  const { masterHost, masterPort, masterLinkDownMs, infoRefresh, lineage } = replica
  if (!hasNoLink(replica, crash)) return false
  if (!sameAddress(state, masterHost, masterPort, primary.host, primary.port)) return false
  if (masterLinkDownMs < 0 || masterLinkDownMs > infoRefresh - crash.lostAt + NOTICE_MS) return false
  const sameHistory = sharedOffset(primary.lineage, lineage) === Number.POSITIVE_INFINITY
  return sameHistory && replica.replOffset >= primary.lineage.offset
}
