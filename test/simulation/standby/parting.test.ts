/* Servers that are no longer one of two sites, and those that were away when that happened. */
import { expect, test } from 'vitest'
import { PROCESS } from '../world/host.ts'
import type { Machine } from '../world/machine.ts'
import { Pair } from './pair.ts'

function detachAndEndQuorumWrites(it: Pair, primary: Machine): void {
  it.insist(primary, 'SITE DETACH')
  it.world.run(500)
  it.demand(primary, 'CONFIG SET quorum-writes no')
  it.world.run(2000)
  it.demand(primary, 'SET k second')
}

function expectAsynchronous(it: Pair, server: Machine): void {
  it.eventually(() => server.isReady && server.node.quorum.state === 'off' && !server.node.pairing.isPaired)
  expect(server.node.server.settings.quorumWrites).toBe('no')
}

function bootWithout(server: Machine): void {
  server.disk.install(PROCESS.configFile, `${server.configText}\nquorum-writes no\n`)
  server.boot()
}

test('a candidate returns to a site that has ended its quorum writes', () => {
  const it = Pair.joined()
  const away = it.west[2]
  it.order(it.east[0], 'SWITCH')
  const savedRole = () => away.node.quorum.core.ctx.saved.site.role
  for (let ms = 0; ms < 5000 && savedRole() === 'standby'; ms++) it.world.run(1)
  expect(savedRole()).toBe('candidate')
  away.kill()
  const primary = it.primary(it.west)
  it.untilFollowing(it.east)
  detachAndEndQuorumWrites(it, primary)
  for (const each of it.east) each.kill()
  away.boot()
  expectAsynchronous(it, away)
})

test('a member that has missed the detach starts with quorum-writes no in its file', () => {
  const it = Pair.joined()
  const [primary, , away] = it.east
  away.kill()
  detachAndEndQuorumWrites(it, primary)
  bootWithout(away)
  expectAsynchronous(it, away)
  it.eventually(() => it.ask(away, 'GET k')?.includes('second'))
})

test('so does a server that went down as part of the standby', () => {
  const it = Pair.joined()
  const away = it.west[2]
  away.kill()
  it.order(it.east[0], 'SWITCH')
  const primary = it.primary(it.west)
  it.untilFollowing(it.east)
  detachAndEndQuorumWrites(it, primary)
  bootWithout(away)
  it.world.run(3000)
  expectAsynchronous(it, away)
})

test('that line has no effect while there is a standby', () => {
  const it = Pair.joined()
  for (const each of it.east) each.kill()
  for (const each of it.east) bootWithout(each)
  it.world.run(5000)
  const primary = it.primary(it.east)
  expect(it.ask(primary, 'INFO quorum')).toContain('quorum_mode:receipt')
  expect(primary.log.join()).toContain("'quorum-writes no' has no effect")
})

test('a replica that has left does not take up its site again', () => {
  const it = Pair.joined()
  const leaver = it.east[2]
  it.demand(leaver, 'QUORUM LEAVE')
  it.demand(leaver, 'REPLICAOF 10.9.9.9 6379')
  it.world.run(5000)
  expect(leaver.node.pairing.isPaired).toBe(false)
  expect(leaver.node.replication.link.host).toBe('10.9.9.9')
})
