/* Servers that come back empty, or with other data than they had; on real servers in virtual time. */
import { describe, expect, test } from 'vitest'
import { parseInfo } from '../../../shared/health/fields.ts'
import { ofQuorumWrites } from '../../../shared/health/sync-set.ts'
import { summarizeSyncSet } from '../../../shared/replication/sync-set-summary.ts'
import { infoAt } from './status.ts'
import { Trio } from './trio.ts'

const ONE = '$1\r\n1'
const REFUSED = expect.stringMatching(/^-(NOREPLICAS|READONLY|MASTERDOWN)/)

const everywhere = (it: Trio, line: string) => it.servers.map(server => it.ask(server, line))

function expectUnited(it: Trio, leader, key: string): void {
  it.until(leader, 'members_online', String(it.servers.length))
  expect(it.ask(leader, 'SET later 1')).toBe('+OK')
  it.world.run(500)
  expect(new Set(everywhere(it, `MGET ${key} later`))).toEqual(new Set([`*2\r\n${ONE}\r\n${ONE}`]))
  expect(it.info(leader, 'trouble')).toBe(undefined)
}

test.each([4, 5])('of %i servers, three lose their disks and start first, and found no set', size => {
  const it = new Trio('quorum-writes receipt', size)
  const [a, , , survivor] = it.servers
  it.demand(a, 'SET kept 1')
  it.world.run(1500)
  for (const server of it.servers) server.kill()
  it.restartEmpty(...it.servers.slice(0, 3))
  expect(it.ask(a, 'SET new 1')).toEqual(REFUSED)
  for (const server of it.servers.slice(3)) server.boot()
  it.world.run(3000)
  expect(everywhere(it, 'SET new 1')).toEqual(it.servers.map(() => REFUSED))
  expect(everywhere(it, 'GET kept')).not.toContain('$-1')
  expect(it.ask(survivor, 'QUORUM ACCEPT-LOSS')).toBe('+OK')
  expectUnited(it, survivor, 'kept')
})

test.each([
  [3, 1000],
  [5, 1000],
  [5, 0],
])('of %i servers, started %i ms apart without sentinels, hints name the latest data', (size, apartMs) => {
  const it = new Trio('quorum-writes receipt', size)
  const [a] = it.servers
  const last = it.servers.at(-1)!
  it.until(a, 'members_online', String(size))
  if (size === 5) it.isolate(it.servers[3])
  it.ask(a, 'SET kept 1')
  it.world.run(1500)
  for (const server of it.servers) server.kill()
  it.world.network.heal()
  for (const server of it.servers.slice(0, (size + 1) / 2)) it.wipe(server)
  for (const server of it.servers) {
    server.boot()
    it.world.run(apartMs)
  }
  it.world.run(3000)
  for (const server of it.servers.slice((size + 1) / 2, -1))
    expect(it.ask(server, 'GET kept')).toContain(`${last.host}:6379 has the latest data`)
  expect(it.ask(last, 'GET kept')).toContain('Stops that need an operator')
  expect(it.ask(a, 'QUORUM ACCEPT-LOSS')).toMatch(
    `-ERR this server is empty, and ${last.host}:6379 has later`,
  )
  expect(it.ask(last, 'QUORUM ACCEPT-LOSS')).toBe('+OK')
  expectUnited(it, last, 'kept')
})

test('no loss is advised while new servers have the addresses of members that will return', () => {
  const it = new Trio('quorum-writes receipt', 3)
  const [a, b, c] = it.servers
  it.ask(a, 'SET kept 1')
  it.world.run(1500)
  for (const server of it.servers) server.kill()
  const disks = [a.disk, b.disk]
  for (const server of [a, b]) it.wipe(server)
  for (const server of it.servers) server.boot()
  it.world.run(12_000)
  expect(everywhere(it, 'GET kept')).toEqual(it.servers.map(() => REFUSED))
  expect(it.world.trace.join()).not.toContain('accept-loss')
  const answering = it.servers.map(each => ({
    address: `${each.host}:6379`,
    info: parseInfo(infoAt(each, 'quorum')),
  }))
  const all = [...answering, { address: '10.0.1.4:6379', info: null }]
  const servers = all.map(({ address, info }) => ({ where: address, answer: info ?? new Error('silent') }))
  expect([...ofQuorumWrites({ servers }, summarizeSyncSet(all))]).toMatchObject([
    { code: 'no-leader', message: expect.stringContaining('Start 10.0.1.4:6379,') },
  ])
  const halted = ofQuorumWrites({ servers: servers.slice(0, 3) }, summarizeSyncSet(answering))
  expect([...halted]).toMatchObject([
    { code: 'possible-loss', message: expect.stringContaining('Restart 10.0.1.1:6379, 10.0.1.2:6379 with') },
  ])
  for (const [i, server] of [a, b].entries()) {
    server.kill()
    server.disk = disks[i]
    server.boot()
  }
  expectUnited(it, a, 'kept')
  expect(it.info(c, 'generation')).toBe('1')
})

test('a member of another deployment that calls one of our addresses stops nothing', () => {
  const it = new Trio()
  const [a, b] = it.servers
  const { set } = a.node.quorum
  const hosts = [b.host, '10.0.9.1', '10.0.9.2']
  const members = hosts.map((host, i) => ({ id: String(i).repeat(40), host, port: 6379 }))
  const other = { ...set, id: 'a'.repeat(40), origin: 'a'.repeat(40), members }
  it.ask(a, 'SET kept 1')
  it.ask(b, `REPLCONF QUORUM ${JSON.stringify({ kind: 'join', from: members[1], set: other })}`)
  it.world.run(2000)
  expect([it.info(a, 'members_online'), it.info(b, 'trouble')]).toEqual(['3', undefined])
})

