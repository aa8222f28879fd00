/**
 * Limits on what the proxy must buffer whole in front of a cluster, as shares of `client-buffer-budget` for
 * one client. Such data is copied on its way, so each share leaves room for the copies.
 */
import type { Args } from '../../../shared/resp/args.ts'
import type { Budget } from '../budget.ts'

/** A smaller budget counts as this much, so that it does not refuse ordinary requests. */
const BUDGET_MIN = 32 << 20
/** The overhead of the proxy's own objects for each argument and each request, in bytes. */
const ARGUMENT_BYTES = 32
const REQUEST_BYTES = 256

export function tooLarge(what: 'request' | 'transaction'): string {
  return `ERR the ${what} is too large for the proxy's client-buffer-budget`
}

/** The most bytes of a request, which has to arrive whole before it is routed. */
export function requestMax({ most }: Budget): number {
  return Math.max(most, BUDGET_MIN) / 2
}

/**
 * The most bytes of a transaction, of a request that is split or repeated, and of replies that are merged.
 */
export function taskMax(budget: Budget): number {
  return requestMax(budget) / 2
}

/**
 * The most bytes of replies that a task may buffer whole. It may still take a quarter of the budget when
 * other clients have used that up. Many such tasks would add up without a bound, so at twice the budget it
 * gets nothing.
 */
export function wholeRepliesMax(budget: Budget): number {
  if (budget.bytes > 2 * budget.most) return 0
  return budget.isUsedUp ? budget.most / 4 : taskMax(budget)
}

/** What a request counts against `taskMax`. */
export function weightOf(args: Args): number {
  return args.extent() + ARGUMENT_BYTES * args.argc + REQUEST_BYTES
}
