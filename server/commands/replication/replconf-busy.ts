/** `REPLCONF BUSY "<run ID> <member ID> <node ID>"`: that server works on a long command (node/busy). */
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { HELLO_CHANNEL, IS_BUSY } from '../../../shared/replication/hello.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { maySpeakAsMember, notMember } from '../../replication/rights.ts'
import type { NodeContext } from '../../subsystems.ts'

const IDS_MAX = 128

export function answerBusy({ client, node, reply, server }: NodeContext, args: Args): void {
  if (!maySpeakAsMember(server, client))
    return reply.error(`NOPERM ${notMember(server, client, 'REPLCONF BUSY')}`)
  const [runId = '', memberId = '', nodeId = ''] = args.text(2, IDS_MAX).split(' ')
  if (node.quorum.governs) node.quorum.handle({ type: 'busy', id: memberId })
  if (node.cluster !== null) node.cluster.request('noteBusy', nodeId)
  else server.pubsub.publish(latin1Bytes(HELLO_CHANNEL), latin1Bytes(`${IS_BUSY}${runId}`))
  reply.ok()
}
