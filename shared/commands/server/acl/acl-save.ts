/** ACL SAVE: writes the users to the file. */
import { command } from '../../../command/command.ts'
import type { CommandContext } from '../../../command/context.ts'
import { NO_USER_FILE } from './no-user-file.ts'

export const aclSave = command<CommandContext>({
  name: 'SAVE',
  group: 'server',
  since: '6.0.0',
  arity: 2,
  summary: 'Writes all users to `aclfile`.',
  complexity: 'O(N) for N rules of all users.',
  flags: ['admin', 'noscript', 'loading', 'stale', 'sentinel'],
  route: 'shards:same',
  tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
  run({ reply, host }) {
    const file = host.userFile()
    if (file === null) reply.error(NO_USER_FILE)
    else if (host.sharedUsers?.saveUsers(file) ?? file.save()) reply.ok()
    else {
      reply.error(
        'ERR There was an error trying to save the ACLs. Please check the server logs for more information',
      )
    }
  },
})
