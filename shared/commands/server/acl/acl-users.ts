/** ACL USERS: the names of the users. */
import { command } from '../../../command/command.ts'
import type { CommandContext } from '../../../command/context.ts'

export const aclUsers = command<CommandContext>({
  name: 'USERS',
  group: 'server',
  since: '6.0.0',
  arity: 2,
  summary: 'Lists the names of the users.',
  complexity: 'O(N) for N users.',
  flags: ['admin', 'noscript', 'loading', 'stale', 'sentinel'],
  route: 'any',
  run({ reply, host }) {
    const users = host.users.all()
    reply.array(users.length)
    for (const user of users) reply.bulkText(user.name)
  },
})
