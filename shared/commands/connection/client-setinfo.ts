/**
 * CLIENT SETINFO: name and version of the client library. Libraries send this on their own, so the rules are
 * strict.
 */
import { isVisible, notVisible } from '../../client/name.ts'
import { command } from '../../command/command.ts'
import type { CommandContext } from '../../command/context.ts'

export const clientSetinfo = command<CommandContext>({
  name: 'SETINFO',
  group: 'connection',
  since: '7.2.0',
  arity: 4,
  summary: 'Records the name or version of the client library, for CLIENT LIST.',
  complexity: 'O(1)',
  syntax: 'attr=(LIB-NAME libname|LIB-VER libver)',
  flags: ['noscript', 'loading', 'stale', 'sentinel'],
  route: 'setting',
  usesHeap: 'names',
  tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
  run({ client, reply }, args) {
    const attribute = args.text(2)
    const name = args.is(2, 'LIB-NAME')
    if (!name && !args.is(2, 'LIB-VER')) {
      reply.error(`ERR Unrecognized option '${attribute}'`)
      return
    }
    if (!isVisible(args, 3)) {
      reply.error(notVisible(attribute))
      return
    }
    client.keep(args.len[3]! - (name ? client.libName : client.libVersion).length)
    if (name) client.libName = args.text(3)
    else client.libVersion = args.text(3)
    reply.ok()
  },
})
