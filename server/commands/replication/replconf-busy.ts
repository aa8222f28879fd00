/**
 * `REPLCONF BUSY "<run ID> <member ID> <node ID> <a primary's replication ID> <port> <announced IP>"`: that
 * server works on a long command (node/busy). What it does not have is empty. With a proxy's request in place
 * of all that, it is only passed on.
 */
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { HELLO_CHANNEL, IS_BUSY, STUCK } from '../../../shared/replication/hello.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { SIGNAL_MS } from '../../engine/busy-time.ts'
import { hostOf } from '../../replication/replica-peer.ts'
import { maySpeakAsMember, notMember } from '../../replication/rights.ts'
import type { NodeContext } from '../../subsystems.ts'

const NAMES_MAX = 512

export function answerBusy({ client, node, reply, server }: NodeContext, args: Args): void {
  if (!maySpeakAsMember(server, client))
    return reply.error(`NOPERM ${notMember(server, client, 'REPLCONF BUSY')}`)
  const [runId = '', memberId = '', nodeId = '', historyId, port, ip] = args.text(2, NAMES_MAX).split(' ')
  const { history, link, primary, wiring } = node.replication
  const now = wiring.now()
  const excused = (since: number): number => Math.min(now, since + SIGNAL_MS)
  if (!runId.startsWith(STUCK)) server.busyTime.signalledAt = now
  if (historyId === history.id) link.excusedUntil = excused(link.silentSince)
  for (const peer of primary.peers) {
    if (peer.name !== `${ip || hostOf(client)}:${port}` || peer.ackOffset <= peer.doubtedAt) continue
    peer.ackAt = excused(peer.ackAt)
    peer.fedAt = excused(peer.fedAt)
  }
  if (node.quorum.governs) node.quorum.handle({ type: 'busy', id: memberId })
  if (node.cluster !== null) node.cluster.request('noteBusy', nodeId)
  else server.pubsub.publish(latin1Bytes(HELLO_CHANNEL), latin1Bytes(`${IS_BUSY}${runId}`))
  reply.ok()
}
