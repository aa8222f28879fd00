/*
 * The durations and outcomes of failovers, as seen from outside the core.
 */
import { expect, test } from 'vitest'
import { FailoverWatch, notObserved } from '../../../../sentinel/engine/failover-watch.ts'
import { load } from '../core/harness.ts'

test('phases are timed, ends are told by their events', () => {
  const told: string[] = []
  const watch = new FailoverWatch({
    ...notObserved,
    failoverPhase: (phase, seconds) => told.push(`${phase} ${seconds}`),
    failoverEnded: (name, outcome) => told.push(`${name} ${outcome}`),
    switched: name => told.push(`${name} switched`),
  })
  const [state] = load(['sentinel monitor m 10.0.0.1 6379 2'])
  const master = state.masters.get('m')!
  const at = (now: number, failoverState: typeof master.failoverState, ...events: string[]) => {
    master.failoverState = failoverState
    const actions = events.map(name => {
      return { type: 'publish', level: 'warning', name, payload: 'master m 10.0.0.1 6379' } as const
    })
    watch.stepped(state, actions, now)
  }
  at(1000, 'none')
  at(2000, 'wait_start', '+try-failover')
  at(2250, 'select_slave')
  at(2250, 'none', '-failover-abort-no-good-slave')
  at(3000, 'reconf_slaves')
  at(3500, 'none', '+failover-end')
  at(4000, 'none', '+failover-end-for-timeout')
  expect(told).toEqual([
    'wait_start 0.25',
    'm aborted',
    'select_slave 0',
    'm done',
    'reconf_slaves 0.5',
    'm timeout',
  ])
})

test('another primary is told with the silence of the old one, a master monitored anew is not', () => {
  const told: string[] = []
  const watch = new FailoverWatch({
    ...notObserved,
    switched: (name, silence) => told.push(`${name} ${silence}`),
  })
  const [state] = load(['sentinel monitor m 10.0.0.1 6379 2'])
  const at = (now: number, port: number, lastAvailTime: number, sdown = false) => {
    const master = state.masters.get('m')!
    master.primary = { ...master.primary, port, lastAvailTime, sdown }
    watch.stepped(state, [], now)
  }
  at(1000, 6379, 900)
  at(2500, 6379, 900)
  at(2600, 6380, 2600)
  at(2700, 6380, 2700)
  at(3000, 6379, 3000)
  expect(told).toEqual(['m 1.7', 'm 0.3'])
  // It thaws, and answers once more.
  at(13_000, 6379, 3000, true)
  at(13_100, 6379, 13_100)
  at(13_500, 6380, 13_500)
  expect(told.at(-1)).toBe('m 10.5')
  state.masters.set('m', { ...state.masters.get('m')! })
  at(14_000, 6381, 14_000)
  expect(told).toHaveLength(3)
})

test.each([
  ['asked for while the primary is up', true, false, 1],
  ['asked for while it is down', true, true, 0],
  ["of the sentinels' own", false, false, 0],
])('only the first is a handover: a failover %s', (_, isForced, isDown, expected) => {
  let handovers = 0
  const watch = new FailoverWatch({ ...notObserved, handedOver: () => handovers++ })
  const [state] = load(['sentinel monitor m 10.0.0.1 6379 2'])
  const master = state.masters.get('m')!
  const step = (failoverState: typeof master.failoverState, port: number, sdown: boolean) => {
    Object.assign(master, { failoverState, failoverForced: isForced && failoverState !== 'none' })
    master.primary = { ...master.primary, port, sdown }
    watch.stepped(state, [], 0)
  }
  step('none', 6379, isDown)
  step('wait_promotion', 6379, isDown)
  // A primary that has handed over in its shutdown is gone before the end.
  step('reconf_slaves', 6379, true)
  step('none', 6380, false)
  step('none', 6381, false)
  expect(handovers).toBe(expected)
})
