/** ACL LIST: the users in the format of an ACL file. */
import { command } from '../../../command/command.ts'
import type { CommandContext } from '../../../command/context.ts'

export const aclList = command<CommandContext>({
  name: 'LIST',
  group: 'server',
  since: '6.0.0',
  arity: 2,
  summary: 'Describes every user, each as a line of an ACL file.',
  complexity: 'O(N) for N rules of all users.',
  flags: ['admin', 'noscript', 'loading', 'stale', 'sentinel'],
  route: 'any',
  run({ reply, host }) {
    const lines = host.users.lines(false)
    reply.array(lines.length)
    for (const line of lines) reply.bulkText(line)
  },
})
