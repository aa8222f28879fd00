/**
 * `CLIENT LIST LEGS YES <filters>` and `CLIENT KILL LEGS YES <filters>`, which only a proxy before shards
 * sends. Both close nothing, and list the connections, each after its `LegVerdict`.
 */
import { type Client, clientState } from '../../../shared/client/client.ts'
import { ClientFilter } from '../../../shared/client/client-filter.ts'
import { describeClient } from '../../../shared/client/describe.ts'
import type { CommandContext } from '../../../shared/command/context.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { LegVerdict, SIDE_IDS } from '../../../shared/resp/proxy-shards.ts'

/** False if the request is not of that form. */
export function surveyLegs(ctx: CommandContext, args: Args): boolean {
  if (!ctx.client.link?.isRouted || args.argc < 4 || !args.is(2, 'LEGS')) return false
  const filter = ClientFilter.read(ctx, args, 4, args.is(1, 'KILL'))
  if (filter === null) return true
  const { byId } = ctx.clients
  const named = filter.ids?.flatMap(id => [id, id + SIDE_IDS]).flatMap(id => byId.get(id) ?? [])
  const rows: string[] = []
  for (const client of named ?? byId.values()) {
    const verdict = verdictOn(client, filter)
    if (verdict !== null) rows.push([verdict, describeClient(client, ctx.now, 0), '\n'].join(''))
  }
  ctx.reply.verbatim('txt', rows.join(''))
  return true
}

/** Null if the leg adds nothing: it is a mirror, or fails a filter in which all legs of a client agree. */
function verdictOn(client: Client, { notIds, self, tests }: ClientFilter): string | null {
  const id = client.id % SIDE_IDS
  if (client.link?.isMirror || id === self?.id || notIds.has(id)) return null
  const failed = [...tests].flatMap(([name, test]) => (test(client) ? [] : [name]))
  if (failed.length === 0) return LegVerdict.chosen
  if (!client.link?.isRouted || failed.some(name => !/TYPE|FLAGS|IDLE|MAXAGE/.test(name))) return null
  // A client is subscribed, is active or has a flag as soon as one of its legs does.
  const spares = (name: string): boolean =>
    name.endsWith('TYPE') ? client.has(clientState.subscribed) : name === 'IDLE' || name === 'NOT-FLAGS'
  return failed.some(spares) ? LegVerdict.spared : LegVerdict.open
}
