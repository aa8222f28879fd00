/** With `cross-shard-writes`, a transaction whose keys span slots runs as one transaction for each slot. */
import { slotOfArgument } from '../../../shared/command/argument-slot.ts'
import type { CommandEntry } from '../../../shared/command/entry.ts'
import { Args } from '../../../shared/resp/args.ts'
import { Call, isErrorReply } from './call.ts'
import { mergeOf } from './fan-out.ts'
import type { Leg } from './leg.ts'
import { elementsOf, isNull, listOf, merged } from './merge.ts'
import { ANY_SLOT, keysOf, type Part, splitBySlot } from './routes.ts'
import type { ClientContext, Task } from './task.ts'

export const MULTI: Args = Args.of('MULTI')
const EXEC = Args.of('EXEC')

export interface Queued {
  readonly entry: CommandEntry | null
  readonly args: Args
}

interface Piece extends Part, Queued {
  reply: Uint8Array | null
}

/**
 * Loads the scripts that the queued EVALSHAs need. If the leg is inside MULTI, the side leg loads them, and
 * we wait for that so that EXEC cannot overtake it.
 */
export function* loadScripts({ isLoggedIn, legs }: ClientContext, leg: Leg, queued: readonly Queued[]): Task {
  for (const { args, entry } of queued)
    if (isLoggedIn && entry?.name.startsWith('evalsha')) legs.loadScript(leg, args, 1, leg.session.isInMulti)
  if (legs.side.get(leg.shard)?.calls.length) yield
}

/** Returns the reply to EXEC. Commands without keys run last, so that a PUBLISH follows the writes. */
export function* runSpanning(ctx: ClientContext, queued: readonly Queued[]): Task<Uint8Array> {
  const pieces = queued.map(piecesOf)
  const groups = Map.groupBy(pieces.flat(), ({ slot }) => slot)
  const keyless = groups.get(ANY_SLOT)
  groups.delete(ANY_SLOT)
  yield* runGroups(ctx, [...groups])
  if (keyless !== undefined) yield* runGroups(ctx, [[0, keyless]])
  const replyOf = (parts: readonly Piece[]): Uint8Array => {
    const replies = parts.map(({ reply }) => reply!)
    return parts.length === 1 ? replies[0]! : merged(mergeOf(parts[0]!.entry!), replies, parts)
  }
  return listOf(pieces.map(replyOf))
}

function piecesOf({ args, entry }: Queued): Piece[] {
  const [key] = entry === null ? [] : keysOf(entry, args)
  const whole = { slot: key === undefined ? ANY_SLOT : slotOfArgument(args, key), request: args, places: [] }
  const parts = entry?.route?.startsWith('split') ? splitBySlot(entry, args) : [whole]
  return parts.map(part => ({ ...part, args, entry, reply: null }))
}

/** Runs each slot's requests between MULTI and EXEC, and repeats the groups that were withdrawn. */
function* runGroups(ctx: ClientContext, groups: readonly [number, Piece[]][]): Task {
  const { caching, legs } = ctx
  let open = groups.map(([slot, pieces]) => ({ route: new Call(slot), pieces }))
  while (open.length > 0) {
    for (const { pieces, route } of open) yield* loadScripts(ctx, legs.legFor(route), pieces)
    const sent = open.map(({ pieces, route }) => {
      const leg = legs.legFor(route)
      const rest = [...pieces.map(({ request }) => request), EXEC]
      if (caching !== null) legs.send(leg, caching)
      return [legs.send(leg, MULTI, route), ...rest.map(each => legs.send(leg, each, new Call(route.slot)))]
    })
    yield
    open = open.flatMap(({ pieces }, i) => {
      const calls = sent[i]!
      const withdrawn = calls.find(({ isAnswered }) => !isAnswered)
      if (withdrawn !== undefined) return [{ route: withdrawn, pieces }]
      // If UNWATCH is renamed on the servers, an earlier WATCH may have remained on this leg and aborted the
      // EXEC. That EXEC has cleared it, so the group runs again.
      if (isNull(calls.at(-1)!.reply)) return [{ route: new Call(calls[0]!.slot), pieces }]
      // If the server has refused the group, each of its requests gets the first error as its reply.
      const error = calls.map(({ reply }) => reply).find(isErrorReply)
      const replies = error === undefined ? elementsOf(calls.at(-1)!.reply) : []
      for (const [k, piece] of pieces.entries()) piece.reply = error ?? replies[k]!
      return []
    })
  }
}
