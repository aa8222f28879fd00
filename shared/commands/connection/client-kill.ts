/**
 * CLIENT KILL: by address in the old form, by any number of filters in the new one; closes its own connection
 * last.
 */
import { ClientFilter } from '../../client/client-filter.ts'
import { command } from '../../command/command.ts'
import type { CommandContext } from '../../command/context.ts'
import { LATER_FILTERS } from './filter-syntax.ts'

export const clientKill = command<CommandContext>({
  name: 'KILL',
  group: 'connection',
  since: '2.4.0',
  arity: -3,
  summary: 'Closes the connection from an address, or all that pass every filter.',
  complexity: 'O(N) for N connections.',
  syntax:
    "filter=(ip-port'ip:port'@-2.8.12|new-format=([ID client-id:integer@2.8.12]|" +
    '[normal-master-slave-pubsub=TYPE (NORMAL|MASTER@3.2.0|SLAVE|REPLICA@5.0.0|PUBSUB)@2.8.12]|' +
    "[USER username]|[ADDR ip-port'ip:port']|[LADDR ip-port'ip:port'@6.2.0]|[skipme=SKIPME (YES|NO)]|" +
    `[MAXAGE maxage:integer@7.4.0]|${LATER_FILTERS.join('|')})...)`,
  usage: '(<ip:port>|<filter> [<filter> ...])',
  details: ['The filters are those of LIST, but SKIPME is YES by default.'],
  flags: ['admin', 'noscript', 'loading', 'stale', 'sentinel'],
  route: 'shards:max',
  history: [
    ['2.8.12', 'Filters can take the place of the address.'],
    ['2.8.12', 'New filter: `ID`.'],
    ['3.2.0', '`TYPE` can be `master`.'],
    ['5.0.0', '`TYPE` can be `replica`, which means the same as `slave`.'],
    ['6.2.0', 'New filter: `LADDR`.'],
    ['7.4.0', 'New filter: `MAXAGE`.'],
    ['8.1.0', '`ID` takes a list.'],
    ['9.0.0', 'New filters: `CAPA`, `DB`, `FLAGS`, `IDLE`, `IP`, `LIB-NAME`, `LIB-VER`, `NAME`, `NOT-...`.'],
  ],
  run(ctx, args) {
    if (ctx.host.surveyLegs?.(ctx, args)) return
    const { reply, clients } = ctx
    const old = args.argc === 3
    const filter = old ? null : ClientFilter.read(ctx, args, 2, true)
    if (!old && filter === null) return
    // The old form names an address, which may be that of the connection itself.
    const doomed =
      filter?.chosen(ctx) ?? [...clients.byId.values()].filter(({ addr }) => addr === args.text(2))
    if (!old) reply.integer(doomed.length)
    else if (doomed.length > 0) reply.ok()
    else reply.error('ERR No such client')
    for (const client of doomed) ctx.host.close(client, client !== ctx.client)
  },
})
