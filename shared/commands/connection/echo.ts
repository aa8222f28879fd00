/** ECHO. */
import { command } from '../../command/command.ts'
import type { CommandContext } from '../../command/context.ts'

export const echo = command<CommandContext>({
  name: 'ECHO',
  group: 'connection',
  since: '1.0.0',
  arity: 2,
  summary: 'Answers with its argument.',
  complexity: 'O(1)',
  syntax: 'message',
  flags: ['loading', 'stale', 'fast'],
  route: 'any',
  run({ reply }, args) {
    reply.bulk(args.buf, args.off[1]!, args.len[1]!)
  },
})
