/*
 * What a server is to our deployment, by the record and by its own INFO. Without a `deployment-id` no server
 * has a report, and every answer here leaves the decision to the other rules.
 */
import {
  type DeploymentMember,
  type DeploymentRecord,
  isLater,
  membersOf,
  readRecord,
} from '../../../shared/replication/deployment.ts'
import { sharedOffset } from '../../../shared/replication/lineage.ts'
import { isLeftOut, isPassive } from '../site/role.ts'
import { allInstances, hasCurrentInfo, sameAddress, serversOf } from '../state.ts'
import type { DeploymentReport, Instance, Master, SentinelState } from '../types.ts'

type Place = Pick<Instance, 'host' | 'port'>

export function samePlace(state: SentinelState, a: Place, b: Place): boolean {
  return sameAddress(state, a.host, a.port, b.host, b.port)
}

/** The entry with that ID, or else the one at that address. */
export function entryFor(
  state: SentinelState,
  members: readonly DeploymentMember[],
  id: string | undefined,
  place: Place,
): DeploymentMember | undefined {
  return members.find(each => id && each.id === id) ?? members.find(each => samePlace(state, each, place))
}

/** Without `announce-ip`, none is known before the first link is up. */
export function ownHosts({ announceIp }: SentinelState, master: Master): string[] {
  return announceIp ? [announceIp] : [...allInstances(master)].flatMap(each => each.localAddress || [])
}

export function isOwnPlace(state: SentinelState, master: Master, place: Place): boolean {
  const port = state.announcePort || state.port
  return ownHosts(state, master).some(host => samePlace(state, { host, port }, place))
}

/** Whether the record lists sentinels, and not us. */
export function omitsUs(state: SentinelState, master: Master, record: DeploymentRecord): boolean {
  const listed = membersOf(record, 'sentinel')
  return listed.length > 0 && !listed.some(each => each.id === state.myid || isOwnPlace(state, master, each))
}

/** From the `deployment_` fields of an INFO. */
export function deploymentReport(
  state: SentinelState,
  master: Master,
  server: Instance,
  fields: Readonly<Record<string, string>>,
): DeploymentReport | null {
  const { deployment_id: id, deployment_member_id: memberId = '' } = fields
  if (master.deploymentId === '' || id === undefined) return null
  const held = readRecord(fields.deployment_record)
  const record = id === master.deploymentId && held?.id === id ? held : null
  const listsItself =
    record !== null && entryFor(state, membersOf(record, 'server'), memberId, server) !== undefined
  const isCopy = record !== null && server !== master.primary && isOfOthers(state, master, record, memberId)
  return {
    state: fields.deployment_state ?? '',
    memberId,
    record,
    listsItself,
    isStranger: id !== master.deploymentId || isCopy,
    isCache: fields.deployment_cache === '1',
  }
}

/** A later record without us is of another founding, unless a member of our own generation has it. */
function isOfOthers(state: SentinelState, master: Master, record: DeploymentRecord, holder: string): boolean {
  const ours = master.record
  if (ours === null || !isLater(record, ours) || !omitsUs(state, master, record)) return false
  return record.generation > ours.generation || !ours.members.some(({ id }) => id === holder)
}

/** Its record, if that is later than ours. A replica may be ahead of us, and so may a new primary. */
export function laterRecord({ record }: Master, { deployment }: Instance): DeploymentRecord | null {
  const held = deployment?.record ?? null
  return held !== null && (record === null || isLater(held, record)) ? held : null
}

function entryOf(state: SentinelState, master: Master, server: Instance): DeploymentMember | undefined {
  const record = laterRecord(master, server) ?? master.record
  if (record === null) return undefined
  return entryFor(state, membersOf(record, 'server'), server.deployment?.memberId, server)
}

/**
 * Whether it is a primary now, and its record is confirmed. A server may be promoted just as it is removed.
 * Unlike a mere copy, it then feeds members.
 */
export function confirms(state: SentinelState, master: Master, server: Instance): boolean {
  const { deployment } = server
  if (!hasCurrentInfo(server) || deployment?.state !== 'confirmed' || deployment.record === null) return false
  return deployment.listsItself || followersOf(state, master, server).some(each => each.masterLinkUp)
}

