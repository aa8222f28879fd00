/**
 * An errand serves a request that takes several calls. It has the connection to itself: it begins when
 * nothing is in flight, and at each `yield` it waits until all its calls are answered or withdrawn.
 */
import { latin1 } from '../../../shared/bytes/text.ts'
import { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ClientState } from '../client-state.ts'
import type { Ending } from '../hub.ts'
import type { Notable } from '../notable.ts'
import { Call, isErrorReply } from './call.ts'
import type { Gatherer } from './gatherings.ts'
import type { Input } from './input.ts'
import type { Leg } from './leg.ts'
import type { Legs, Shards } from './legs.ts'
import type { Output } from './output.ts'

export type Errand<Result = void> = Generator<void, Result>

/** What an errand needs of its client's connection. */
export interface Conversation extends Gatherer {
  readonly shards: Shards
  readonly state: ClientState
  readonly legs: Legs
  readonly input: Input
  readonly output: Output
  /** False if a server would ask for a login. */
  readonly isLoggedIn: boolean
  /** CLIENT CACHING, if the running request follows that. */
  caching: Args | null
  /** Takes no step for a while, which grows with the number of tries that have failed. */
  rest(tries: number): void
  /** Nothing of the errand may follow. */
  close(ending: Ending): void
}

export function textOf(reply: Uint8Array): string {
  return latin1(reply, 0, reply.length)
}

export function wordsOf(args: Args): string[] {
  return Array.from({ length: args.argc }, (_, i) => args.text(i))
}

/** The proxy's own error, in RESP. A stranger learns no more from it than from a server. */
export function refusal({ isLoggedIn }: Conversation, error: string): string {
  return `-${isLoggedIn ? error : errors.noAuth}\r\n`
}

// biome-ignore lint/correctness/useYield: an errand without calls still has to wait for its turn.
export function* refuse(talk: Conversation, error: string): Errand {
  talk.output.reply(refusal(talk, error))
}

/** Sends a request until it is answered, each time to the leg that `choose` names then. */
export function* ask(
  { legs }: Conversation,
  request: Args,
  slot: number,
  choose: (call: Call) => Leg = call => legs.legFor(call),
): Errand<{ readonly leg: Leg; readonly reply: Uint8Array }> {
  for (const call = new Call(slot); ; ) {
    const leg = choose(call)
    legs.send(leg, request, call)
    yield
    if (call.isAnswered) return { leg, reply: call.reply }
  }
}

/** Sends each request to the shard of its call's slot, all at once, until all are answered. */
export function* askAll(
  { caching, legs }: Conversation,
  parts: readonly { readonly request: Args }[],
  calls: readonly Call[],
): Errand {
  while (calls.some(({ isAnswered }) => !isAnswered)) {
    for (const [i, call] of calls.entries()) {
      if (call.isAnswered) continue
      const leg = legs.legFor(call)
      if (caching !== null) legs.send(leg, caching)
      legs.send(leg, parts[i]!.request, call)
    }
    yield
  }
}

/**
 * Sends a request to several legs that follow another. False, with the connection closed, if one refuses.
 * @param change see `Legs.tell`
 */
export function* repeatAt(
  talk: Conversation,
  legs: readonly Leg[],
  request: Args,
  change?: Notable,
): Errand<boolean> {
  const calls = legs.map(leg =>
    change ? talk.legs.tell(leg, request, change) : talk.legs.send(leg, request),
  )
  if (calls.length > 0) yield
  const failed = calls.find(call => call.isAnswered && isErrorReply(call.reply))
  if (failed === undefined && (change || calls.every(({ isAnswered }) => isAnswered))) return true
  const cause = failed === undefined ? 'it has left the cluster' : textOf(failed.reply).slice(1, -2)
  talk.close({ reason: 'state', trouble: `a shard has not taken ${request.keyword(0)}: ${cause}` })
  return false
}

export const PING: Args = Args.of('PING')
