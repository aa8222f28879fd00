/*
 * A server that should be a replica reports that it is a primary: it is demoted as soon as a majority
 * confirms the configuration, but not when it was our replica until somebody else promoted it.
 */
import { beforeEach, expect, test } from 'vitest'
import { Step } from '../../../../sentinel/core/context.ts'
import { replacePrimary } from '../../../../sentinel/core/failover/switch.ts'
import { createInstance } from '../../../../sentinel/core/state.ts'
import type { Instance } from '../../../../sentinel/core/types.ts'
import { Core } from './harness.ts'

let core: Core
let rogue: Instance

/** The wrong primary has just been discovered; both peers have confirmed our configuration since. */
beforeEach(() => {
  core = new Core()
  core.connectAll()
  core.now = 100_000
  core.state.lastTick = core.now
  rogue = [...core.master.replicas.values()][0]!
  for (const inst of [core.master.primary, rogue, ...core.master.sentinels.values()]) {
    Object.assign(inst, {
      runId: inst.runId || (inst === rogue ? 'd' : 'e').repeat(40),
      infoRefresh: core.now,
      lastPongTime: core.now,
      lastAvailTime: core.now,
      actPingTime: 0,
    })
  }
  Object.assign(rogue, { roleReported: 'master', roleReportedTime: core.now - 1000 })
  for (const peer of core.master.sentinels.values()) {
    Object.assign(peer, {
      lastHelloReceived: core.now - 100,
      helloMasterHost: '10.0.0.1',
      helloMasterPort: 6379,
    })
  }
})

const demoted = () => core.told().some(text => text.startsWith('+convert-to-slave slave 10.0.0.2:6379'))

test('one that never was our replica, a majority knowing no later epoch', () => {
  core.tick()
  expect(demoted()).toBe(true)
})

test('one that was our replica in this life waits for 8 s, as in Redis', () => {
  rogue.replicaRunId = rogue.runId
  core.tick()
  expect(demoted()).toBe(false)
  rogue.roleReportedTime = core.now - 8001
  core.tick()
  expect(demoted()).toBe(true)
})

test('so does a former primary that was a replica before our failover ended', () => {
  const { master } = core
  const former = master.primary
  Object.assign(former, { roleReported: 'slave', replicaRunId: former.runId })
  master.configIsOurs = true
  replacePrimary(new Step(core.state, core.now), master, rogue.host, rogue.port)
  rogue.infoRefresh = core.now
  former.roleReported = 'master'
  core.tick()
  expect(core.told().join()).not.toContain('+convert-to-slave')
  former.roleReportedTime = core.now - 8001
  core.tick()
  expect(core.told().join()).toContain('+convert-to-slave slave 10.0.0.1:6379')
})

test('our primary under another address is left alone', () => {
  rogue.runId = core.master.primary.runId
  core.tick()
  expect(demoted()).toBe(false)
})

test('no majority, no haste', () => {
  for (const peer of core.master.sentinels.values()) peer.lastHelloReceived = 1
  core.tick()
  expect(demoted()).toBe(false)
})

test('a report from before a reconnection is no reason to act', () => {
  rogue.command.since = core.now + 1
  core.tick()
  expect(demoted()).toBe(false)
  rogue.infoRefresh = core.now
  core.tick()
  expect(demoted()).toBe(true)
})

test('a replica of another server is repaired if it still reports so after failover-timeout', () => {
  const repaired = () => core.told().some(text => text.startsWith('+fix-slave-config slave 10.0.0.2:6379'))
  core.master.failoverTimeout = 6000
  for (const peer of core.master.sentinels.values()) peer.lastHelloReceived = 1
  Object.assign(rogue, { roleReported: 'slave', masterHost: '10.0.0.9', confChangeTime: core.now - 6000 })
  core.tick()
  expect(repaired()).toBe(false)
  rogue.infoRefresh = core.now
  core.tick()
  expect(repaired()).toBe(true)
})

test.each([
  { parallelSyncs: 1, repaired: false },
  { parallelSyncs: 2, repaired: true },
])('the leader left a replica behind while another one syncs: %o', ({ parallelSyncs, repaired }) => {
  core.master.parallelSyncs = parallelSyncs
  core.master.replicas.set(
    '10.0.0.3:6379',
    createInstance('slave', '10.0.0.3:6379', '10.0.0.3', 6379, core.now),
  )
  Object.assign(rogue, { roleReported: 'slave', masterHost: '10.0.0.9', confChangeTime: core.now - 3001 })
  core.tick()
  expect(core.told().some(text => text.startsWith('+fix-slave-config'))).toBe(repaired)
})
