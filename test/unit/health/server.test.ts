/* The conditions that real servers report of themselves, in virtual time, and what the probes make of them. */
import { expect, test } from 'vitest'
import { Subject } from '../../../server/info/subject.ts'
import { readinessOf, servingOf } from '../../../shared/health/checkup.ts'
import { parseInfo } from '../../../shared/health/fields.ts'
import { ofProcess } from '../../../shared/health/process.ts'
import { verdictOf } from '../../../shared/health/verdict.ts'
import { Recorded } from '../../simulation/quorum/recorded.ts'
import { infoAt } from '../../simulation/quorum/status.ts'
import { Trio, WAITING } from '../../simulation/quorum/trio.ts'
import type { Machine } from '../../simulation/world/machine.ts'

function seen(server: Machine) {
  const { checkup } = new Subject(server.node.engine.ctx)
  const info = parseInfo(infoAt(server))
  const { problems, takesWrites } = verdictOf(
    ofProcess({ where: 'a:1', answer: info }, info.role === 'master'),
  )
  return {
    status: info.health_status,
    codes: problems.map(({ code }) => code),
    takesWrites,
    ready: readinessOf(checkup).ready,
    serving: servingOf(checkup).ready,
  }
}

const WELL = { status: 'healthy', codes: [], takesWrites: true, ready: true, serving: true }
/** A primary keeps its clients. */
const stopped = (code: string) => ({
  status: 'critical',
  codes: [code],
  takesWrites: false,
  ready: false,
  serving: true,
})

test.each([
  ['out-of-memory', 'CONFIG SET maxmemory 1', 'CONFIG SET maxmemory 0'],
  ['out-of-memory', 'CONFIG SET maxmemory-policy volatile-lru maxmemory 1', 'CONFIG SET maxmemory 0'],
  ['too-few-replicas', 'CONFIG SET min-replicas-to-write 3', 'CONFIG SET min-replicas-to-write 0'],
  ['writes-paused', 'CLIENT PAUSE 60000 WRITE', 'CLIENT UNPAUSE'],
  ['max-clients', 'CONFIG SET maxclients 1', 'CONFIG SET maxclients 100'],
])('%s after %s', (code, cause, remedy) => {
  const it = new Trio('')
  const [a] = it.servers
  const client = it.connect(a)
  client.ask('SET k v')
  expect(seen(a)).toEqual(WELL)
  client.ask(cause)
  const writer = it.connect(a)
  writer.send('SET k w')
  it.world.run(100)
  expect(client.ask('GET k')).toBe('$1\r\nv')
  expect(seen(a)).toEqual(stopped(code))
  client.ask(remedy)
  expect(seen(a)).toEqual(WELL)
})

test('an empty primary is not founded, and an outsider once others have the record', () => {
  const it = new Recorded('no')
  const [a] = it.servers
  const first = () => new Subject(a.node.engine.ctx).checkup.findings[0]
  expect(first()).toMatchObject({ code: 'not-founded', refusal: expect.stringContaining('MASTERDOWN') })
  expect(seen(a)).toMatchObject({ status: 'critical', ready: false, serving: false })
  it.demand(a, it.founding())
  it.world.run(1000)
  expect(seen(a)).toEqual(WELL)
  it.restartEmpty(a)
  expect(first().code).toBe('outsider')
  expect(seen(a)).toMatchObject({ status: 'critical', ready: false, serving: false })
})

test.each(['always', 'everysec'])('a disk that hangs, with appendfsync %s', policy => {
  const it = new Trio(`appendfsync ${policy}`)
  const [a, b] = it.servers
  for (const { disk } of [a, b]) disk.slowestMs = 1e9
  it.connect(a).send('SET k v')
  it.world.run(3500)
  expect(seen(a)).toEqual(stopped('disk-stalled'))
  if (policy === 'everysec')
    expect(seen(b)).toEqual({ ...stopped('disk-stalled'), status: 'warning', takesWrites: true })
})

test('a disk for which each write waits long is a warning, until it recovers', () => {
  const it = new Trio('appendfsync always')
  const [a] = it.servers
  const client = it.connect(a)
  const write = () => {
    for (let i = 0; i < 20; i++) {
      client.send('INCR n')
      it.world.run(150)
    }
  }
  for (const { disk } of it.servers) disk.syncMs = 700
  write()
  expect(seen(a)).toEqual({ ...WELL, status: 'warning', codes: ['disk-slow'] })
  for (const { disk } of it.servers) disk.repair()
  write()
  expect(seen(a)).toEqual(WELL)
})

test('a disk that is slow, and a process that was stopped, are no condition', () => {
  const it = new Trio('appendfsync always')
  const [a] = it.servers
  a.disk.syncMs = 180
  const client = it.connect(a)
  for (let n = 0; n < 30; n++) {
    client.send(`SET k ${n}`)
    if (n === 10) a.pause(5000)
    it.world.run(n === 10 ? 5001 : 200)
    expect(seen(a)).toEqual(WELL)
  }
})

test('peers beyond maxclients leave its places free', () => {
  const it = new Trio('')
  const [a] = it.servers
  const client = it.connect(a)
  client.ask('PING')
  const taken = a.node.server.clients.byId.size
  client.ask(`CONFIG SET maxclients ${taken}`)
  const tool = it.connect(a)
  expect(tool.ask('pING')).toBe('+PONG')
  expect(seen(a)).toEqual(stopped('max-clients'))
  tool.ask(`CONFIG SET maxclients ${taken + 1}`)
  expect(seen(a)).toEqual(WELL)
  expect(it.connect(a).ask('PING')).toBe('+PONG')
})

