/** What the parts of a `Plan` use of it, where its members are described. */
import type { Index } from '../index/index.ts'
import type { Pace } from '../steps.ts'
import type { Entry } from '../storage/entry.ts'

export interface PlanState {
  readonly index: Index
  readonly pace: Pace
  readonly since: number
  hold(bytes: number): void
  isMeant(term: number, entry: Entry): boolean
}
