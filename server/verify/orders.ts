/** How the primary's orders enter its log, and who gets them. */
import { type DeploymentMember, membersOf } from '../../shared/replication/deployment.ts'
import { encodeRequest } from '../../shared/resp/request.ts'
import { controlRecord } from '../log/control-records.ts'
import type { ReplicaPeer } from '../replication/replica-peer.ts'
import type { Order } from './messages.ts'
import type { VerifyParts } from './parts.ts'

const SILENT_MS = 2000

/** With the servers of a standby, which come last, and without tools that read the log. */
export function replicasOf({ replication }: VerifyParts): ReplicaPeer[] {
  const peers = [...replication.primary.peers]
  const own = peers.filter(peer => !peer.isReader && !peer.rdbOnly && peer.port > 0)
  return [...own, ...peers.filter(peer => peer.isStandby)]
}

/** A dead server that has been replaced keeps its link until `repl-timeout`. */
export function hasLeft(parts: VerifyParts, { ackAt, memberId, state }: ReplicaPeer): boolean {
  const { deployment } = parts.quorum.memberState
  if (deployment === undefined || memberId === '' || state !== 'online') return false
  const isListed = [...deployment.members, ...standbysOf(parts)].some(({ id }) => id === memberId)
  return !isListed && parts.replication.wiring.now() - ackAt > SILENT_MS
}

/** As the site record lists them. */
export function standbysOf({ quorum }: VerifyParts): DeploymentMember[] {
  const standby = quorum.memberState.site?.record.standby
  return standby ? membersOf(standby, 'server') : []
}

export function mayOrder({ replication, server }: VerifyParts): boolean {
  const isBetweenCommands = server.busy === null && !replication.wiring.engine.propagation.inTransaction
  return isBetweenCommands && server.authority.may('write')
}

export function logOrder(parts: VerifyParts, order: Order): void {
  if (replicasOf(parts).length === 0) return
  parts.server.replicationLog.appendInert(encodeRequest(controlRecord('verify', JSON.stringify(order))))
  parts.replication.wake()
}
