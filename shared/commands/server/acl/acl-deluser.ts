/** ACL DELUSER: deletes users and closes their connections. */
import { settleUsers } from '../../../acl/settle.ts'
import { DEFAULT_USER } from '../../../acl/users.ts'
import { isOneWord } from '../../../acl/words.ts'
import { command } from '../../../command/command.ts'
import type { CommandContext } from '../../../command/context.ts'

export const aclDeluser = command<CommandContext>({
  name: 'DELUSER',
  group: 'server',
  since: '6.0.0',
  arity: -3,
  summary: 'Removes users; whoever is logged in as one of them is disconnected.',
  complexity: 'O(U+C) for U users and C connections.',
  syntax: 'username...',
  flags: ['admin', 'noscript', 'loading', 'stale', 'sentinel'],
  route: 'shards:max',
  tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
  run(ctx, args) {
    const names = Array.from({ length: args.argc - 2 }, (_, i) => args.text(2 + i))
    if (names.includes(DEFAULT_USER)) ctx.reply.error("ERR The 'default' user cannot be removed")
    else deleteAll(ctx, names.filter(isOneWord))
  },
})

/** For users, or the keys of roles. */
export function deleteAll(ctx: CommandContext, names: readonly string[]): void {
  const { reply, host } = ctx
  if (host.sharedUsers) return host.sharedUsers.deleteUsers(names)
  const before = host.users.snapshot()
  reply.integer(host.users.delete(names))
  settleUsers(ctx, before)
}
