/*
 * Follows our site from role to role. The servers decide all of it, so sentinels need no election for that:
 * each goes by the latest record of the sites that it has seen, and saves it.
 */
import { membersOf } from '../../../shared/replication/deployment.ts'
import {
  compareEpochs,
  disowns,
  hasOwnPrimary,
  recordOfSite,
  type SiteRole,
  supersedes,
} from '../../../shared/replication/sites.ts'
import type { Step } from '../context.ts'
import { confirms, isReplicaOf, samePlace } from '../deployment/standing.ts'
import { requestInfo } from '../failover/failover.ts'
import { announceSwitch, clearFailover, replacePrimary } from '../failover/switch.ts'
import { queueReconfScript } from '../scripts.ts'
import { findReplica, hasCurrentInfo, listed, serversOf } from '../state.ts'
import { leads } from '../sync-set.ts'
import type { Instance, Master, Site } from '../types.ts'
import { answers, isInformed, isLeftOut, isPassive, namesPrimary, reportedPrimary } from './role.ts'

/**
 * The configuration epochs of a site epoch begin at its multiple of this. So all sentinels give the first
 * primary the same one, and no hello of an earlier site epoch replaces it.
 */
const EPOCHS_PER_SITE_EPOCH = 1_000_000
/** Of the roles that the servers of a passive site report, the first is that of the site. */
const PASSIVE_ROLES: readonly SiteRole[] = ['candidate', 'detached', 'standby', 'deposed']

/** A server's INFO has arrived. */
export function reviewSite(step: Step, master: Master, server: Instance): void {
  const before = master.site
  if (before === null && server.site === null) return
  const wasPassive = isPassive(master)
  const site = nextSite(step, master, server)
  const isNewEpoch = before !== null && site !== null && compareEpochs(site.record, before.record) !== 0
  master.site = site
  for (const each of serversOf(master)) if (isLeftOut(master, each)) each.quorum = null
  if (isPassive(master)) followActiveSite(step, master)
  else if (wasPassive || (isNewEpoch && master.configEpoch < firstEpoch(site))) takeOver(step, master, server)
  if (site?.record !== before?.record || site?.role !== before?.role) step.persist()
  if (site?.role === before?.role && !isNewEpoch) return
  const text = `${master.name} ${site?.role ?? 'unpaired'} ${site?.record.epoch ?? 0}`
  step.event('warning', '+site-role', master, null, text)
  for (const each of serversOf(master)) requestInfo(step, master, each)
}

function nextSite({ state }: Step, master: Master, server: Instance): Site | null {
  const { site: ours, deploymentId } = master
  const { site: theirs } = server
  if (server.isRemote) {
    const isLater = isInformed(master, server) && supersedes(theirs!.record, ours!.record)
    if (isLater && !recordOfSite(theirs!.record, deploymentId))
      return { role: 'detached', record: theirs!.record }
    if (theirs?.record.standby?.id !== deploymentId) return ours
    // Our servers may all have been replaced, or our file may name only this one.
    const isNews = ours === null || isLater
    const role = ours === null || ours.role === 'detached' ? 'standby' : ours.role
    return isNews ? { role, record: theirs.record } : ours
  }
  if (!server.deployment?.listsItself) return ours
  const members = serversOf(master).filter(
    each => (each === server || answers(each)) && each.deployment?.listsItself,
  )
  // A wiped server may have believed a site with which ours has broken. A serving primary overrules it.
  const isPrimary = confirms(state, master, server)
  if (theirs?.record.id !== ours?.record.id && !isPrimary) {
    // The deployment may have been founded or paired anew.
    const lasts = members.some(
      ({ site }) => site && site.record.id === ours?.record.id && site.role !== 'candidate',
    )
    if (lasts || theirs === null || members.some(each => confirms(state, master, each))) return ours
  }
  if (theirs === null) return null
  const isOfPair = ours?.record.id === theirs.record.id
  if (isOfPair && disowns(ours.record, theirs.record, deploymentId)) return ours
  const isMisled = isOfPair && isPrimary && disowns(theirs.record, ours.record, deploymentId)
  const isBound = isOfPair && !isMisled && !isEpochLost(master)
  const known = isBound ? ours.record : theirs.record
  if (compareEpochs(theirs.record, known) < 0) return ours
  const record = supersedes(theirs.record, known) ? theirs.record : known
  if (record.active.id === deploymentId) {
    // Only a member of the new sync set can show us its leader.
    const isLed = !isPassive(master) || (hasOwnPrimary(theirs.role) && server.quorum?.generation)
    return { role: !isLed ? 'candidate' : record.seal ? 'sealed' : 'active', record }
  }
  const roles = members.map(({ site }) => site && compareEpochs(site.record, record) === 0 && site.role)
  if (!recordOfSite(record, deploymentId)) roles.push('detached')
  return { role: PASSIVE_ROLES.find(role => roles.includes(role)) ?? 'deposed', record }
}

