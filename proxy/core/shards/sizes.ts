/**
 * What the proxy has to hold whole before shards, and how much of `client-buffer-budget` one client may take
 * for that. It is copied on its way, so each limit is the part of the budget that leaves room for the copies.
 */
import type { Args } from '../../../shared/resp/args.ts'
import type { Budget } from '../budget.ts'

/** A smaller budget counts as this one, so that it refuses no ordinary request. */
const BUDGET_MIN = 32 << 20
/** What the proxy's objects take for an argument, and for a request, counted as bytes that are copied. */
const ARGUMENT_BYTES = 32
const REQUEST_BYTES = 256

export function tooLarge(what: 'request' | 'transaction'): string {
  return `ERR the ${what} is too large for the proxy's client-buffer-budget`
}

/** The most bytes of a request, which has to arrive whole before it is routed. */
export function requestMax({ most }: Budget): number {
  return Math.max(most, BUDGET_MIN) / 2
}

/** The most for a transaction, for a request that is split or repeated, and for replies that are merged. */
export function errandMax(budget: Budget): number {
  return requestMax(budget) / 2
}

/**
 * The most for the replies that an errand holds whole. It keeps its quarter when others have used up the
 * budget. But many quarters have no bound, so it gets nothing beyond twice the budget.
 */
export function wholeRepliesMax(budget: Budget): number {
  if (budget.bytes > 2 * budget.most) return 0
  return budget.isUsedUp ? budget.most / 4 : errandMax(budget)
}

/** What a request counts against `errandMax`. */
export function weightOf(args: Args): number {
  return args.extent() + ARGUMENT_BYTES * args.argc + REQUEST_BYTES
}
