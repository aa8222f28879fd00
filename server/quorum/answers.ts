/** Answers the requests of other members. */
import type { Client } from '../../shared/client/client.ts'
import { hostOf } from '../replication/replica-peer.ts'
import type { Receipt, Report, Request } from './messages.ts'
import type { Quorum } from './quorum.ts'

/** For how long a server that has asked us is contacted, ms. */
const CALLER_MS = 3000

export function answer(quorum: Quorum, sent: Request, client: Client): Receipt | Report {
  const { follower, leadership, parts, stream } = quorum
  const seen = hostOf(client)
  const request = { ...sent, from: { ...sent.from, host: sent.from.host || seen } }
  if (request.kind === 'heartbeat') {
    const accepted = follower.heartbeat(request, client)
    if (accepted) stream.asynchronous = false
    return follower.receipt(accepted, seen)
  }
  const { kind, from, set } = request
  const ours = set !== null && set.id === quorum.set?.id && !parts.server.loading
  if (ours && leadership.leader === null) follower.learn(set)
  if (kind === 'join' || (ours && kind === 'probe')) parts.callers.add(from, set, CALLER_MS)
  if (kind === 'join') leadership.leader?.sendHeartbeats(false)
  if (kind === 'take-over' && ours && stream.governs) leadership.stand(true)
  return {
    ...follower.report(request.kind === 'fence' && follower.fence(request), seen),
    leading: leadership.leader !== null,
    asynchronous: !parts.replication.isReplica() && !quorum.enforced,
  }
}
