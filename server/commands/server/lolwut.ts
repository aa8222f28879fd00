/** LOLWUT: only the version, as Redis replies when it has no picture for it. */
import { command } from '../../../shared/command/command.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'

export const lolwut = command<ServerContext>({
  name: 'LOLWUT',
  group: 'server',
  since: '5.0.0',
  arity: -1,
  summary: 'Prints the version that this server reports to clients.',
  syntax: '[VERSION version:integer]',
  flags: ['readonly', 'fast'],
  route: 'any',
  run({ reply, server }, args) {
    if (args.argc >= 3 && args.is(1, 'VERSION') && args.int64(2) === null)
      return reply.error(errors.notInteger)
    reply.verbatim('txt', `Redis ver. ${server.store.text('reported-redis-version')}\n`)
  },
})
