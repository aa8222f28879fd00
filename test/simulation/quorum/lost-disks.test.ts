/* Servers that come back empty, or with other data than they had; on real servers in virtual time. */
import { describe, expect, test } from 'vitest'
import { parseInfo } from '../../../shared/health/fields.ts'
import { ofQuorumWrites } from '../../../shared/health/sync-set.ts'
import { summarizeSyncSet } from '../../../shared/replication/sync-set-summary.ts'
import { SentinelMachine } from '../world/sentinel-machine.ts'
import { infoAt } from './status.ts'
import { Trio } from './trio.ts'

const ONE = '$1\r\n1'
const REFUSED = expect.stringMatching(/^-(NOREPLICAS|READONLY|MASTERDOWN)/)

/** All servers die with a confirmed write. The first three lose their disks, and start again. */
function afterLoss(size: number, withSentinel = false) {
  const it = new Trio('quorum-writes receipt', size)
  const [a] = it.servers
  const sentinel = withSentinel
    ? new SentinelMachine(it.world, '10.0.2.1', `sentinel monitor m ${a.host} 6379 1\n`)
    : null
  sentinel?.boot()
  it.until(a, 'members_online', String(size))
  it.ask(a, 'SET kept 1')
  it.world.run(1500)
  for (const server of it.servers) server.kill()
  it.world.run(5000)
  const [wiped, survivors] = [it.servers.slice(0, 3), it.servers.slice(3)]
  for (const server of wiped) {
    it.wipe(server)
    server.boot()
  }
  it.world.run(3000)
  const comeBack = () => {
    for (const server of survivors) server.boot()
    it.world.run(3000)
  }
  return { it, a, sentinel, survivor: survivors[0], comeBack }
}

const everywhere = (it: Trio, line: string) => it.servers.map(server => it.ask(server, line))

function expectUnited(it: Trio, leader, key: string): void {
  it.until(leader, 'members_online', String(it.servers.length))
  expect(it.ask(leader, 'SET later 1')).toBe('+OK')
  it.world.run(500)
  expect(new Set(everywhere(it, `MGET ${key} later`))).toEqual(new Set([`*2\r\n${ONE}\r\n${ONE}`]))
  expect(it.info(leader, 'trouble')).toBe(undefined)
}

describe.each([4, 5])('of %i servers, three lose their disks and start first', size => {
  test('a sentinel keeps them from founding a set', () => {
    const { it, a, survivor, comeBack } = afterLoss(size, true)
    expect(it.ask(a, 'SET new 1')).toMatch(`-NOREPLICAS No quorum: ${size - 3} of the ${size} known servers`)
    comeBack()
    expect(it.ask(a, 'GET kept')).toEqual(REFUSED)
    expect(it.ask(survivor, 'QUORUM ACCEPT-LOSS')).toBe('+OK')
    expectUnited(it, survivor, 'kept')
  })

  test('without one, a set that is still empty gives way', () => {
    const { it, survivor, comeBack } = afterLoss(size)
    comeBack()
    expect(everywhere(it, 'SET new 1')).toEqual(it.servers.map(() => REFUSED))
    expect(everywhere(it, 'GET kept')).not.toContain('$-1')
    expect(it.ask(survivor, 'QUORUM ACCEPT-LOSS')).toBe('+OK')
    expectUnited(it, survivor, 'kept')
  })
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
  for (const server of [a, ...it.servers.slice((size + 1) / 2, -1)])
    expect(it.ask(server, 'GET kept')).toContain(`${last.host}:6379 has the latest data`)
  expect(it.ask(last, 'GET kept')).toContain('Stops that need an operator')
  expect(it.ask(a, 'QUORUM ACCEPT-LOSS')).toMatch(
    `-ERR this server is empty, and ${last.host}:6379 has later`,
  )
  expect(it.ask(last, 'QUORUM ACCEPT-LOSS')).toBe('+OK')
  expectUnited(it, last, 'kept')
})

