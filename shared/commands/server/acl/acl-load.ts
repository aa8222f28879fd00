/** ACL LOAD: replaces all users by those of the file. */
import { settleUsers } from '../../../acl/settle.ts'
import { command } from '../../../command/command.ts'
import type { CommandContext } from '../../../command/context.ts'
import { NO_USER_FILE } from './no-user-file.ts'

export const aclLoad = command<CommandContext>({
  name: 'LOAD',
  group: 'server',
  since: '6.0.0',
  arity: 2,
  summary: 'Replaces all users with those in `aclfile`, unless that has an error.',
  complexity: 'O(N+C) for N rules in the file and C connections.',
  flags: ['admin', 'noscript', 'loading', 'stale', 'sentinel'],
  route: 'shards:same',
  run(ctx) {
    const { reply, host } = ctx
    const file = host.userFile()
    if (file === null) return reply.error(NO_USER_FILE)
    if (host.sharedUsers) return host.sharedUsers.loadUsers(file)
    const before = host.users.snapshot()
    const error = file.load()
    if (error !== null) return reply.error(`ERR ${error}`)
    settleUsers(ctx, before)
    reply.ok()
  },
})
