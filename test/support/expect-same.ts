import { expect } from 'vitest'

/** `expect(actual).toBe(expected)` for loops: a passing `expect` takes longer than most operations under test. */
export function expectSame<T>(actual: T, expected: T): void {
  if (!Object.is(actual, expected)) expect(actual).toBe(expected)
}
