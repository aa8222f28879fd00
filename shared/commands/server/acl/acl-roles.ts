/** The subcommands of ACL for roles, as in Valkey 9.2. */
import { headOf, refuseRoleName, roleKey } from '../../../acl/roles.ts'
import { command } from '../../../command/command.ts'
import type { CommandContext } from '../../../command/context.ts'
import { deleteAll } from './acl-deluser.ts'
import { replyPermissions } from './acl-getuser.ts'
import { applyRules } from './acl-setuser.ts'

const EVERYWHERE = ['request_policy:all_nodes', 'response_policy:all_succeeded']

export const aclSetrole = command<CommandContext>({
  name: 'SETROLE',
  group: 'server',
  since: '9.2.0',
  arity: -3,
  summary: 'Applies rules to a role, and so to every user who has it. A new name creates the role.',
  complexity: 'O(R+U+C) for R rules, U users and C connections.',
  syntax: 'rolename [rule]...',
  flags: ['admin', 'noscript', 'loading', 'stale'],
  route: 'shards:same',
  usesHeap: true,
  tips: EVERYWHERE,
  run(ctx, args) {
    const refusal = refuseRoleName(args.text(2))
    if (refusal === null) applyRules(ctx, roleKey(args.text(2)), args)
    else ctx.reply.error(`ERR ${refusal}`)
  },
})

export const aclDelrole = command<CommandContext>({
  name: 'DELROLE',
  group: 'server',
  since: '9.2.0',
  arity: -3,
  summary: 'Removes roles, unless a user has one of them.',
  complexity: 'O(N*U) for N roles and U users.',
  syntax: 'rolename...',
  flags: ['admin', 'noscript', 'loading', 'stale'],
  route: 'shards:max',
  tips: EVERYWHERE,
  run(ctx, args) {
    const names = Array.from({ length: args.argc - 2 }, (_, i) => args.text(2 + i))
    const used = new Set(ctx.host.users.all().flatMap(({ roles }) => roles))
    const held = names.find(name => used.has(name))
    if (held === undefined) deleteAll(ctx, names.filter(name => refuseRoleName(name) === null).map(roleKey))
    else ctx.reply.error(`ERR Role '${held}' is assigned to one or more users. Remove it from them first.`)
  },
})

export const aclGetrole = command<CommandContext>({
  name: 'GETROLE',
  group: 'server',
  since: '9.2.0',
  arity: 3,
  summary: 'Describes one role: its permissions, and the users who have it.',
  complexity: 'O(N+U) for N rules and U users.',
  syntax: 'rolename',
  flags: ['admin', 'noscript', 'loading', 'stale'],
  route: 'any',
  run({ reply, host: { users } }, args) {
    const name = args.text(2)
    const role = users.snapshot().get(roleKey(name))
    if (role === undefined) return reply.null()
    const holders = users.all().filter(({ roles }) => roles.includes(name))
    reply.map(6)
    replyPermissions(reply, role, true)
    reply.bulkText('users')
    reply.array(holders.length)
    for (const holder of holders) reply.bulkText(holder.name)
  },
})

export const aclRoles = command<CommandContext>({
  name: 'ROLES',
  group: 'server',
  since: '9.2.0',
  arity: 2,
  summary: 'Lists the names of the roles.',
  complexity: 'O(N) for N roles and users.',
  flags: ['admin', 'noscript', 'loading', 'stale'],
  route: 'any',
  run({ reply, host }) {
    const roles = host.users.roles()
    reply.array(roles.length)
    for (const role of roles) reply.bulkText(headOf(role.name)[1])
  },
})
