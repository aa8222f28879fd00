/** ACL GETUSER: the passwords and permissions of a user. */
import type { Selector } from '../../../acl/selector.ts'
import type { User } from '../../../acl/user.ts'
import { command } from '../../../command/command.ts'
import type { CommandContext } from '../../../command/context.ts'
import type { ReplyWriter } from '../../../resp/reply-writer.ts'

export const aclGetuser = command<CommandContext>({
  name: 'GETUSER',
  group: 'server',
  since: '6.0.0',
  arity: 3,
  summary: 'Describes one user: flags, password hashes, permissions and selectors.',
  complexity: 'O(N) for a user with N rules.',
  syntax: 'username',
  flags: ['admin', 'noscript', 'loading', 'stale', 'sentinel'],
  route: 'any',
  history: [
    ['6.2.0', 'The reply has `channels`.'],
    ['7.0.0', 'The reply has `selectors`; `keys` and `channels` are written as rules.'],
  ],
  run({ reply, host }, args) {
    const user = host.users.get(args.text(2))
    if (user === undefined) return reply.null()
    // Clients that are written for Redis expect neither field.
    const withDatabases = user.own.some(({ databases }) => databases !== null)
    const withRoles = host.users.roles().length > 0
    reply.map(6 + Number(withDatabases) + Number(withRoles))
    reply.bulkText('flags')
    const flags = user.flags()
    reply.set(flags.length)
    for (const flag of flags) reply.bulkText(flag)
    reply.bulkText('passwords')
    const hashes = user.hashes()
    reply.array(hashes.length)
    for (const hash of hashes) reply.bulkText(hash)
    replyPermissions(reply, user, withDatabases)
    if (!withRoles) return
    reply.bulkText('roles')
    reply.array(user.roles.length)
    for (const role of user.roles) reply.bulkText(role)
  },
})

/** Four fields, or five with the databases. */
export function replyPermissions(reply: ReplyWriter, { own }: User, withDatabases: boolean): void {
  const [root, ...others] = own
  replySelector(reply, root, withDatabases)
  reply.bulkText('selectors')
  reply.array(others.length)
  for (const selector of others) {
    reply.map(withDatabases ? 4 : 3)
    replySelector(reply, selector, withDatabases)
  }
}

function replySelector(reply: ReplyWriter, selector: Selector, withDatabases: boolean): void {
  reply.bulkText('commands')
  reply.bulkText(selector.commands.describe())
  reply.bulkText('keys')
  reply.bulkText(selector.describeKeys())
  reply.bulkText('channels')
  reply.bulkText(selector.describeChannels())
  if (!withDatabases) return
  reply.bulkText('databases')
  reply.bulkText(selector.describeDatabases())
}
