/** SELECT: chooses the database for the connection's further commands. */
import { clientState } from '../../../shared/client/client.ts'
import { command } from '../../../shared/command/command.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { NodeContext } from '../../subsystems.ts'

export const select = command<NodeContext>({
  name: 'SELECT',
  group: 'connection',
  since: '1.0.0',
  arity: 2,
  summary: 'Switches this connection to the database with a given number.',
  complexity: 'O(1)',
  syntax: 'index:integer',
  flags: ['loading', 'stale', 'fast'],
  route: 'setting',
  run(ctx, args) {
    const { client, reply, server } = ctx
    const index = args.integer(1)
    const refusal = index !== 0 && server.inCluster ? refusalInCluster(ctx) : null
    if (Number.isNaN(index)) reply.error(errors.notInteger)
    else if (Math.abs(index) > INT_MAX) reply.error(NO_INT)
    else if (refusal !== null) reply.error(refusal)
    else if (index < 0 || index >= server.keyspace.databases.length) reply.error(errors.dbIndex)
    else {
      client.db = index
      reply.ok()
    }
  },
})

/**
 * A cluster keeps each database other than 0 in one slot. Cluster clients would look for its keys in their
 * own slots, and so would Valkey 9, as our primary or our replica.
 */
function refusalInCluster({ client, node, server }: NodeContext): string | null {
  if (server.loading) return null
  const isPrimaryForeign = node.cluster?.state.myself.primary?.claim?.holdfastFlags === null
  if (client.has(clientState.master)) return isPrimaryForeign ? NOT_IN_CLUSTER : null
  if (!client.has(clientState.knowsDatabases)) return NOT_IN_CLUSTER
  for (const { isHoldfast, name, rdbOnly } of node.replication.primary.peers)
    if (!isHoldfast && !rdbOnly) return `${NOT_IN_CLUSTER} until the replica ${name} is upgraded`
  return null
}

const NOT_IN_CLUSTER = 'ERR SELECT is not allowed in cluster mode'
const INT_MAX = 2147483647
const NO_INT = 'ERR value is out of range, value must between -2147483648 and 2147483647'
