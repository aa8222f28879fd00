// The lab's checks find what they are meant to find, and nothing else.
import { describe, expect, test } from 'vitest'
import { Audit, longestPause, type Span, timeWithTwoPrimaries, type Write } from '../../lab/history.ts'

const span = (server: string, firstAcknowledged: number, lastSent: number): Span => ({
  server,
  firstAcknowledged,
  lastSent,
})

describe('time with two primaries', () => {
  test.each([
    ['one after the other', [span('a', 0, 100), span('b', 101, 200)], 0],
    ['there and back', [span('a', 0, 100), span('b', 110, 200), span('a', 210, 300)], 0],
    ['the old primary goes on', [span('a', 0, 500), span('b', 200, 900)], 300],
    ['the old primary returns', [span('a', 0, 100), span('b', 200, 900), span('a', 400, 450)], 50],
    ['it returns for one write', [span('b', 200, 900), span('a', 401, 400)], 1],
    ['a late reply to an early write', [span('b', 200, 900), span('a', 600, 100)], 0],
  ])('%s', (_, spans, ms) => {
    expect(timeWithTwoPrimaries(spans)).toBe(ms)
    expect(timeWithTwoPrimaries(spans.toReversed())).toBe(ms)
  })
})

describe('the audit', () => {
  /** Each letter is a write; the result has the lost ones, and the number of those that ran twice. */
  async function check(audit: Audit, acknowledged: string, list: string): Promise<[string, number]> {
    const writes = [...acknowledged].map((value): Write => ({ value, sent: 0, acknowledged: 1, server: 'a' }))
    const { lost, duplicated } = await audit.check(writes, async from => [...list].slice(from))
    return [lost.map(({ value }) => value).join(''), duplicated]
  }

  test('accepts writes that ran without being acknowledged, or were acknowledged later', async () => {
    const audit = new Audit()
    expect(await check(audit, 'ab', 'axbc')).toEqual(['', 0])
    expect(await check(audit, 'cd', 'axbcd')).toEqual(['', 0])
  })

  test('reports a lost or repeated write once', async () => {
    const audit = new Audit()
    expect(await check(audit, 'abc', 'aac')).toEqual(['b', 1])
    expect(await check(audit, 'de', 'aacec')).toEqual(['d', 1])
    expect(await check(audit, 'f', 'aacecf')).toEqual(['', 0])
  })

  test('finds the loss of writes that an earlier check has seen', async () => {
    const audit = new Audit()
    expect(await check(audit, 'abc', 'abc')).toEqual(['', 0])
    expect(await check(audit, 'def', 'adef')).toEqual(['bc', 0])
    expect(await check(audit, 'g', 'g')).toEqual(['adef', 0])
  })
})

test('the longest pause counts from its start, over the writes of all servers', () => {
  const at = (...times: number[]) =>
    times.map(time => ({ value: '', sent: 0, acknowledged: time, server: '' }))
  expect(longestPause(at(0, 1010, 1900, 1020, 1400), 1000)).toBe(500)
  expect(longestPause(at(990, 1700, 1720), 1000)).toBe(700)
})