test('a failed save stops writes only if the server says so', () => {
  const it = new Trio('appendonly no\nsave 3600 1')
  const [a] = it.servers
  a.disk.room = 0
  it.ask(a, 'BGSAVE')
  it.world.run(500)
  expect(seen(a)).toEqual(stopped('save-failed'))
  it.ask(a, 'CONFIG SET stop-writes-on-bgsave-error no')
  expect(it.ask(a, 'SET k v')).toBe('+OK')
  expect(seen(a)).toEqual({ ...stopped('save-failed'), takesWrites: true, ready: true })
})

test('a full disk', () => {
  const it = new Trio('')
  const [a] = it.servers
  a.disk.room = 0
  it.ask(a, 'SET k v')
  expect(it.ask(a, 'SET k w')).toMatch(/^-MISCONF/)
  expect(seen(a)).toEqual(stopped('aof-failed'))
})

test('replicas that answer, but confirm nothing', () => {
  const it = new Trio('quorum-writes fsync\nquorum-timeout 60000')
  const [a, ...replicas] = it.servers
  expect(it.servers.map(seen)).toEqual([WELL, WELL, WELL])
  for (const { disk } of replicas) disk.slowestMs = 1e9
  it.connect(a).send('SET k v')
  it.world.run(2500)
  expect(seen(a)).toEqual(stopped('writes-stalled'))
})

test('a primary that has lost its sync set gets no clients, and its replicas keep theirs', () => {
  const it = new Trio()
  const [a, b] = it.servers
  it.isolate(a)
  it.world.run(3000)
  expect(seen(a)).toMatchObject({ status: 'critical', ready: false, serving: false })
  expect(seen(b)).toMatchObject({ status: 'critical', ready: false, serving: true })
})

test('members that load are not taken for lost; those that have lost their power are', () => {
  const it = new Trio(WAITING)
  const [a, ...others] = it.servers
  for (const { node } of others) node.server.setLoading(true)
  a.kill()
  a.boot()
  it.world.run(4000)
  expect(it.ask(a, 'SET k v')).toMatch(/^-NOREPLICAS .*that loses nothing/)
  expect(it.world.trace.join()).not.toMatch(/accept-loss/i)
  for (const server of others) server.losePower()
  for (const server of others) server.boot()
  it.world.run(4000)
  expect(it.ask(a, 'SET k v')).toMatch(/^-NOREPLICAS .*quorum accept-loss"/)
})

test('a damaged file is a warning until it is repaired', () => {
  const it = new Trio('shared-config yes\nscrub-interval 1', 1)
  const [a] = it.servers
  a.disk.room = 0
  a.disk.install('/shared-config.state', '{')
  it.world.run(1500)
  expect(seen(a)).toEqual({ ...WELL, status: 'warning', codes: ['file-damaged'] })
  expect(infoAt(a)).toContain('/shared-config.state: it ends at byte 1')
  a.disk.room = Infinity
  it.world.run(1500)
  expect(seen(a)).toEqual(WELL)
})

test('a replica that withholds its data takes no clients, and is not called diverged', () => {
  const [, b] = new Trio('', 2).servers
  b.node.server.divergence.withhold()
  expect(seen(b)).toMatchObject({ status: 'warning', codes: ['data-withheld'], ready: false, serving: false })
})

test('a primary that withholds its data says that it refuses writes', () => {
  const it = new Trio('', 1)
  const [a] = it.servers
  a.node.server.divergence.withhold()
  const { findings } = new Subject(a.node.engine.ctx).checkup
  expect(findings.map(({ code, refusal }) => [code, `-${refusal}`])).toEqual([
    ['data-withheld', it.ask(a, 'SET k v')],
  ])
})

test('early warning: memory near its limit, unless keys can be evicted', () => {
  const it = new Trio('')
  const [a] = it.servers
  const client = it.connect(a)
  client.ask('SETRANGE k 8000000 v')
  const at = (share: number, policy = 'noeviction') => {
    client.ask(
      `CONFIG SET maxmemory-policy ${policy} maxmemory ${Math.round(a.node.server.countedMemory() / share)}`,
    )
    return seen(a)
  }
  const low = { ...WELL, status: 'warning', codes: ['memory-low'] }
  expect([at(0.88), at(0.92), at(0.88), at(0.8)]).toEqual([WELL, low, low, WELL])
  expect([at(0.95, 'volatile-lru'), at(0.95, 'allkeys-lru')]).toEqual([low, WELL])
})

test('early warning: few connections are left', () => {
  const it = new Trio('maxclients 40')
  const [a] = it.servers
  while (a.node.server.clients.byId.size < 36) it.connect(a).ask('PING')
  expect(seen(a)).toEqual({ ...WELL, status: 'warning', codes: ['clients-near-limit'] })
})

test('early warning: slow majorities are a note while they last, and one stall is none', () => {
  const it = new Trio('quorum-writes fsync')
  const [a, ...replicas] = it.servers
  const client = it.connect(a)
  const notesAfter = (seconds: number, syncMs: number) => {
    for (const { disk } of replicas) disk.syncMs = syncMs
    for (let i = 0; i < seconds; i++) {
      client.send('INCR n')
      it.world.run(1100)
    }
    expect(seen(a)).toEqual(WELL)
    return verdictOf(ofProcess({ where: 'a:1', answer: parseInfo(infoAt(a)) }, true)).notes.map(
      ({ code }) => code,
    )
  }
  expect([notesAfter(5, 1), notesAfter(1, 330), notesAfter(4, 330), notesAfter(4, 1)]).toEqual([
    [],
    [],
    ['quorum-slow'],
    [],
  ])
})
