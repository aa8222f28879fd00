/** ROLE: the server's role, its primary or replicas, and their offsets. */
import { command } from '../../../shared/command/command.ts'
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import type { LinkPhase } from '../../replication/primary-link.ts'
import type { Replication } from '../../replication/replication.ts'
import type { NodeContext } from '../../subsystems.ts'

const PHASES: Record<LinkPhase, string> = {
  none: 'none',
  connect: 'connect',
  connecting: 'connecting',
  handshake: 'handshake',
  transfer: 'sync',
  connected: 'connected',
}

export const role = command<NodeContext>({
  name: 'ROLE',
  group: 'server',
  since: '2.8.12',
  arity: 1,
  summary: 'Tells whether this server is a primary or a replica, with its partners and offsets.',
  complexity: 'O(N) for N replicas.',
  flags: ['noscript', 'loading', 'stale', 'fast', 'sentinel'],
  route: 'any',
  categories: ['@admin', '@dangerous'],
  run(ctx) {
    const { replication } = ctx.node
    const { reply } = ctx
    if (replication.isReplica()) replyReplica(replication, reply)
    else replyPrimary(replication, reply)
  },
})

function replyPrimary({ replicationLog, primary }: Replication, reply: ReplyWriter): void {
  const online = [...primary.peers].filter(peer => peer.state === 'online' && !peer.isStandby)
  reply.array(3)
  reply.bulkText('master')
  reply.integer(replicationLog.end)
  reply.array(online.length)
  for (const peer of online) {
    reply.array(3)
    reply.bulkText(peer.ip)
    reply.bulkText(String(peer.port))
    reply.bulkText(String(peer.ackOffset))
  }
}

function replyReplica({ link, replicationLog }: Replication, reply: ReplyWriter): void {
  reply.array(5)
  reply.bulkText('slave')
  reply.bulkText(link.host)
  reply.integer(link.port)
  reply.bulkText(PHASES[link.phase])
  reply.integer(link.phase === 'connected' ? replicationLog.end : -1)
}
