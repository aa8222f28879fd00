/** REPLCONF SEARCH-...: what the nodes of a cluster ask each other; see server/search/cluster/protocol.ts. */
import type { Args } from '../../../shared/resp/args.ts'
import { maySpeakAsMember, notMember } from '../../replication/rights.ts'
import { verbOf } from '../../search/cluster/attachment.ts'
import type { NodeContext } from '../../subsystems.ts'

/** Returns false, without a reply, for a request that this server does not know. */
export function answerSearch(ctx: NodeContext, args: Args): boolean {
  const { client, node, reply, server } = ctx
  const { clusterSearch, search } = node
  const verb = verbOf(args)
  if (verb === undefined || clusterSearch === null) return false
  const request = `REPLCONF SEARCH-${verb}`
  if (!maySpeakAsMember(server, client)) reply.error(`NOPERM ${notMember(server, client, request)}`)
  // It shows any document, as a full sync does.
  else if (!server.host.users.get(client.user)?.mayRun('psync'))
    reply.error(`NOPERM ${request} is only for users who may run PSYNC`)
  else if (!ctx.mayWait()) reply.error(`ERR ${request} cannot be part of a transaction`)
  else {
    // Under `quorum-writes optional` the client of the other node may have asked for it.
    client.quorumWrites = true
    server.confirmation.commit.showsAll(client)
    search.attempt(ctx, () =>
      clusterSearch.shards.answer(ctx, verb, args.text(2), ({ words }) =>
        node.lazyCode.series().readShardPart(ctx, words),
      ),
    )
  }
  return true
}
