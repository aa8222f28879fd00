/** The topology page: its texts for a state and for an event, and its plots. */
import { expect, test } from 'vitest'
import { told } from '../../../sentinel/control/page/event-words.ts'
import { aligned, nothingPlotted, withPoints } from '../../../sentinel/control/page/history.ts'
import { bytes, short } from '../../../sentinel/control/page/numbers.ts'
import { shortenPods } from '../../../sentinel/control/page/pod-names.ts'
import { type Master, type SyncSet, verdictOf } from '../../../sentinel/control/page/topology.ts'

const peer = (port: number, ...flags: string[]) => ({ address: `10.0.0.1:${port}`, run_id: `${port}`, flags })
const replica = (port: number, ...flags: string[]) => {
  return { ...peer(port, ...flags), offset: 1, priority: 100, link_up: true }
}
const WELL: Master = {
  ...peer(6379, 'master'),
  name: 'm',
  status: 'ok',
  quorum: 2,
  ckquorum: { ok: true, message: '' },
  config_epoch: 1,
  failover_state: 'none',
  silent_milliseconds: 100,
  replicas: [replica(6380), replica(6381)],
  sentinels: [peer(26380), peer(26381)],
}
const [one, other] = WELL.replicas as [Master['replicas'][0], Master['replicas'][0]]

test.each<[string, string, Partial<Master>]>([
  ['good', 'All is well', {}],
  ['warning', 'Failing over', { failover_state: 'select_slave', status: 'odown' }],
  ['bad', 'The primary is down', { status: 'odown' }],
  ['bad', 'The primary does not answer', { status: 'sdown' }],
  ['bad', 'No failover is possible', { ckquorum: { ok: false, message: 'NOQUORUM' } }],
  ['warning', 'There is no replica', { replicas: [] }],
  ['warning', 'A replica is missing', { replicas: [one, replica(6381, 's_down')] }],
  ['bad', 'No replica follows', { replicas: [one, other].map(each => ({ ...each, link_up: false })) }],
  ['warning', 'A sentinel is missing', { sentinels: [peer(26380), peer(26381, 's_down')] }],
])('%s: %s', (level, title, change) => {
  expect(verdictOf({ ...WELL, ...change }, false)).toMatchObject({ level, title })
})

const members = (...states: string[]) => states.map((state, at) => ({ address: `10.0.0.1:${at}`, state }))
const SERVING: SyncSet = {
  mode: 'receipt',
  state: 'serving',
  trouble: null,
  generation: 1,
  epoch: 1,
  members: members('leader', 'online', 'online'),
  needed: 2,
  commit_offset: 1,
  lease_milliseconds: 900,
  wait_milliseconds: 0.2,
}
const FAILING: Partial<Master> = { failover_state: 'wait_promotion', status: 'odown' }

test.each<[string, Partial<SyncSet>, Partial<Master>]>([
  ['All is well', {}, {}],
  ['The sync set is not complete', { members: members('leader', 'online', 'syncing') }, {}],
  ['Writes are still asynchronous', { state: 'pending', members: [], trouble: 'few' }, {}],
  ['Writes wait for a sync set', { state: 'forming', members: [], trouble: 'few' }, {}],
  ['The servers have no leader', { state: 'leaderless', members: members('intact', 'intact', 'intact') }, {}],
  ['Failing over', { state: 'leaderless', members: members('down', 'intact', 'intact') }, FAILING],
  ['Writes have no quorum', { state: 'leaderless', members: members('down', 'down', 'intact') }, FAILING],
  [
    'Writes have stopped',
    { state: 'halted', members: members('not-intact', 'not-intact', 'intact') },
    FAILING,
  ],
])('with quorum writes: %s', (title, set, master) => {
  expect(verdictOf({ ...WELL, ...master }, false, { ...SERVING, ...set }).title).toBe(title)
})

test('a sentinel in TILT says so before all that it may be wrong about', () => {
  expect(verdictOf({ ...WELL, status: 'sdown' }, true).title).toBe('This sentinel is in TILT')
})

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
