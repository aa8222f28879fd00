// After failures the next rewrite is delayed, but it does happen.
import { expect, test } from 'vitest'
import { RewriteHistory } from '../../../../server/persistence/aof/rewrite-history.ts'

const MINUTE = 60_000

test('from the third failure on it waits, twice as long each time, however often it is asked', () => {
  const history = new RewriteHistory()
  const said: string[] = []
  const note = (text: string): number => said.push(text)
  const log = { debug: note, verbose: note, notice: note, warning: note }
  const may = (now: number): boolean => history.limit(now, log) && history.limit(now, log)
  const fail = (now: number): void => {
    history.began()
    history.ended(now, now, false)
  }
  let now = 1_000_000
  for (let failures = 0; failures < 3; failures++) {
    expect(may(now)).toBe(true)
    fail(now)
  }
  for (const minutes of [1, 2, 4, 8, 16, 32, 60, 60]) {
    expect(may(now)).toBe(false)
    expect(said.pop()).toContain(`will retry in ${minutes} minutes`)
    expect(may(now + minutes * MINUTE - 1)).toBe(false)
    now += minutes * MINUTE
    expect(may(now)).toBe(true)
    fail(now)
  }
  expect(said).toEqual([])
  expect(may(now)).toBe(false)
  history.mayRetry()
  expect(may(now)).toBe(true)
})

test('a server without a file tries every ten seconds', () => {
  const history = new RewriteHistory()
  const log = { debug() {}, verbose() {}, notice() {}, warning() {} }
  for (let failures = 0; failures < 8; failures++) history.ended(0, 0, false)
  expect([9999, 10_000].map(now => history.limit(now, log, 'no file'))).toEqual([false, true])
})
