/* A power loss takes every member back to an earlier write. Whose data does an operator go on with? */

import { expect, test } from 'vitest'
import { sumLine } from '../../../server/log/frame.ts'
import { checksumsPrinter } from '../../../server/persistence/aof/checksums.ts'
import { NO_BYTES } from '../../../server/persistence/files/running-sum.ts'
import { crc32 } from '../../../shared/bytes/crc32.ts'
import { parseInfo } from '../../../shared/health/fields.ts'
import { byLatestData } from '../../../shared/replication/sync-set-summary.ts'
import type { Machine } from '../world/machine.ts'
import { infoAt } from './status.ts'
import { Trio, WAITING } from './trio.ts'

const WRITES = [1, 2, 3, 4, 5, 6]

/** Three epochs with two writes each. The last server is down for the whole of the second. */
function threeEpochs(lastLeader = 0): Trio {
  const it = new Trio(WAITING)
  const [a, b, c] = it.servers
  for (const [i, leader] of [a, b, it.servers[lastLeader]].entries()) {
    if (i === 1) c.kill()
    if (leader === c) {
      it.isolate(b)
      c.boot()
      it.world.runUntil(() => c.isReady)
    }
    it.ask(leader, 'REPLICAOF NO ONE')
    it.until(leader, 'state', 'leader')
    for (const n of WRITES.slice(2 * i, 2 * i + 2)) expect(it.ask(leader, `SET key${n} v`)).toBe('+OK')
    it.world.run(200)
  }
  it.world.network.heal()
  if (!c.isReady) c.boot()
  for (const server of it.servers) it.until(server, 'data_epoch', '3')
  it.world.run(2000)
  return it
}

function fallBack(server: Machine, write: number, end = 'losePower'): void {
  server[end]()
  const path = `appendonlydir/${server.node.persistence.aof.files.manifest.incremental.at(-1).name}`
  const last = `key${write}\r\n$1\r\nv\r\n`
  const text = server.disk.text(path)
  expect(text).toContain(last)
  const kept = Buffer.from(text.slice(0, text.indexOf(last) + last.length), 'latin1')
  server.disk.install(`/${path}`, Buffer.concat([kept, sumLine(crc32(kept))]).latin1Slice())
}

function expectChosen(it: Trio, best: Machine, keys: number): void {
  const infos = it.servers.map(server => ({
    address: server.host,
    info: parseInfo(infoAt(server, 'replication', 'quorum')),
  }))
  expect(byLatestData(infos)[0].address).toBe(best.host)
  expect(it.ask(best, 'QUORUM ACCEPT-LOSS')).toBe('+OK')
  it.until(best, 'members_online', '3')
  for (const server of it.servers) expect(it.ask(server, 'DBSIZE')).toBe(`:${keys}`)
}

const cases = [0, 1, 2].flatMap(index => WRITES.slice(1).map(write => [index, write]))

test.each(cases)('server %i is chosen if no other has write %i', (index, write) => {
  const it = threeEpochs()
  const best = it.servers[index]
  for (const server of it.servers) fallBack(server, server === best ? write : write - 1)
  for (const server of it.servers) server.boot()
  it.world.run(3000)
  expectChosen(it, best, write)
})

test('a candidate learns of the epoch that it has missed from the member whose data it copies', () => {
  const it = threeEpochs(2)
  const c = it.servers[2]
  it.isolate(c)
  fallBack(c, 4)
  c.boot()
  it.until(c, 'intact', '0')
  expect(it.info(c, 'data_epoch')).toBe('2')
})

test('a snapshot from before a full sync does not pass for an epoch that the member has only heard of', () => {
  const it = threeEpochs()
  const [a, b] = it.servers
  it.ask(a, `SET long ${'x'.repeat(1000)}`)
  const late = it.add(
    'deployment-id ""\nreplicaof no one\nappendonly no\nsave ""\nquorum-writes no\nrepl-diskless-load swapdb',
  )
  it.world.run(100)
  it.add(`replicaof ${late.host} 6379\nquorum-writes no\ndeployment-id ""`)
  it.world.run(6000)
  expect([it.ask(late, `SET other ${'x'.repeat(100)}`), it.ask(late, 'SAVE')]).toEqual(['+OK', '+OK'])
  it.ask(late, `REPLICAOF ${a.host} 6379`)
  it.until(late, 'data_epoch', '3')
  it.ask(b, 'REPLICAOF NO ONE')
  it.until(late, 'data_epoch', '4')
  late.kill()
  it.isolate(late)
  late.boot()
  it.until(late, 'intact', '0')
  expect(it.info(late, 'data_epoch')).toBe('1')
})

test.each([
  ['losePower', false],
  ['losePower', true],
  ['kill', true],
])('a copy that no leader has admitted counts (%s of the last member, restart: %s)', (end, restarts) => {
  const it = new Trio('quorum-writes receipt\nrepl-diskless-sync-delay 0')
  const [a, b, c] = it.servers
  b[end]()
  expect(it.ask(a, 'SET kept 1')).toBe('+OK')
  c.kill()
  it.wipe(c)
  c.boot()
  it.world.runUntil(() => c.isReady && c.node.replication.linkUp())
  a.kill()
  it.wipe(a)
  it.world.run(2000)
  expect(c.node.quorum.governs).toBe(false)
  if (restarts) c.kill()
  for (const server of restarts ? [a, b, c] : [a, b]) server.boot()
  it.world.run(3000)
  expectChosen(it, c, 1)
})

test('a server on its way to another primary is not drawn back by the calls of its old set', () => {
  const it = new Trio(WAITING)
  const [a, , c] = it.servers
  a.kill()
  for (const line of ['QUORUM LEAVE', 'REPLICAOF 10.0.1.9 6379', 'CONFIG SET quorum-writes receipt'])
    expect(it.ask(c, line)).toBe('+OK')
  it.world.run(5000)
  expect(c.node.quorum.governs).toBe(false)
})

test.each(['kill', 'losePower'])('a member that had not finished catching up knows its epoch (%s)', end => {
  const it = threeEpochs()
  const c = it.servers[2]
  const states = c.disk.text('quorum.state').split('\n')
  it.isolate(c)
  fallBack(c, 4, end)
  c.disk.install('/quorum.state', `${states.findLast(line => line.includes('"dataEpoch":1'))}\n`)
  // The files stand for those of an earlier moment, so the checksum file must not know better.
  const sumFile = checksumsPrinter({ bootId: '', replicated: true, saves: 0, whole: [], last: null })
  c.disk.install('/appendonlydir.seal', sumFile(NO_BYTES, NO_BYTES).latin1Slice())
  c.boot()
  it.world.run(3000)
  expect([it.info(c, 'intact'), it.info(c, 'data_epoch')]).toEqual([end === 'kill' ? '1' : '0', '2'])
})
