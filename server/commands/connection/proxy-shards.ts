/** What a proxy asks the nodes of a cluster (docs/internals/shards.md). */
import { clientState } from '../../../shared/client/client.ts'
import type { CommandEntry } from '../../../shared/command/entry.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { NodeContext } from '../../subsystems.ts'

const DETAILS_MAX = 2048

export const SHARD_VERBS: readonly string[] = ['SHARDS', 'ROUTES', 'CENSUS', 'LIST']

/** The verbs of `SHARD_VERBS`, for a client that may run PROXY. */
export function answerAboutShards({ client, commands, node, reply }: NodeContext, args: Args): void {
  const views = node.proxyViews
  if (views === null) return reply.error('ERR This instance has cluster support disabled')
  if (!args.is(1, 'LIST')) client.set(clientState.watchesShards | clientState.noEvict)
  if (args.is(1, 'SHARDS'))
    return reply.bulkText(views.ask(client, args.argc > 2 ? args.text(2, DETAILS_MAX) : ''))
  if (args.is(1, 'CENSUS')) {
    views.audience.note(client, args)
    return reply.integer((args.argc > 2 && args.integer(2)) || 0)
  }
  if (args.is(1, 'ROUTES'))
    return reply.bulkText(JSON.stringify([...commands.byName].map(([name, entry]) => routeOf(entry, name))))
  const all = views.roll.list()
  reply.array(all.length)
  for (const proxy of all) reply.bulkText(JSON.stringify(proxy))
}

/** As much of its definition as a proxy needs. With `movablekeys`, the specs may name other arguments too. */
function routeOf(entry: CommandEntry, name: string): object {
  const { arity, flags, getKeys, keys } = entry.definition
  return {
    name,
    arity,
    flags: [...flags.filter(flag => flag !== 'movablekeys'), ...(getKeys ? ['movablekeys' as const] : [])],
    keys: keys?.map(({ flags, begin, find }) => ({ flags, begin, find })),
    route: entry.route ?? 'node',
    subcommands: entry.subcommands
      ?.entries()
      .map(([name, sub]) => routeOf(sub, name))
      .toArray(),
  }
}
