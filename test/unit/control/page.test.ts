/** The topology page: its texts for an event, and its plots. */
import { expect, test } from 'vitest'
import { told } from '../../../sentinel/control/page/event-words.ts'
import { aligned, nothingPlotted, withPoints } from '../../../sentinel/control/page/history.ts'
import { bytes, short } from '../../../sentinel/control/page/numbers.ts'
import { shortenPods } from '../../../sentinel/control/page/pod-names.ts'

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
  const first = withPoints(nothingPlotted(), {
    a: { load: [[1000, 5, 1, 1]], lag: [] },
    b: { load: [[2000, 6, 1, 1]], lag: [] },
  })
  const plotted = withPoints(first, { a: { load: [[60_000, 7, 1, 1]], lag: [] }, b: { load: [], lag: [] } })
  expect(plotted.newest).toBe(60_000)
  expect(aligned(plotted.load, ['a', 'b'])).toEqual([
    [1, 2, 60],
    [5, null, 7],
    [undefined, 6, undefined],
  ])
})

test('numbers as people read them', () => {
  expect([0, 999, 1536, 5e6, 3e9].map(bytes)).toEqual(['0 B', '999 B', '1.5 kB', '5.0 MB', '3.0 GB'])
  expect([3, 12_500, 2e6].map(short)).toEqual(['3', '12.5k', '2M'])
})

test('pods have the names that kubectl gives them', () => {
  const host = (pod: string) => `${pod}.holdfast-data.shop.svc.cluster.local`
  const text = `+switch-master m ${host('holdfast-0')} 6379 ${host('holdfast-1')} 6379`
  expect(told({ id: 1, at: '2026-01-01T00:00:00Z', level: 'warning', text })).toMatchObject({
    text: 'holdfast-1:6379 is the primary now, in the place of holdfast-0:6379',
    raw: text,
  })
  expect(shortenPods('10.0.0.1:6379 redis-1.eu.example.com:6379')).toBe(
    '10.0.0.1:6379 redis-1.eu.example.com:6379',
  )
})