/** The servers that knew our site epoch have lost their disks before any other heard of it. */
function isEpochLost(master: Master): boolean {
  // Our primary counts as down while it is of an earlier one.
  const members = serversOf(master).filter(each => each.deployment?.listsItself)
  const witnesses = master.primary.isRemote ? [...members, master.primary] : members
  // A candidate may have it in its log.
  const lacksIt = (each: Instance): boolean =>
    hasCurrentInfo(each) && each.site !== null && each.site.role !== 'candidate' && !isInformed(master, each)
  return (
    master.record !== null && members.length >= listed(master, 'server').length && witnesses.every(lacksIt)
  )
}

/** Makes our primary the active one or, while that is unknown, any server of the other site. */
export function followActiveSite(step: Step, master: Master): void {
  const { state } = step
  const { primary, deploymentId } = master
  const { record } = master.site!
  const other = record.active.id === deploymentId ? record.standby : record.active
  master.lastNamed ??= primary
  if (other === null) return
  const isOwn = (place: Pick<Instance, 'host' | 'port'>): boolean =>
    findReplica(state, master, place.host, place.port) !== undefined ||
    (!primary.isRemote && samePlace(state, primary, place))
  const wanted = [reportedPrimary(master), primary, ...membersOf(other, 'server')].find(
    each => each !== null && !isOwn(each),
  )
  if (wanted && !samePlace(state, primary, wanted)) {
    master.configIsOurs = false
    replacePrimary(step, master, wanted.host, wanted.port)
    master.primary.isRemote = true
  }
  if (namesPrimary(state, master)) tellClients(step, master, master.primary)
}

function firstEpoch(site: Site | null): number {
  return (site?.record.epoch ?? 0) * EPOCHS_PER_SITE_EPOCH
}

/**
 * `witness` says that our site is active. If its leader is dead already, or sentinels have picked different
 * servers, hellos and an ordinary failover mend that.
 */
function takeOver(step: Step, master: Master, witness: Instance): void {
  const { state, now } = step
  const own = serversOf(master).filter(each => !each.isRemote)
  const leader =
    own.find(each => answers(each) && leads(master, each, now)) ??
    own.find(each => isReplicaOf(state, witness, each)) ??
    witness
  master.configEpoch = Math.max(master.configEpoch, firstEpoch(master.site))
  master.configIsOurs = false
  state.currentEpoch = Math.max(state.currentEpoch, master.configEpoch)
  tellClients(step, master, leader)
  master.lastNamed = null
  if (leader === master.primary) clearFailover(step, master)
  else replacePrimary(step, master, leader.host, leader.port)
}

function tellClients(step: Step, master: Master, primary: Instance): void {
  const old = master.lastNamed ?? master.primary
  master.lastNamed = primary
  if (samePlace(step.state, old, primary)) return
  announceSwitch(step, master, old, primary.host, primary.port)
  queueReconfScript(step, master, 'observer', old, primary.host, primary.port)
}
