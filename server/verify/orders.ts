/** How the primary's orders enter its log, and who gets them. */
import { encodeRequest } from '../../shared/resp/request.ts'
import { mayAppend } from '../engine/admission/may-append.ts'
import { controlRecord } from '../log/control-records.ts'
import type { ReplicaPeer } from '../replication/replica-peer.ts'
import type { Order } from './messages.ts'
import type { VerifyParts } from './parts.ts'

/** Without tools that read the log. */
export function replicasOf({ replication }: VerifyParts): ReplicaPeer[] {
  return [...replication.primary.peers].filter(peer => !peer.isReader && !peer.rdbOnly && peer.port > 0)
}

export function mayOrder({ quorum, replication, server }: VerifyParts): boolean {
  const isBetweenCommands = server.busy === null && !replication.wiring.engine.propagation.inTransaction
  return isBetweenCommands && mayAppend(server) && (!quorum.governs || quorum.state === 'leader')
}

export function logOrder(parts: VerifyParts, order: Order): void {
  if (replicasOf(parts).length === 0) return
  parts.server.replicationLog.appendInert(encodeRequest(controlRecord('verify', JSON.stringify(order))))
  parts.replication.wake()
}
