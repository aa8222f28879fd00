/** COMMAND DOCS: the documentation of commands, used by redis-cli and other tools. */
import { lowerCase } from '../../bytes/ascii.ts'
import { command } from '../../command/command.ts'
import type { CommandContext } from '../../command/context.ts'
import { replyDocs } from '../../command/docs-reply.ts'
import type { CommandEntry } from '../../command/entry.ts'

export const commandDocs = command<CommandContext>({
  name: 'DOCS',
  group: 'server',
  since: '7.0.0',
  arity: -2,
  summary: 'Documents the named commands, or all: purpose, arguments and history.',
  complexity: 'O(N) for N commands described.',
  syntax: '[command-name...]',
  flags: ['loading', 'stale', 'sentinel'],
  route: 'any',
  categories: ['@connection'],
  tips: ['nondeterministic_output_order'],
  run({ commands, reply }, args) {
    const asked: CommandEntry[] = args.argc === 2 ? [...commands.byName.values()] : []
    for (let i = 2; i < args.argc; i++) {
      const entry = commands.get(lowerCase(args.text(i)))
      if (entry !== undefined) asked.push(entry)
    }
    reply.map(asked.length)
    for (const entry of asked) replyDocs(reply, entry)
  },
})
