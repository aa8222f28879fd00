/*
 * No two servers acknowledge writes at overlapping times. A server has surely been acknowledging from the
 * first reply of a term until the last request of that term that it acknowledged.
 */
import { type Append, describe, type Operation } from './operation.ts'
import { Violation } from './violation.ts'

interface Term {
  firstCompleted: Append
  lastInvoked: Append
}

export function checkWriters(history: readonly Operation[]): Violation[] {
  const terms = termsOf(history)
  return terms.flatMap((one, at) =>
    terms
      .slice(at + 1)
      .filter(other => one.lastInvoked.server !== other.lastInvoked.server)
      .filter(other => outlasts(one, other) && outlasts(other, one))
      .map(other => new Violation('writers', `${span(one)} overlaps ${span(other)}`)),
  )
}

function termsOf(history: readonly Operation[]): Term[] {
  const terms = new Map<string, Term>()
  for (const append of history) {
    if (append.kind !== 'append' || append.outcome !== 'acknowledged') continue
    if (!(append.promised || append.leased) || append.term === null) continue
    const first = { firstCompleted: append, lastInvoked: append }
    const term = terms.getOrInsert(`${append.server} ${append.term}`, first)
    if (append.completedAt < term.firstCompleted.completedAt) term.firstCompleted = append
    if (append.invokedAt > term.lastInvoked.invokedAt) term.lastInvoked = append
  }
  return [...terms.values()]
}

/** Whether `one` has acknowledged a write that was sent after an acknowledgement of `other`. */
function outlasts(one: Term, other: Term): boolean {
  return one.lastInvoked.invokedAt > other.firstCompleted.completedAt
}

function span({ firstCompleted, lastInvoked }: Term): string {
  return `the time from ${describe(firstCompleted)} to ${describe(lastInvoked)}`
}
