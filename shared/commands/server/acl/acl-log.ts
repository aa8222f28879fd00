/** ACL LOG: the latest refused requests and logins. */
import type { AclLogEntry } from '../../../acl/acl-log.ts'
import { command } from '../../../command/command.ts'
import type { CommandContext } from '../../../command/context.ts'
import { subcommandSyntax } from '../../../command/help.ts'
import { errors } from '../../../resp/errors.ts'
import type { ReplyWriter } from '../../../resp/reply-writer.ts'

const SHOWN = 10

export const aclLog = command<CommandContext>({
  name: 'LOG',
  group: 'server',
  since: '6.0.0',
  arity: -2,
  summary: 'Lists the latest refused requests and logins (10 by default), or forgets them.',
  complexity: 'O(N) for N entries.',
  syntax: 'operation=[count:integer|RESET]',
  flags: ['admin', 'noscript', 'loading', 'stale', 'sentinel'],
  route: 'shards:concat',
  history: [['7.2.0', 'Each entry has an ID and the times of its first and last occurrence.']],
  run({ reply, host, now }, args) {
    const { log } = host.users
    if (args.argc > 3) return reply.error(subcommandSyntax(args, 'ACL'))
    if (args.argc === 3 && args.is(2, 'RESET')) {
      log.clear()
      return reply.ok()
    }
    const count = args.argc === 3 ? args.int64(2) : BigInt(SHOWN)
    if (count === null) return reply.error(errors.notInteger)
    const shown = log.entries.slice(0, Math.max(0, Number(count)))
    reply.array(shown.length)
    for (const entry of shown) replyEntry(reply, entry, now)
  },
})

function replyEntry(reply: ReplyWriter, entry: AclLogEntry, now: number): void {
  reply.map(10)
  reply.bulkText('count')
  reply.integer(entry.count)
  for (const name of ['reason', 'context', 'object'] as const) {
    reply.bulkText(name)
    reply.bulkText(entry[name])
  }
  reply.bulkText('username')
  reply.bulkText(entry.user)
  reply.bulkText('age-seconds')
  reply.double((Math.floor(now) - Math.floor(entry.updatedAt)) / 1000)
  reply.bulkText('client-info')
  reply.bulkText(entry.client)
  reply.bulkText('entry-id')
  reply.integer(entry.id)
  reply.bulkText('timestamp-created')
  reply.integer(Math.floor(entry.createdAt))
  reply.bulkText('timestamp-last-updated')
  reply.integer(Math.floor(entry.updatedAt))
}
