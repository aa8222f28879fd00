/**
 * CLIENT IMPORT-SOURCE: under `import-mode`, this connection copies data from another server and sees keys
 * whose time has passed, as a replica's primary does. The other server decides when they expire.
 */
import { clientState } from '../../../shared/client/client.ts'
import { onOffArg } from '../../../shared/client/filter.ts'
import { command } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'

export const clientImportSource = command<ServerContext>({
  name: 'IMPORT-SOURCE',
  group: 'connection',
  since: '8.1.0',
  arity: 3,
  summary: 'Lets this connection see expired keys under `import-mode`.',
  complexity: 'O(1)',
  syntax: 'enabled=(ON|OFF)',
  flags: ['noscript', 'loading', 'stale'],
  route: 'setting',
  run({ client, reply, server }, args) {
    if (!server.store.bool('import-mode') && !args.is(2, 'OFF')) {
      return reply.error('ERR Server is not in import mode')
    }
    const on = onOffArg(args, 2, reply)
    if (on === null) return
    if (on) client.set(clientState.importSource)
    else client.clear(clientState.importSource)
    reply.ok()
  },
})
