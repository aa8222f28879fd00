/** TIME: seconds and microseconds of the wall clock, which stands still inside EXEC and scripts. */
import { command } from '../../../shared/command/command.ts'

import type { ServerContext } from '../../engine/context.ts'

export const time = command<ServerContext>({
  name: 'TIME',
  group: 'server',
  since: '2.6.0',
  arity: 1,
  summary: "Reads the server's clock, as Unix seconds and microseconds.",
  complexity: 'O(1)',
  flags: ['loading', 'stale', 'fast'],
  route: 'any',
  tips: ['nondeterministic_output'],
  run(ctx) {
    const { reply } = ctx
    const us = ctx.wallUs()
    reply.array(2)
    reply.bulkInteger(Math.floor(us / 1e6))
    reply.bulkInteger(us % 1e6)
  },
})
