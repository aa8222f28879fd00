/** ACL SETUSER: creates or changes a user; applies all of the rules or none. */

import { settleUsers } from '../../../acl/settle.ts'
import { isOneWord } from '../../../acl/words.ts'
import { command } from '../../../command/command.ts'
import type { CommandContext } from '../../../command/context.ts'
import type { Args } from '../../../resp/args.ts'

export const aclSetuser = command<CommandContext>({
  name: 'SETUSER',
  group: 'server',
  since: '6.0.0',
  arity: -3,
  summary: 'Applies rules to a user, all of them or none. A new name creates the user.',
  complexity: 'O(R+U+C) for R rules, U users and C connections.',
  syntax: 'username [rule]...',
  flags: ['admin', 'noscript', 'loading', 'stale', 'sentinel'],
  route: 'shards:same',
  usesHeap: true,
  tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
  history: [
    ['6.2.0', 'Rules can name channels.'],
    ['7.0.0', 'Rules can form selectors, and can open keys for reading or writing only.'],
  ],
  run(ctx, args) {
    const name = args.text(2)
    if (isOneWord(name)) applyRules(ctx, name, args)
    else ctx.reply.error("ERR Usernames can't contain spaces or null characters")
  },
})

/** For a user, or the key of a role. */
export function applyRules(ctx: CommandContext, name: string, args: Args): void {
  const { reply, host } = ctx
  const before = host.users.snapshot()
  const rules = Array.from({ length: args.argc - 3 }, (_, i) => args.text(3 + i))
  if (host.sharedUsers) return host.sharedUsers.setUser(name, rules)
  const error = host.users.set(name, rules)
  if (error !== null) return reply.error(`ERR ${error}`)
  settleUsers(ctx, before)
  reply.ok()
}
