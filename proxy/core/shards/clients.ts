/**
 * CLIENT LIST, CLIENT KILL and CLIENT INFO. A node sees only a client's legs, each of which has a part of its
 * state: one is subscribed, and another has been idle for an hour. So the nodes only say what the filters
 * find for each leg (`LegVerdict`), and the proxy chooses the clients.
 */
import type { CommandEntry } from '../../../shared/command/entry.ts'
import { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import { LegVerdict, SIDE_IDS } from '../../../shared/resp/proxy-shards.ts'
import { askShards, toAllShards } from './fan-out.ts'
import { contentOf, failureOf, merged, mergeRows, mergeTexts, rowsByClient } from './merge.ts'
import { ANY_SLOT } from './routes.ts'
import { ask, type ClientContext, type Task, textOf, wordsOf } from './task.ts'

export function* listOrKill(ctx: ClientContext, entry: CommandEntry, args: Args): Task {
  const { output } = ctx
  const isKill = entry.name === 'client|kill'
  // The old form names an address, which all legs have.
  if (isKill && args.argc === 3) return yield* toAllShards(ctx, entry, args)
  const survey = Args.ofList(wordsOf(args).toSpliced(2, 0, 'LEGS', 'YES'))
  const replies = [...(yield* askShards(ctx, entry, survey)).values()]
  // A node of release 0.7.0 does not know LEGS.
  if (replies.some(reply => reply.length < 32 && textOf(reply) === `-${errors.syntax}\r\n`))
    return yield* toAllShards(ctx, entry, args)
  const failure = failureOf('clients', replies)
  if (failure !== undefined) return output.reply(failure)
  const has = (rows: string[], verdict: string): boolean => rows.some(row => row.startsWith(verdict))
  const chosen = rowsByClient(replies.map(contentOf))
    .filter(rows => has(rows, LegVerdict.chosen) && !has(rows, LegVerdict.spared))
    .map(rows => rows.map(row => row.slice(1)))
  if (isKill) yield* kill(ctx, entry, chosen)
  else output.reply(mergeTexts(replies.slice(0, 1), () => chosen.map(mergeRows).join('')))
}

/** A client's proxy closes it when one of its legs is killed. The client that asks first gets its reply. */
function* kill(ctx: ClientContext, entry: CommandEntry, chosen: readonly string[][]): Task {
  const ids = new Set(chosen.flat().map(row => Number.parseInt(row.slice('id='.length), 10)))
  const others = [...ids].filter(id => id % SIDE_IDS !== ctx.legs.clientId)
  const request = Args.ofList(['CLIENT', 'KILL', 'ID', ...others.map(String)])
  const replies = others.length === 0 ? [] : [...(yield* askShards(ctx, entry, request)).values()]
  ctx.output.reply(failureOf('clients', replies) ?? `:${chosen.length}\r\n`)
  if (others.length < ids.size) ctx.close({ reason: 'server', trouble: '' })
}

/** CLIENT INFO. Only the side legs know the client's subscriptions. */
export function* describeSelf(ctx: ClientContext, args: Args): Task {
  const { legs, output } = ctx
  const sides = [...legs.side.values()].filter(({ session }) => session.state.subscribed > 0)
  const calls = sides.map(leg => legs.send(leg, args))
  const { reply } = yield* ask(ctx, args, ANY_SLOT)
  output.reply(merged('clients', [reply, ...calls.flatMap(call => (call.isAnswered ? [call.reply] : []))]))
}
