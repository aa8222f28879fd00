/** What the parts of a `Plan` use of it, where its members are described. */
import type { Index } from '../index/index.ts'
import type { Pace } from '../steps.ts'

export interface PlanState {
  readonly index: Index
  readonly pace: Pace
  hold(bytes: number): void
}
