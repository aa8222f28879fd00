/** COMMAND INFO: null for an unknown name. */
import { lowerCase } from '../../bytes/ascii.ts'
import { command } from '../../command/command.ts'
import type { CommandContext } from '../../command/context.ts'
import { replyAll, replyInfo } from '../../command/info-reply.ts'

export const commandInfo = command<CommandContext>({
  name: 'INFO',
  group: 'server',
  since: '2.8.13',
  arity: -2,
  summary: 'Describes the named commands, or all: arity, flags, keys and categories.',
  complexity: 'O(N) for N commands described.',
  syntax: '[command-name...]',
  flags: ['loading', 'stale', 'sentinel'],
  route: 'any',
  categories: ['@connection'],
  tips: ['nondeterministic_output_order'],
  history: [['7.0.0', 'The names are optional.']],
  run({ commands, reply }, args) {
    if (args.argc === 2) {
      replyAll(reply, commands.entries())
      return
    }
    reply.array(args.argc - 2)
    for (let i = 2; i < args.argc; i++) {
      const entry = commands.get(lowerCase(args.text(i)))
      if (entry === undefined) reply.null()
      else replyInfo(reply, entry)
    }
  },
})
