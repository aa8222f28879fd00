/** Answers the requests of other members. */

import type { Client } from '../../shared/client/client.ts'
import { MEMBER_NAME } from '../../shared/client/peers.ts'
import { hostOf } from '../replication/replica-peer.ts'
import { CALLER_MS } from './callers.ts'
import type { Receipt, Report, Request } from './messages.ts'
import type { Quorum } from './quorum.ts'

export function answer(quorum: Quorum, sent: Request, client: Client): Receipt | Report {
  const { follower, leadership, parts, stream } = quorum
  const seen = hostOf(client)
  client.name = MEMBER_NAME
  const request = { ...sent, from: { ...sent.from, host: sent.from.host || seen } }
  quorum.rivals.hear(request)
  if (request.kind === 'heartbeat') {
    const accepted = follower.heartbeat(request, client)
    if (accepted) stream.asynchronous = false
    return follower.receipt(accepted, seen)
  }
  const { kind, from, set } = request
  if (parts.server.loading || from.id === parts.file.state.id) return reportOf(quorum, false, seen)
  if (leadership.leader === null || set?.id !== quorum.set?.id) follower.learn(set)
  const related = set !== null && set.origin === quorum.set?.origin
  if (kind === 'join' || (kind === 'probe' && (related || !stream.governs)))
    parts.callers.add(from, set, CALLER_MS)
  if (kind === 'join') leadership.leader?.invite(from)
  if (kind === 'take-over' && set?.id === quorum.set?.id && stream.governs) leadership.stand(true)
  return reportOf(quorum, request.kind === 'fence' && follower.vote(request), seen)
}

function reportOf(quorum: Quorum, accepted: boolean, seen: string): Report {
  const { follower, leadership, parts } = quorum
  return {
    ...follower.report(accepted, seen),
    leading: leadership.leader !== null,
    asynchronous: !parts.replication.isReplica() && !quorum.enforced,
  }
}
