/** The topology page: its texts for an event, and its plots. */
import { expect, test } from 'vitest'
import { told } from '../../../sentinel/control/page/event-words.ts'
import { aligned, nothingPlotted, pointsOf, withPoints } from '../../../sentinel/control/page/history.ts'
import { short } from '../../../sentinel/control/page/numbers.ts'
import { shortenPods } from '../../../sentinel/control/page/pod-names.ts'
import { latencyBetween, noSeries, type Series } from '../../../shared/health/series.ts'

test.each([
  ['+sdown slave 10.0.0.2:6379 10.0.0.2 6379 @ m 10.0.0.1 6379', 'Replica 10.0.0.2:6379 does not answer'],
  [
    '+odown master m 10.0.0.1 6379 #quorum 2/2',
    'The sentinels agree that the primary is down (2 votes, 2 needed)',
  ],
  ['+switch-master m a 1 b 2', 'b:2 is the primary now, in the place of a:1'],
  ['+tilt #tilt mode entered', 'This sentinel stalled, and only watches for now'],
])('%s', (text, words) => {
  const event = told({ id: 1, at: '2026-01-01T00:00:00.000Z', level: 'warning', text })
  expect([event?.text, event?.master]).toEqual([words, text.startsWith('+tilt') ? '' : 'm'])
})

test('what is for the log only has no place on the timeline', () => {
  for (const text of ['Sentinel new configuration saved on disk', '+new-epoch 3', '+vote-for-leader abc 3']) {
    expect(told({ id: 1, at: '', level: 'notice', text })).toBeNull()
  }
})

test('plots: one row of times; silence breaks a line, the turn of another server does not', () => {
  const at = (ms: number, n: number): Series => ({ ...noSeries(), load: [[ms, n, 1, 1, 1]] })
  const first = withPoints(nothingPlotted(), { a: at(1000, 5), b: at(2000, 6) })
  const plotted = withPoints(first, { a: at(60_000, 7), b: noSeries() })
  expect(plotted.newest).toBe(60_000)
  expect(aligned(pointsOf(plotted, 'load'), ['a', 'b'])).toEqual([
    [1, 2, 60],
    [5, null, 7],
    [undefined, 6, undefined],
  ])
})

test('latency is that of the last interval, with quorum waits, and no mean hides a slow command', () => {
  const info = (turns: number, slow: number) => ({
    eventloop_cycles: `${turns}`,
    eventloop_duration_sum: `${50 * turns}`,
    quorum_waits: `${turns}`,
    quorum_wait_usec: `${300 * turns}`,
    slowlog_commands_count: `${slow}`,
    slowlog_commands_time_ms_sum: `${200 * slow}`,
  })
  expect(latencyBetween(info(10, 1), info(20, 1))).toBe(350)
  expect(latencyBetween(info(10, 1), info(20, 2))).toBe(200_300)
  expect(latencyBetween(info(20, 1), info(10, 0))).toBeNull()
  expect(latencyBetween({}, info(10, 0))).toBeNull()
})

test('numbers as people read them', () => {
  expect([3, 12_500, 2e6].map(short)).toEqual(['3', '12.5k', '2M'])
})

test('pods have the names that kubectl gives them', () => {
  const host = (pod: string) => `${pod}.holdfast-data.shop.svc.cluster.local`
  const text = `+switch-master m ${host('holdfast-0')} 6379 ${host('holdfast-1')} 6379`
  expect(told({ id: 1, at: '2026-01-01T00:00:00Z', level: 'warning', text })).toMatchObject({
    text: 'holdfast-1:6379 is the primary now, in the place of holdfast-0:6379',
    raw: text,
  })
  const command = `"holdfast drain ${host('holdfast-0')}:6379"`
  expect(shortenPods(`${host('holdfast-0')}: ${command}`)).toBe(`holdfast-0: ${command}`)
  expect(shortenPods('10.0.0.1:6379 redis-1.eu.example.com:6379')).toBe(
    '10.0.0.1:6379 redis-1.eu.example.com:6379',
  )
})
