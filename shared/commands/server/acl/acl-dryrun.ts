/** ACL DRYRUN: checks whether a user may run a request, without running it. */

import type { Denial } from '../../../acl/selector.ts'
import { command } from '../../../command/command.ts'
import type { CommandContext } from '../../../command/context.ts'
import type { CommandEntry } from '../../../command/entry.ts'
import type { Args } from '../../../resp/args.ts'
import { wrongArity } from '../../../resp/errors.ts'

export const aclDryrun = command<CommandContext>({
  name: 'DRYRUN',
  group: 'server',
  since: '7.0.0',
  arity: -4,
  summary: 'Tells whether a user would be allowed a request. Nothing is run.',
  complexity: 'O(K*R) for K keys in the request and R rules of the user.',
  syntax: 'username command [arg...]',
  flags: ['admin', 'noscript', 'loading', 'stale', 'sentinel'],
  route: 'any',
  run({ client, commands, reply, host }, args) {
    const name = args.text(2)
    const user = host.users.get(name)
    if (user === undefined) return reply.error(`ERR User '${name}' not found`)
    const request = args.from(3)
    const entry = commands.find(request)?.resolve(request)
    if (!entry) return reply.error(`ERR Command '${args.text(3)}' not found`)
    if (!entry.takes(request.argc)) return reply.error(wrongArity(entry.name))
    const denied = user.check(entry, request, client.db)
    if (denied === null) reply.ok()
    else reply.bulkText(`User ${name} has no permissions to ${what(denied, entry, request)}`)
  },
})

function what({ reason, at }: Denial, entry: CommandEntry, request: Args): string {
  if (reason === 'command') return `run the '${entry.name}' command`
  if (reason === 'database') return `access database ${request.text(at)}`
  return `access the '${request.text(at)}' ${reason}`
}
