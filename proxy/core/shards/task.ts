/**
 * A task serves one request that takes several calls. It is a generator, and has the client's connection to
 * itself: it starts when no call is in flight, and each `yield` waits until all of its calls are answered or
 * withdrawn.
 */
import { latin1 } from '../../../shared/bytes/text.ts'
import { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ClientState } from '../client-state.ts'
import type { Ending } from '../hub.ts'
import type { Notable } from '../notable.ts'
import { Call, isErrorReply } from './call.ts'
import type { Gatherer } from './gather-limiter.ts'
import type { Input } from './input.ts'
import type { Leg } from './leg.ts'
import type { Legs, Shards } from './legs.ts'
import type { Output } from './output.ts'

export type Task<Result = void> = Generator<void, Result>

/** What a task needs of its client's connection. */
export interface ClientContext extends Gatherer {
  readonly shards: Shards
  readonly state: ClientState
  readonly legs: Legs
  readonly input: Input
  readonly output: Output
  /** False if a server would ask for a login. */
  readonly isLoggedIn: boolean
  /**
   * The CLIENT CACHING request that applies to the running request. It is sent again before each of its
   * calls.
   */
  caching: Args | null
  flushSoon(): void
  /** Pauses routing for a time that doubles with the number of failed attempts. */
  backOff(tries: number): void
  /** Closes the client. The task must return without doing anything else. */
  close(ending: Ending): void
}

export function textOf(reply: Uint8Array): string {
  return latin1(reply, 0, reply.length)
}

export function wordsOf(args: Args): string[] {
  return Array.from({ length: args.argc }, (_, i) => args.text(i))
}

/** The proxy's own error, in RESP. A client that has not logged in gets NOAUTH instead, as from a server. */
export function refusal({ isLoggedIn }: ClientContext, error: string): string {
  return `-${isLoggedIn ? error : errors.noAuth}\r\n`
}

// biome-ignore lint/correctness/useYield: a task without calls still has to wait for its turn.
export function* refuse(ctx: ClientContext, error: string): Task {
  ctx.output.reply(refusal(ctx, error))
}

/**
 * Sends a request, and again after each withdrawal, until it is answered. `choose` picks the leg each time.
 */
export function* ask(
  { legs }: ClientContext,
  request: Args,
  slot: number,
  choose: (call: Call) => Leg = call => legs.legFor(call),
): Task<{ readonly leg: Leg; readonly reply: Uint8Array }> {
  for (const call = new Call(slot); ;) {
    const leg = choose(call)
    legs.send(leg, request, call)
    yield
    if (call.isAnswered) return { leg, reply: call.reply }
  }
}

/** Sends all parts at once, each to the shard of its call's slot, and repeats the withdrawn ones. */
export function* askAll(
  { caching, legs }: ClientContext,
  parts: readonly { readonly request: Args }[],
  calls: readonly Call[],
): Task {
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
 * Repeats on further legs a request that one shard has accepted. If one refuses it, the legs would differ in
 * their state, so this closes the client and returns false.
 * @param change see `Legs.sendChange`
 */
export function* repeatAt(
  ctx: ClientContext,
  legs: readonly Leg[],
  request: Args,
  change?: Notable,
): Task<boolean> {
  const calls = legs.map(leg =>
    change ? ctx.legs.sendChange(leg, request, change) : ctx.legs.send(leg, request),
  )
  if (calls.length > 0) yield
  const failed = calls.find(call => call.isAnswered && isErrorReply(call.reply))
  if (failed === undefined && (change || calls.every(({ isAnswered }) => isAnswered))) return true
  const cause = failed === undefined ? 'it has left the cluster' : textOf(failed.reply).slice(1, -2)
  ctx.close({ reason: 'state', trouble: `a shard has not taken ${request.keyword(0)}: ${cause}` })
  return false
}

export const PING: Args = Args.of('PING')
