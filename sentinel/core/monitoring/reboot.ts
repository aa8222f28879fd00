/*
 * A primary that came back without its data. If it was killed and restarted at once, it always responds to
 * PING, so Redis Sentinel keeps it as the primary, and its replicas delete their data to match. Here it
 * counts as subjectively down for each sentinel that sees a replica with the lost data; an ordinary failover
 * follows: quorum, election, promotion of the best such replica, and the old primary becomes its replica.
 *
 * The replica itself must report that it followed this very primary and now refuses its data
 * (`master_lineage_guard` in INFO, see server/replication/lineage-guard.ts), and according to both INFOs the
 * primary must be behind it. So the decision needs no memory, and sentinels that have just started reach it,
 * too; and a server with other data that was just attached causes nothing. A real redis-server reports
 * nothing of this kind: its replicas count for a while after the primary's run ID has changed, as long as
 * they have no link and hold the history of the previous process.
 */
import { isBehind } from '../../../shared/replication/lineage.ts'
import type { Step } from '../context.ts'
import { hasCurrentInfo, sameAddress } from '../state.ts'
import { isMember } from '../sync-set.ts'
import type { Instance, Master, SentinelState } from '../types.ts'

/** A report of a replica older than this, ms, is no reason to replace the primary. */
const FRESH_MS = 5000
/** How long the history of a restarted primary is remembered after the restart was seen, ms. */
const FORMER_MS = 30_000
const FORMERS_MAX = 4

/** The primary's run ID has changed; `inst.lineage` still describes the previous process. */
export function primaryRebooted(step: Step, master: Master): void {
  const { id } = master.primary.lineage
  master.rebootSeenAt = step.now
  if (id === '' || master.formerLineages.includes(id)) return
  master.formerLineages.push(id)
  if (master.formerLineages.length > FORMERS_MAX) master.formerLineages.shift()
}

/** INFO of the primary has arrived: while it is loading, the time to remember does not begin. */
export function noteReturn(step: Step, master: Master): void {
  if (master.primary.loading && master.formerLineages.length > 0) master.rebootSeenAt = step.now
}

/** A new primary begins: nothing of the old one's past matters. */
export function forgetReboot(master: Master): void {
  master.rebootBehindSince = 0
  master.rebootSeenAt = 0
  master.formerLineages = []
}

/** Whether this replica has data that its primary lost in a restart. */
export function holdsWhatWasLost(
  state: SentinelState,
  master: Master,
  replica: Instance,
  now: number,
): boolean {
  const { primary } = master
  if (replica.roleReported !== 'slave' || replica.masterLinkUp || now - replica.infoRefresh > FRESH_MS)
    return false
  const itsMaster = sameAddress(state, replica.masterHost, replica.masterPort, primary.host, primary.port)
  if (replica.guards)
    return replica.guardsAgainst === '' ? itsMaster : replica.guardsAgainst === primary.runId
  if (!itsMaster || now - master.rebootSeenAt > FORMER_MS) return false
  return master.formerLineages.includes(replica.lineage.id)
}

function isWitness(state: SentinelState, master: Master, replica: Instance, now: number): boolean {
  if (replica.sdown || !replica.command.connected || replica.priority === 0) return false
  return holdsWhatWasLost(state, master, replica, now) && isBehind(master.primary.lineage, replica.lineage)
}

function findWitness({ state, now }: Step, master: Master): Instance | null {
  if (!master.rebootGuard || !hasCurrentInfo(master.primary)) return null
  // A member of a sync set catches up before it serves.
  if (isMember(master, master.primary)) return null
  for (const replica of master.replicas.values()) if (isWitness(state, master, replica, now)) return replica
  return null
}

/**
 * Checks whether the primary has returned with less data than a replica, which makes it SDOWN; or no longer
 * does so.
 */
export function checkReboot(step: Step, master: Master): void {
  // Once a replica has been selected, our own actions change what the servers report.
  if (master.failoverState !== 'none' && master.failoverState !== 'wait_start') return
  const witness = findWitness(step, master)
  if ((witness !== null) === (master.rebootBehindSince !== 0)) return
  if (witness === null) {
    master.rebootBehindSince = 0
    step.event('warning', '-reboot-behind', master, master.primary)
    return
  }
  master.rebootBehindSince = step.now
  const { lineage } = witness
  const held = `${witness.name} holds ${lineage.keys} keys at ${lineage.id}:${lineage.offset}`
  step.event('warning', '+reboot-behind', master, master.primary, held)
}