test('a caller that has missed the ratification does not make emptied servers forget their set', () => {
  const it = new Trio('quorum-writes receipt', 5)
  const [a, , , d, e] = it.servers
  it.until(a, 'members_online', '5')
  it.ask(a, 'SET kept 1')
  const { state } = e.node.quorum.core.ctx
  const set = { ...state.set, version: state.set.version - 1, provisionalIn: state.set.epoch }
  for (const server of it.servers) server.kill()
  e.disk.install('/quorum.state', JSON.stringify({ ...state, set }))
  const wiped = it.servers.slice(0, 3)
  for (const server of wiped) {
    it.wipe(server)
    server.boot()
  }
  for (const caller of [d, e]) {
    caller.boot()
    it.world.run(1000)
    caller.kill()
  }
  it.world.run(15_000)
  expect(wiped.map(server => it.ask(server, 'SET new 1'))).toEqual([REFUSED, REFUSED, REFUSED])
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

/** Returns the primary's state after a sentinel's count. */
function tell(it, sentinel, count) {
  const [a] = it.servers
  const client = it.connect(a)
  client.ask(`CLIENT SETNAME sentinel-${sentinel}-cmd`)
  client.ask('CLIENT SETINFO LIB-NAME holdfast-sentinel')
  client.write(`PUBLISH __sentinel__:hello "known-servers ${count}"\r\n`)
  it.world.run(2000)
  return it.info(a, 'state')
}

test('each sentinel can lower only its own count of servers', () => {
  const it = new Trio()
  const [a, ...replicas] = it.servers
  for (const server of it.servers) {
    server.kill()
    it.wipe(server)
  }
  a.boot()
  it.world.run(100)
  tell(it, 'one', 4)
  for (const server of replicas) server.boot()
  expect([tell(it, 'two', 3), tell(it, 'one', 3)]).toEqual(['forming', 'leader'])
})

test('a count that has expired still asks for a majority', () => {
  const it = new Trio()
  const [a] = it.servers
  for (const server of it.servers) {
    server.kill()
    it.wipe(server)
    server.boot()
  }
  it.world.run(100)
  tell(it, 'one', '6 up')
  const cutOff = it.add()
  it.until(a, 'absent_servers', '2')
  it.isolate(cutOff)
  it.world.run(30_000)
  expect(it.info(a, 'absent_servers')).toBe('1')
  it.add()
  it.until(a, 'state', 'leader')
})

test('the count of servers with a sync set outlasts its sentinel', () => {
  const { it, a, sentinel } = afterLoss(4, true)
  sentinel.kill()
  it.world.run(40_000)
  expect(it.info(a, 'absent_servers')).toBe('1')
})

test('an operator can go on without the servers that a sentinel knows', () => {
  const { it, a } = afterLoss(5, true)
  expect([it.ask(a, 'QUORUM ACCEPT-LOSS'), it.ask(a, 'SET new 1')]).toEqual(['+OK', '+OK'])
  it.until(a, 'members_online', '3')
})

test('of three servers, two that are empty do not go on beside the one with the data', () => {
  const it = new Trio()
  const [a, b, c] = it.servers
  new SentinelMachine(it.world, '10.0.2.1', `sentinel monitor m ${a.host} 6379 1\n`).boot()
  it.ask(a, 'SET kept 1')
  it.world.run(1500)
  for (const server of it.servers) server.kill()
  for (const server of [a, b]) {
    it.wipe(server)
    server.boot()
  }
  it.world.run(3000)
  expect([it.ask(a, 'QUORUM ACCEPT-LOSS'), it.ask(a, 'SET new 1')]).toEqual(['+OK', '+OK'])
  c.boot()
  it.world.run(3000)
  expect(it.ask(a, 'SET more 1')).toMatch(/second sync set/)
  expect(it.ask(c, 'QUORUM ACCEPT-LOSS')).toBe('+OK')
  expectUnited(it, c, 'kept')
})

describe.each([5, 7])('of %i servers, a second set that has confirmed writes', size => {
  test.each(['kept', 'new'])('stops, also after restarts, until the data with %s is chosen', key => {
    const { it, a, survivor, comeBack } = afterLoss(size)
    expect(it.ask(a, 'SET new 1')).toBe('+OK')
    comeBack()
    if (size === 7) it.ask(survivor, 'REPLICAOF NO ONE')
    for (const server of it.servers.slice(0, 3)) {
      server.kill()
      server.boot()
    }
    it.world.run(15_000)
    expect(it.ask(a, 'SET more 1')).toMatch(/^-NOREPLICAS .*second sync set.*QUORUM ACCEPT-LOSS/)
    expect(it.ask(it.servers[1], 'GET kept')).toEqual(REFUSED)
    const chosen = key === 'kept' ? survivor : a
    expect(it.ask(chosen, 'QUORUM ACCEPT-LOSS')).toBe('+OK')
    expectUnited(it, chosen, key)
  })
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
