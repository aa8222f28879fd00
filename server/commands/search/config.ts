/** FT.CONFIG: CONFIG GET and SET for the directives `search-*`, under their names in Redis Stack. */

import { upperCase } from '../../../shared/bytes/ascii.ts'
import { type Command, command } from '../../../shared/command/command.ts'
import { helpCommand } from '../../../shared/command/help.ts'
import { Args } from '../../../shared/resp/args.ts'
import { SearchError } from '../../search/error.ts'
import type { NodeContext } from '../../subsystems.ts'
import { configSet } from '../server/config/config-set.ts'
import { searchCommand } from './search-command.ts'

const DIRECTIVES = new Map([
  ['TIMEOUT', 'search-timeout'],
  ['ON_TIMEOUT', 'search-on-timeout'],
  ['DEFAULT_DIALECT', 'search-default-dialect'],
  ['DEFAULT_SCORER', 'search-default-scorer'],
  ['BM25STD_TANH_FACTOR', 'search-bm25std-tanh-factor'],
  ['MINPREFIX', 'search-min-prefix'],
  ['MAXEXPANSIONS', 'search-max-prefix-expansions'],
  ['MAXPREFIXEXPANSIONS', 'search-max-prefix-expansions'],
  ['MULTI_TEXT_SLOP', 'search-multi-text-slop'],
  ['MAXSEARCHRESULTS', 'search-max-search-results'],
  ['MAXAGGREGATERESULTS', 'search-max-aggregate-results'],
])

const get = searchCommand({
  name: 'GET',
  arity: 3,
  summary: 'Gives one setting of the query engine, or all for `*`.',
  complexity: 'O(1)',
  syntax: 'option',
  flags: ['admin', 'noscript'],
  route: 'any',
  run({ reply, server }, args) {
    const found = [...DIRECTIVES].filter(([option]) => args.is(2, option) || args.is(2, '*'))
    if (reply.resp3) reply.map(found.length)
    else reply.array(found.length)
    for (const [option, directive] of found) {
      const value = server.store.get([directive])[0]![1]
      if (!reply.resp3) reply.array(2)
      reply.bulkText(option)
      reply.bulkText(value === '-1' ? 'unlimited' : value)
    }
  },
})

const set = searchCommand({
  name: 'SET',
  arity: 4,
  summary: 'Changes one setting of the query engine, like CONFIG SET.',
  complexity: 'O(1)',
  syntax: 'option value',
  flags: ['admin', 'noscript'],
  route: 'shards:same',
  run(ctx, args) {
    const directive = DIRECTIVES.get(upperCase(args.text(2, 64)))
    if (directive === undefined) throw new SearchError('Invalid option')
    configSet.run!(ctx, Args.of('CONFIG', 'SET', directive, args.text(3)))
  },
})

export const ftConfig: Command<NodeContext> = command<NodeContext>({
  name: 'FT.CONFIG',
  group: 'search',
  since: '8.0.0',
  arity: -2,
  summary: 'Shows and changes the settings of the query engine.',
  complexity: 'O(1)',
  flags: [],
  subcommands: [get, helpCommand({ group: 'search', since: '8.0.0' }), set],
})