/** The members that have it as their primary. */
function followersOf(state: SentinelState, master: Master, server: Instance): Instance[] {
  return serversOf(master).filter(
    each => hasCurrentInfo(each) && each.deployment?.listsItself && isReplicaOf(state, each, server),
  )
}

export function isUnfounded({ deployment }: Instance): boolean {
  return deployment?.state === 'unfounded' || deployment?.state === 'outsider'
}

export function isReplicaOf(state: SentinelState, server: Instance, primary: Place): boolean {
  const { roleReported, masterHost: host, masterPort: port } = server
  return roleReported === 'slave' && samePlace(state, { host, port }, primary)
}

/** Whether it is listed, or follows one of our servers. An unlisted one that does not has left. */
export function belongs(state: SentinelState, master: Master, server: Instance): boolean {
  if (server.deployment?.isStranger) return false
  if (master.record === null || server === master.primary || server === master.promoted) return true
  return (
    entryOf(state, master, server) !== undefined ||
    serversOf(master).some(each => isReplicaOf(state, server, each))
  )
}

/** Whether we may change its role. One whose later record omits us has other sentinels by now. */
export function isInOurCare(state: SentinelState, master: Master, server: Instance): boolean {
  if (isPassive(master) || isLeftOut(master, server)) return false
  const later = server.deployment?.listsItself ? laterRecord(master, server) : null
  if (master.isUnlisted || (later !== null && omitsUs(state, master, later))) return false
  return belongs(state, master, server)
}

export function mayPoint(state: SentinelState, master: Master, server: Instance, primary: Instance): boolean {
  if (master.deploymentId === '') return true
  // A new connection may lead to a stranger.
  if (server !== master.primary && !hasCurrentInfo(server)) return false
  return isInOurCare(state, master, server) && !(isUnfounded(primary) && server.deployment?.record)
}

/** Whether its data is not the deployment's, so that it must not be the primary. */
export function isImpostor(state: SentinelState, master: Master, server: Instance): boolean {
  const { deployment } = server
  const { record } = master
  if (deployment?.isStranger || deployment?.state === 'outsider') return true
  if (isLeftOut(master, server)) return true
  if (record === null || server.loading) return false
  if (deployment === null) return isUnrelated(master, server)
  if (deployment.record === null || deployment.record.generation < record.generation) return true
  return isLater(record, deployment.record) && entryOf(state, master, server) === undefined
}

/** Redis and Valkey show no record. Such a server is known by its member ID or its history. */
function isUnrelated(master: Master, { lineage, memberId }: Instance): boolean {
  if (memberId !== '' && master.record!.members.some(({ id }) => id === memberId)) return false
  const holders = serversOf(master).filter(
    each => hasCurrentInfo(each) && each.deployment?.listsItself && !each.loading,
  )
  return holders.length > 0 && holders.every(each => sharedOffset(lineage, each.lineage) < 0)
}

/** Those that the record allows as the primary. */
export function promotable(state: SentinelState, master: Master, servers: Instance[]): Instance[] {
  if (master.deploymentId === '') return servers
  return servers.filter(server => {
    if (isUnfounded(server) || isImpostor(state, master, server) || !isInOurCare(state, master, server))
      return false
    if (master.record === null || entryOf(state, master, server)?.role === 'voter') return true
    // Until the sync set has caught up with the record, a former voter may be the only one that can win.
    return master.primary.sdown && server.quorum?.members.includes(server.memberId) === true
  })
}

/** Leaves out drained and former voters, unless there is no other, or all others have failed more often. */
export function willing(state: SentinelState, master: Master, fit: Instance[]): Instance[] {
  if (master.record === null) return fit
  const fewest = Math.min(...fit.map(({ failedPromotions }) => failedPromotions))
  const keen = fit.filter(server => {
    const entry = entryOf(state, master, server)
    return entry?.role === 'voter' && !entry.drained
  })
  return keen.some(({ failedPromotions }) => failedPromotions === fewest) ? keen : fit
}

/** How far the servers with a record bear out that this one is the primary: 0 to 2. */
export function backing(state: SentinelState, master: Master, server: Instance): number {
  return confirms(state, master, server) ? 2 : Number(followersOf(state, master, server).length > 0)
}
