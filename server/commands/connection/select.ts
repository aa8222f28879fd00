/** SELECT: chooses the database for the connection's further commands. */
import { command } from '../../../shared/command/command.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'

export const select = command<ServerContext>({
  name: 'SELECT',
  group: 'connection',
  since: '1.0.0',
  arity: 2,
  summary: 'Switches this connection to the database with a given number.',
  complexity: 'O(1)',
  syntax: 'index:integer',
  flags: ['loading', 'stale', 'fast'],
  route: 'setting',
  run({ client, reply, server }, args) {
    const index = args.integer(1)
    if (Number.isNaN(index)) reply.error(errors.notInteger)
    else if (Math.abs(index) > INT_MAX) reply.error(NO_INT)
    else if (index !== 0 && server.inCluster) reply.error('ERR SELECT is not allowed in cluster mode')
    else if (index < 0 || index >= server.keyspace.databases.length) reply.error(errors.dbIndex)
    else {
      client.db = index
      reply.ok()
    }
  },
})

const INT_MAX = 2147483647
const NO_INT = 'ERR value is out of range, value must between -2147483648 and 2147483647'
