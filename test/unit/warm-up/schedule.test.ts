// The warm-up waits while there is a load, and is cancelled when the load does not end.
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import type { Background, Work } from '../../../server/scheduler/background.ts'
import { scheduleWarmUp } from '../../../server/warm-up/schedule.ts'
import { SystemTimers } from '../../../shared/io/timers.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

/** The slices of a warm-up that has three, by whether the server was idle when each was due. */
function slicesRun(...quiet: boolean[]): number {
  let at = 0
  const isQuiet = () => quiet[Math.min(at++, quiet.length - 1)]!
  const background = {
    get isQuiet() {
      return isQuiet()
    },
    add: (work: Work) => () => {
      while (work.slice(500));
    },
  }
  let slices = 0
  const make = () => ({ slice: () => ++slices < 3 })
  scheduleWarmUp(background as unknown as Background, new SystemTimers(), make, () => {})
  vi.runAllTimers()
  return slices
}

test('all of it runs while nobody asks', () => {
  expect(slicesRun(true)).toBe(3)
})

test('it goes on after a load', () => {
  expect(slicesRun(true, false, false, true)).toBe(3)
})

test('a load that stays ends it', () => {
  expect(slicesRun(false)).toBe(0)
})
