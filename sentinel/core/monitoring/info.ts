/* What a server reports in INFO (and in ROLE while a promotion is awaited), and the consequences. */

import { clockOffset } from '../../../shared/health/clocks.ts'
import {
  isDatabase,
  LINEAGE_FIELDS,
  noteLineage,
  unknownLineage,
} from '../../../shared/replication/lineage.ts'
import type { Reply } from '../../../shared/resp/reply.ts'
import type { Step } from '../context.ts'
import { mirrorServer } from '../deployment/mirror.ts'
import { recallCache } from '../deployment/recall.ts'
import { belongs, deploymentReport } from '../deployment/standing.ts'
import {
  askRole,
  confirmPromotion,
  joinedLaterGeneration,
  promotedRebooted,
  requestInfo,
} from '../failover/failover.ts'
import { noteReconfProgress } from '../failover/reconf.ts'
import { addReplica } from '../failover/switch.ts'
import { reviewSite } from '../site/review.ts'
import { isLeftOut, isPassive, siteReport } from '../site/role.ts'
import { findReplica, sameAddress } from '../state.ts'
import { forgetAbandonedSets, isMember, lacksLease, quorumReport } from '../sync-set.ts'
import type { Instance, Master } from '../types.ts'
import { listedReplicas } from './listed-replicas.ts'
import { noteReturn, primaryRebooted } from './reboot.ts'

const QUORUM = 'quorum_'
const PREFIXES = 'master|slave|replica|quorum|deployment|site|holdfast_replica|health_disk|health_ready'
/** The lines that matter, about one in eight. */
const FIELD = new RegExp(
  `^(${LINEAGE_FIELDS}|server_time_usec|holdfast_machine|holdfast_zone|(?:${PREFIXES})_\\w+):(.*)`,
  'gm',
)
/** With this many pending requests a change of role is asked about later, so that PINGs find room. */
const PENDING_MAX = 16

export function receiveInfo(step: Step, master: Master, inst: Instance, reply: Reply, sentAt: number): void {
  inst.infoPending = false
  if (typeof reply !== 'string') return
  const { now } = step
  inst.info = reply
  inst.infoRefresh = now
  inst.masterLinkDownMs = 0
  inst.machine = inst.zone = ''
  inst.holdsKeys = false
  inst.loading = false
  inst.guards = false
  inst.diskPeakMs = 0
  inst.unready = false
  inst.guardsAgainst = ''
  if (inst.deployment?.isStranger) inst.replicaAnnounced = true
  const lineage = unknownLineage()
  let role: Instance['roleReported'] | null = null
  const following = { host: inst.masterHost, port: inst.masterPort }
  const quorum: Record<string, string> = {}
  const deployment: Record<string, string> = {}
  const site: Record<string, string> = {}
  for (const field of reply.matchAll(FIELD)) {
    const name = field[1]!
    const value = field[2]!
    noteLineage(lineage, name, value)
    if (name === 'role') role = value === 'master' ? 'master' : value === 'slave' ? 'slave' : role
    else if (name === 'run_id') noteRunId(step, master, inst, value)
    else if (name === 'server_time_usec') inst.clock = clockOffset(value, sentAt, now)
    else if (name === 'holdfast_machine') inst.machine = value
    else if (name === 'holdfast_zone') inst.zone = value
    else if (name === 'master_host') following.host = value
    else if (name === 'master_port') following.port = Number(value)
    else if (name.startsWith(QUORUM)) quorum[name] = value
    else if (name.startsWith('deployment_')) deployment[name] = value
    else if (name.startsWith('site_')) site[name] = value
    else noteField(inst, name, value)
  }
  inst.lineage = lineage
  const generation = inst.quorum?.generation || Number.POSITIVE_INFINITY
  inst.quorum = quorumReport(quorum, inst.quorum, now)
  inst.memberId = quorum.quorum_member_id ?? ''
  inst.deployment = deploymentReport(step.state, master, inst, deployment)
  inst.site = inst.deployment === null ? null : siteReport(site, inst.site, now)
  // The file of a new sentinel may name the primary that its peers name.
  inst.isRemote ||= inst === master.primary && master.site === null && isOfActiveSite(master, inst)
  if (inst.isRemote) return noteRemote(step, master, inst, role)
  if (inst.deployment?.isStranger) {
    inst.site = null
    // Its sync set and its replicas are not ours, and clients must not read from it.
    inst.quorum = null
    inst.replicaAnnounced = false
    return
  }
  forgetAbandonedSets(master)
  if (inst.kind === 'master') noteReturn(step, master)
  if (role === null) return
  if (role === 'slave') {
    inst.replicaRunId = inst.runId
    noteFollowing(step, inst, following.host, following.port)
    noteLink(inst, now)
    if ((inst.quorum?.generation ?? 0) > generation) joinedLaterGeneration(step, master, inst)
  }
  // Its offset as a primary, so that a replica that was already promoted is compared by its data.
  if (role === 'master' && lineage.offset >= 0) inst.replOffset = lineage.offset
  if (role === 'master' && inst.kind === 'master') discoverReplicas(step, master, reply)
  if (role === 'slave' && inst.quorum !== null) discoverLeader(step, master, inst)
  noteRole(step, master, inst, role)
  reviewSite(step, master, inst)
  mirrorServer(step, master, inst)
  if (!belongs(step.state, master, inst)) inst.quorum = null
  if (step.state.tilt) return
  recallCache(step, master)
  if (role === 'slave' && inst.kind === 'slave') noteReconfProgress(step, master, inst)
}

