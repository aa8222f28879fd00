/**
 * The shape of a sketch or series multiplies the work for each item, so a short request could stop the server
 * for hours. Unlike in Redis, a client's request may take about a second, and more for each argument. Steps
 * are counted (`values/work.ts`), not time, so the answer is the same on a busy machine.
 */
import type { Args } from '../../shared/resp/args.ts'
import type { ServerContext } from '../engine/context.ts'
import { work } from '../values/work.ts'
import { hasLimits } from './has-limits.ts'
import { Refusal } from './sketch/sketch-command.ts'

const REQUEST_STEPS = 2 ** 25
const ARGUMENT_STEPS = 1024
const HASHED_BYTES_PER_STEP = 32
/** A sketch of this depth takes items of any length. */
const USUAL_DEPTH = 32

export const TOO_MUCH_WORK = 'ERR too much work for one request on a value of this shape'

/** Refuses a request that is known to take too many steps. */
export function checkWork(ctx: ServerContext, args: Args, steps: number): void {
  if (isTooMuch(ctx, args, steps)) throw new Refusal(TOO_MUCH_WORK)
}

/** Begins the count for a command that asks `isOverworked` before each item, and logs only those it took. */
export function beginWork(): void {
  work.steps = 0
}

/** `ahead`: the steps that the next item may take. */
export function isOverworked(ctx: ServerContext, args: Args, ahead = 0): boolean {
  return isTooMuch(ctx, args, work.steps + ahead)
}

/** The steps of hashing the arguments after the key once for each row of a sketch. */
export function hashingSteps(args: Args, depth: number): number {
  if (depth <= USUAL_DEPTH) return 0
  let steps = 0
  for (let i = 2; i < args.argc; i++) steps += 1 + args.len[i]! / HASHED_BYTES_PER_STEP
  return steps * depth
}

function isTooMuch(ctx: ServerContext, args: Args, steps: number): boolean {
  return steps > REQUEST_STEPS + ARGUMENT_STEPS * args.argc && hasLimits(ctx)
}
