/* The timer of all periodic work, on a clock that the test moves. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { Beat } from '../../../shared/io/beat.ts'

beforeEach(() => void vi.useFakeTimers({ now: 0 }))
afterEach(() => void vi.useRealTimers())

function calls(beat: Beat, ms: number): number[] {
  const times: number[] = []
  beat.every(ms, () => times.push(Date.now()))
  return times
}

test('periods that begin at different times, or in different processes, end together', () => {
  const beat = new Beat(Date.now)
  const first = calls(beat, 100)
  vi.advanceTimersByTime(37)
  const [slow, fast] = [calls(beat, 200), calls(beat, 50)]
  expect(vi.getTimerCount()).toBe(1)
  const elsewhere = calls(new Beat(Date.now), 100)
  vi.advanceTimersByTime(400)
  expect([first, slow]).toEqual([
    [101, 202, 303, 404],
    [202, 404],
  ])
  expect(elsewhere).toEqual(first)
  expect(fast.filter((_, at) => at % 2 === 1)).toEqual(first)
})

test('a long period is not cut short', () => {
  vi.advanceTimersByTime(60_000)
  const times = calls(new Beat(Date.now), 60_000)
  vi.advanceTimersByTime(61_000)
  expect(times).toEqual([120_594])
})

test('a stall makes one late call', () => {
  let stalledMs = 0
  const late: number[] = []
  new Beat(() => Date.now() + stalledMs).every(100, ms => late.push(ms))
  stalledMs = 1000
  vi.advanceTimersByTime(200)
  expect(late).toEqual([1000, 0])
})

test('a job may cancel itself and one that is due with it', () => {
  const beat = new Beat(Date.now)
  let runs = 0
  const run = () => {
    runs++
    for (const timer of timers) timer.cancel()
  }
  const timers = [beat.every(100, run), beat.every(100, run)]
  vi.advanceTimersByTime(1000)
  expect([runs, vi.getTimerCount()]).toEqual([1, 0])
})