function isOfActiveSite({ deploymentId }: Master, { deployment, site }: Instance): boolean {
  return deployment?.record === null && deployment.isStranger && site?.record.standby?.id === deploymentId
}

/** Its sync set, its record and its replicas are not ours. */
function noteRemote(step: Step, master: Master, inst: Instance, role: Instance['roleReported'] | null): void {
  inst.quorum = null
  inst.deployment = null
  if (role !== null) noteRole(step, master, inst, role)
  reviewSite(step, master, inst)
  mirrorServer(step, master, inst)
}

function noteField(inst: Instance, name: string, value: string): void {
  if (name === 'master_link_down_since_seconds') inst.masterLinkDownMs = Number(value) * 1000 || 0
  else if (name === 'master_link_status') inst.masterLinkUp = value === 'up'
  else if (name === 'slave_priority' || name === 'holdfast_replica_priority')
    inst.priority = Number(value) || 0
  else if (name === 'slave_repl_offset') inst.replOffset = Number(value) || 0
  else if (name === 'master_lineage_guard') inst.guards = value === '1'
  else if (name === 'master_lineage_guard_against') inst.guardsAgainst = value
  else if (name === 'health_disk_wait_ms') inst.diskPeakMs = Number(value) || 0
  else if (name === 'health_ready_to_lead') inst.unready = value === '0'
  else if (name === 'loading') inst.loading = value === '1'
  else if (isDatabase(name)) inst.holdsKeys = true
  else if (name === 'replica_announced') inst.replicaAnnounced = value !== '0'
}

/** A replica counts the time without a link by its wall clock, which may have jumped. */
function noteLink(inst: Instance, now: number): void {
  if (inst.masterLinkUp) inst.masterLinkSeenAt = now
  else if (inst.masterLinkSeenAt !== 0)
    inst.masterLinkDownMs = Math.min(inst.masterLinkDownMs, now - inst.masterLinkSeenAt)
}

function noteRunId(step: Step, master: Master, inst: Instance, runId: string): void {
  if (inst.runId !== '' && inst.runId !== runId) {
    step.event('notice', '+reboot', master, inst)
    inst.shutdownAt = 0
    inst.slowUntil = 0
    if (inst === master.promoted) promotedRebooted(step, master, inst)
    if (inst.kind === 'master' && master.masterRebootDownAfterPeriod !== 0) inst.rebootSince = step.now
    if (inst.kind === 'master') {
      primaryRebooted(step, master)
      for (const replica of master.replicas.values()) requestInfo(step, master, replica)
    }
  }
  inst.runId = runId
}

function noteFollowing(step: Step, inst: Instance, host: string, port: number): void {
  if (sameAddress(step.state, inst.masterHost, inst.masterPort, host, port)) return
  inst.masterHost = host
  inst.masterPort = port
  inst.confChangeTime = step.now
}

function discoverReplicas(step: Step, master: Master, info: string): void {
  for (const { host, port } of listedReplicas(info, master.record !== null))
    discover(step, master, host, port)
}

/** The members of a sync set may have elected a server that we have never heard of. */
function discoverLeader(step: Step, master: Master, follower: Instance): void {
  const { primary } = master
  if (isPassive(master) || isLeftOut(master, follower) || follower.site?.role === 'candidate') return
  // While our primary leads, an unknown address is probably another one of its own.
  if (!primary.sdown && (primary.infoRefresh === 0 || primary.quorum?.state === 'leader')) return
  if (follower.masterLinkUp && isMember(master, follower))
    discover(step, master, follower.masterHost, follower.masterPort)
}

function discover(step: Step, master: Master, host: string, port: number): void {
  if (findReplica(step.state, master, host, port) !== undefined) return
  if (sameAddress(step.state, master.primary.host, master.primary.port, host, port)) return
  const replica = addReplica(step, master, host, port)
  step.persist()
  step.event('notice', '+slave', master, replica)
}

function noteRole(step: Step, master: Master, inst: Instance, role: Instance['roleReported']): void {
  if (role !== inst.roleReported) {
    inst.roleReported = role
    inst.roleReportedTime = step.now
    if (role === 'slave') inst.confChangeTime = step.now
    const expected = (inst.kind === 'master') === (role === 'master')
    step.event(
      'verbose',
      expected ? '+role-change' : '-role-change',
      master,
      inst,
      `new reported role is ${role}`,
    )
  }
  if (step.state.tilt || role !== 'master' || inst.kind !== 'slave' || lacksLease(inst)) return
  confirmPromotion(step, master, inst)
}

/** A server has published that its role, its primary or its state in the sync set has changed. */
export function roleChanged(step: Step, master: Master, inst: Instance): void {
  if (inst === master.promoted) askRole(step, master, inst)
  else if ((inst.quorum ?? master.site) !== null && inst.pending < PENDING_MAX)
    requestInfo(step, master, inst)
  else inst.changedAt ||= step.now
}

/** ROLE: ['master', offset, replicas] or ['slave', host, port, link state, offset]. */
export function receiveRole(step: Step, master: Master, inst: Instance, reply: Reply): void {
  if (!Array.isArray(reply)) return
  const role = reply[0]
  if (role === 'master' || role === 'slave') noteRole(step, master, inst, role)
}
