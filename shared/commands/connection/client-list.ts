/** CLIENT LIST: one line per connection that meets the filters (`ClientFilter`). */
import { ClientFilter } from '../../client/client-filter.ts'
import { describeClient } from '../../client/describe.ts'
import { command } from '../../command/command.ts'
import type { CommandContext } from '../../command/context.ts'
import { argvBytes } from './argv-bytes.ts'
import { LATER_FILTERS, LIST_FILTERS } from './filter-syntax.ts'

export const clientList = command<CommandContext>({
  name: 'LIST',
  group: 'connection',
  since: '2.4.0',
  arity: -2,
  summary: 'Describes each connection in a line, or only those that pass every filter.',
  complexity: 'O(N) for N connections.',
  syntax:
    '[normal-master-replica-pubsub=TYPE (NORMAL|MASTER|REPLICA|PUBSUB)@5.0.0] ' +
    '[ID (client-id:integer...)@6.2.0] ' +
    [...LIST_FILTERS, ...LATER_FILTERS].join(' '),
  usage: '[<filter> ...]',
  details: [
    'ID <id> [<id> ...]: has one of these IDs.',
    'TYPE (NORMAL|MASTER|REPLICA|PUBSUB): is of this kind.',
    'USER <username>, NAME <name>, DB <db>: has this login, name or database.',
    'ADDR <ip:port>, IP <ip>: comes from there. A Unix socket is <path>:0.',
    'LADDR <ip:port>: came in through this address of ours.',
    'LIB-NAME <name>, LIB-VER <version>: announced this with SETINFO.',
    'FLAGS <letters>, CAPA <letters>: has all of these in its line.',
    'NOT-<filter>: fails one of the filters above.',
    'MAXAGE <seconds>, IDLE <seconds>: has been open, or silent, at least so long.',
    'SKIPME (YES|NO): YES leaves out the connection that asks.',
  ],
  flags: ['admin', 'noscript', 'loading', 'stale', 'sentinel'],
  route: 'shards:clients',
  tips: ['nondeterministic_output'],
  history: [
    ['2.8.12', 'Lines have `id`.'],
    ['5.0.0', 'New filter: `TYPE`.'],
    ['6.0.0', 'Lines have `user`.'],
    ['6.2.0', 'Lines have `argv-mem`, `laddr`, `redir` and `tot-mem`. New filter: `ID`.'],
    ['7.0.0', 'Lines have `multi-mem`, `rbp`, `rbs` and `resp`.'],
    ['7.0.3', 'Lines have `ssub`.'],
    ['7.2.0', 'Lines have `lib-name` and `lib-ver`.'],
    ['8.1.0', 'New filters: `ADDR`, `LADDR`, `MAXAGE`, `SKIPME`, `USER`.'],
    ['9.0.0', 'New filters: `CAPA`, `DB`, `FLAGS`, `IDLE`, `IP`, `LIB-NAME`, `LIB-VER`, `NAME`, `NOT-...`.'],
  ],
  run(ctx, args) {
    if (ctx.host.surveyLegs?.(ctx, args)) return
    const filter = ClientFilter.read(ctx, args, 2, false)
    if (filter === null) return
    let text = ''
    for (const client of filter.chosen(ctx)) {
      // `join` makes one flat string of a line's many parts, which would take several times the heap.
      text += [describeClient(client, ctx.now, client === ctx.client ? argvBytes(args) : 0), ''].join('\n')
    }
    ctx.reply.verbatim('txt', text)
  },
})
