/** CLIENT CACHING: whether to track the keys that the next request reads. */
import { upperCase } from '../../bytes/ascii.ts'
import { command } from '../../command/command.ts'
import type { CommandContext } from '../../command/context.ts'
import { errors } from '../../resp/errors.ts'

export const clientCaching = command<CommandContext>({
  name: 'CACHING',
  group: 'connection',
  since: '6.0.0',
  arity: 3,
  summary: "Under tracking with OPTIN or OPTOUT, says whether the next request's keys count.",
  complexity: 'O(1)',
  syntax: 'mode=(YES|NO)',
  flags: ['noscript', 'loading', 'stale', 'sentinel'],
  route: 'setting',
  run({ client, reply }, args) {
    const { tracking } = client
    if (tracking === null) {
      return reply.error(
        'ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT ' +
          'mode enabled',
      )
    }
    const yes = args.is(2, 'YES')
    if (!yes && !args.is(2, 'NO')) return reply.error(errors.syntax)
    const [word, choice] = yes ? ['YES', 'optin'] : ['NO', 'optout']
    if (tracking.choice !== choice) {
      const mode = upperCase(choice)
      return reply.error(`ERR CLIENT CACHING ${word} is only valid when tracking is enabled in ${mode} mode.`)
    }
    tracking.caching = true
    reply.ok()
  },
})
