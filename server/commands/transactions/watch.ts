/** WATCH: makes EXEC do nothing if one of these keys changes first. */

import { clientState } from '../../../shared/client/client.ts'
import { command, manyKeys } from '../../../shared/command/command.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'

export const watch = command<ServerContext>({
  name: 'WATCH',
  group: 'transactions',
  since: '2.2.0',
  arity: -2,
  summary: 'Makes the next EXEC run nothing if one of these keys changes first.',
  complexity: 'O(N) for N keys.',
  syntax: 'key...',
  flags: ['noscript', 'loading', 'stale', 'fast', 'allow_busy'],
  route: 'transaction',
  usesHeap: 'names',
  keys: manyKeys(1, 1, 'RO'),
  run({ client, db, reply, server }, args) {
    if (client.has(clientState.multi)) {
      reply.error(errors.watchInMulti)
      return
    }
    if (!client.has(clientState.dirtyCas)) {
      for (let i = 1; i < args.argc; i++) {
        server.watches.add(client, db.index, args.buf, args.off[i]!, args.len[i]!)
      }
    }
    reply.ok()
  },
})