describe('a backup on the primary alone', () => {
  test.each([
    ['after a shutdown', server => server.signal('SIGTERM'), true],
    ['after a kill', server => server.kill(), true],
    ['on an empty disk', server => server.kill(), false],
  ])('%s is set aside, and the log says how to restore it', (_, stop, keepsState) => {
    const it = new Trio()
    const [a, b] = it.servers
    it.ask(a, 'SET old 1')
    it.ask(a, 'SAVE')
    const backup = a.disk.text('dump.rdb')!
    it.ask(a, 'SET kept 1')
    for (const server of it.servers) stop(server)
    it.world.runUntil(() => it.servers.every(({ isRunning }) => !isRunning))
    const state = a.disk.text('quorum.state')!
    it.wipe(a)
    a.disk.install('/dump.rdb', backup)
    if (keepsState) a.disk.install('/quorum.state', state)
    for (const server of it.servers) server.boot()
    it.world.run(2000)
    if (!keepsState) {
      it.ask(b, 'REPLICAOF NO ONE')
      it.ask(a, `REPLICAOF ${b.host} 6379`)
    }
    it.until(a, 'intact', '1')
    expect(it.ask(a, 'GET kept')).toBe(ONE)
    expect(a.disk.text('dump.rdb.replaced')).toBe(backup)
    expect(it.world.trace.join('\n')).toContain('run "holdfast restore /dump.rdb.replaced ')
    expect(it.info(a, 'replaced_backup')).toBe('/dump.rdb.replaced')
  })
})

test('a member that has lost the data of its epoch does not pass for the one with the latest', () => {
  const it = new Trio('quorum-writes receipt\nappendonly no\nsave ""')
  const [a, b, c] = it.servers
  it.ask(a, 'SET kept 1')
  it.world.run(50)
  a.kill()
  // Only the new leader gets to its epoch.
  it.world.onNote.add((_, text) => text.startsWith('Quorum: elected') && it.isolate(b))
  it.ask(b, 'REPLICAOF NO ONE')
  it.until(b, 'data_epoch', '2')
  b.kill()
  it.world.onNote.clear()
  it.world.network.heal()
  b.boot()
  it.world.run(3000)
  expect([b, c].map(server => it.info(server, 'data_epoch'))).toEqual(['1', '1'])
  expect(it.ask(b, 'QUORUM ACCEPT-LOSS')).toContain(c.host)
})

test.each(['yes', 'no'])(
  'a member that has kept only the base of its file knows its offset (aof-use-rdb-preamble %s)',
  preamble => {
    const it = new Trio(`quorum-writes receipt\nappendonly yes\naof-use-rdb-preamble ${preamble}`)
    const [a, b] = it.servers
    it.ask(a, 'SET kept 1')
    it.world.run(50)
    it.isolate(b)
    const { end } = b.node.server.replicationLog
    it.ask(b, 'BGREWRITEAOF')
    it.world.run(200)
    b.kill()
    const { name } = b.node.persistence.aof.files.manifest.incremental.at(-1)!
    b.disk.install(`/appendonlydir/${name}`, '')
    b.boot()
    it.world.runUntil(() => b.isReady)
    expect([b.node.server.replicationLog.end, b.node.server.keyspace.keys()]).toEqual([end, 1])
  },
)

test('data of the epoch in which a server has joined keeps that epoch through many crashes', () => {
  const it = new Trio()
  const [, b] = it.servers
  it.ask(b, 'REPLICAOF NO ONE')
  it.until(b, 'state', 'leader')
  const late = it.add(`replicaof ${b.host} 6379\nappendonly no\nsave ""\nreplica-announced no`)
  it.world.run(6000)
  expect(it.ask(late, 'SAVE')).toBe('+OK')
  for (let crashes = 0; crashes < 12; crashes++) {
    it.world.network.heal()
    it.ask(b, 'INCR n')
    it.ask(late, 'CONFIG SET replica-announced yes')
    it.until(late, 'intact', '1')
    it.world.run(100)
    late.kill()
    it.isolate(late)
    late.boot()
    it.until(late, 'intact', '0')
    expect(it.info(late, 'data_epoch')).toBe('2')
  }
})

test('a snapshot of an abandoned branch does not pass for a later epoch', () => {
  const it = new Trio('quorum-writes optional\nappendonly no\nsave ""')
  const [, a, b] = it.servers
  it.ask(a, 'REPLICAOF NO ONE')
  it.until(a, 'state', 'leader')
  it.world.run(100)
  it.isolate(a)
  expect([it.ask(a, `SET abandoned ${'x'.repeat(500)}`), it.ask(a, 'SAVE')]).toEqual(['+OK', '+OK'])
  a.kill()
  it.ask(b, 'REPLICAOF NO ONE')
  it.until(b, 'state', 'leader')
  it.ask(b, `SET kept ${'x'.repeat(2000)}`)
  it.world.network.heal()
  a.boot()
  it.until(a, 'intact', '1')
  it.world.run(100)
  a.kill()
  it.isolate(a)
  a.boot()
  it.until(a, 'intact', '0')
  expect(it.info(a, 'data_epoch')).toBe('2')
})
