/** What becomes of a sample when another one with the same time arrives. */

/** The index is the number in RDB. Only a series from an old Redis has no policy, which acts like `block`. */
export const POLICIES = [null, 'block', 'last', 'first', 'min', 'max', 'sum'] as const

export type Policy = (typeof POLICIES)[number]

export function isBlocked(policy: Policy, old: number, value: number): boolean {
  if (policy === 'last' || policy === 'first') return false
  return policy === 'block' || policy === null || Number.isNaN(old) !== Number.isNaN(value)
}

/** The value that stays, unless the new one is blocked. A number is preferred to NaN. */
export function merged(policy: Policy, old: number, value: number): number {
  if (Number.isNaN(old)) return value
  if (Number.isNaN(value) || policy === 'first') return old
  if (policy === 'min') return old < value ? old : value
  if (policy === 'max') return old > value ? old : value
  return policy === 'sum' ? old + value : value
}
