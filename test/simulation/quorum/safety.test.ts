/* For each rule in test/rules/areas/quorum.ts, the events in which a client would be deceived without it. */
import { expect, test } from 'vitest'
import type { Machine } from '../world/machine.ts'
import { longKey } from '../world/work.ts'
import { changeOf, entryOf } from './record.ts'
import { Trio } from './trio.ts'

const WRITE = 'SET k new'
const NEW = '$3\r\nnew'
const MODE = 'quorum-writes receipt'

function expectKept(it: Trio, reply: string | null | undefined, leader: Machine): void {
  const value = it.ask(leader, 'GET k')
  expect(value).toMatch(/^\$/)
  expect(reply === '+OK' && value !== NEW, 'a confirmed write is lost').toBe(false)
}

/** Promotes the successor of a primary that is cut off, writes there, and reads at the old one. */
function expectNoStaleRead(it: Trio, old: Machine, successor: Machine, reader = it.connect(old)): void {
  it.elect(successor)
  expect(it.ask(successor, WRITE)).toBe('+OK')
  expect(reader.ask('GET k'), 'a read misses a confirmed write').not.toBe('$-1')
}

test.each([
  ['a write is confirmed when a majority has it', 3, 1],
  ['two of five are no majority', 5, 2],
  ['a write that is not confirmed in time gets no reply', 3, 1],
])('%s', (_, count, minority) => {
  const it = new Trio(MODE, count)
  const [a, last] = [it.servers[0], it.servers[count - 1]]
  it.isolate(...it.servers.slice(0, minority))
  const reply = it.ask(a, WRITE)
  it.elect(last)
  expectKept(it, reply, last)
})

test.each([
  ['a read waits for what it shows', 0, 'PING', 'GET k'],
  ['a replica holds its replies too', 1, 'PING', 'GET k'],
  ['a message waits for the end of the log', 0, 'SUBSCRIBE __keyspace@0__:k', null],
])('%s', (_, index, before, after) => {
  const it = new Trio(`${MODE}\nnotify-keyspace-events KA`, 5)
  const [a, b, c] = it.servers
  const witness = it.connect(it.servers[index])
  witness.ask(before)
  it.isolate(a, b)
  it.connect(a).send(WRITE)
  it.world.run(20)
  if (after !== null) witness.send(after)
  it.elect(c)
  expect(it.ask(c, 'GET k')).toBe('$-1')
  expect(witness.replies, 'a client has seen a write that is undone').toEqual([])
})

test.each<[string, (it: Trio, voter: Machine) => void]>([
  ['a vote ends the old epoch', () => {}],
  ['a vote outlasts a restart', (it, voter) => it.restart(voter)],
  ['a voter follows no earlier leader', it => it.world.run(200)],
])('%s', (_, meanwhile) => {
  const it = new Trio()
  const [a, b, c] = it.servers
  it.part(a, c)
  it.ask(c, 'REPLICAOF NO ONE')
  it.until(c, 'trouble', 'waiting for the end of the old lease')
  // The candidate goes by the offset in the vote that it has.
  it.part(b, c)
  meanwhile(it, b)
  const writer = it.connect(a)
  writer.send(WRITE)
  it.untilLogged(c, 'elected as the leader')
  a.losePower()
  it.reset(c)
  it.reset(b)
  it.world.network.heal()
  it.until(c, 'state', 'leader')
  expectKept(it, writer.replies[0], c)
})

test('an epoch is promised to one candidate', () => {
  const it = new Trio()
  const [a, b, c] = it.servers
  it.part(b, c)
  // Both PreVotes are answered before either candidate asks for a vote.
  a.pause(50)
  for (const candidate of [b, c]) it.ask(candidate, 'REPLICAOF NO ONE')
  it.world.run(2000)
  const count = (text: string) => it.world.trace.filter(line => line.includes(text)).length
  expect(count('standing for election in epoch 2.')).toBe(2)
  expect(count('elected as the leader of epoch 2.'), 'the leaders of epoch 2').toBeLessThan(2)
})

/** Only the first two servers have the write, and the first is dead. */
function withLaggard(it = new Trio()): Trio {
  const [a, , c] = it.servers
  it.part(a, c)
  expect(it.ask(a, WRITE)).toBe('+OK')
  a.kill()
  it.reset(c)
  it.world.network.heal()
  return it
}

test('the candidate gets the most advanced data', () => {
  const it = withLaggard()
  const [, , c] = it.servers
  it.elect(c)
  expectKept(it, '+OK', c)
})

test('a later epoch counts for more than a longer log', () => {
  const it = new Trio()
  const [a, b, c] = it.servers
  it.isolate(a)
  expect(it.ask(a, `SET unconfirmed ${'x'.repeat(5000)}`)).toBe(null)
  it.elect(b)
  expect(it.ask(b, WRITE)).toBe('+OK')
  b.losePower()
  it.world.network.heal()
  it.elect(c)
  expectKept(it, '+OK', c)
})

test("data has an epoch only with that epoch's first entry", () => {
  const it = withLaggard()
  const [a, b, c] = it.servers
  it.when(c, 'the leader of epoch 2', () => b.kill())
  it.ask(b, 'REPLICAOF NO ONE')
  it.world.runUntil(() => !b.isRunning)
  a.boot()
  expectKept(it, '+OK', it.leader())
})

test('a member that may have lost writes does not vote', () => {
  const it = new Trio()
  const [a, b, c] = it.servers
  for (const line of ['CONFIG SET appendonly no force yes', 'CONFIG REWRITE', 'SAVE'])
    expect(it.ask(b, line)).toBe('+OK')
  withLaggard(it)
  it.restart(b)
  it.ask(c, 'REPLICAOF NO ONE')
  it.world.run(3000)
  a.boot()
  expectKept(it, '+OK', it.leader())
})

test('a majority agrees to each change of the set', () => {
  const it = new Trio(MODE, 5)
  const [a, b, c] = it.servers
  it.isolate(a, b)
  // The old leader still has its lease, and takes a record without the other side.
  it.connect(a).send(changeOf(a, [entryOf(a), entryOf(b)]))
  it.elect(c)
  it.world.run(3000)
  expectKept(it, it.ask(a, WRITE), c)
})

test.each(['a new leader waits for the end of the old lease', 'a primary without a lease does not reply'])(
  '%s',
  () => {
    const it = new Trio()
    const [a, b] = it.servers
    it.isolate(a)
    expectNoStaleRead(it, a, b)
  },
)

test('a member that has restarted assumes a whole lease', () => {
  const it = new Trio()
  const [a, b, c] = it.servers
  it.isolate(a)
  for (const server of [b, c]) it.restart(server)
  expectNoStaleRead(it, a, b)
})

test.each([
  ['a refused connection alone ends no lease', false],
  ['a grant ends with its connection', true],
])('%s', (_, resets) => {
  const it = new Trio()
  const [a, b] = it.servers
  const reader = it.connect(a)
  // A firewall refuses new connections to the primary.
  it.world.network.names.set(a.host, '10.0.9.9')
  it.isolate(a)
  for (const socket of [...it.world.network.sockets])
    if (
      socket.life.host !== 'client' &&
      socket.remoteHost === a.host &&
      (resets || socket.addr.endsWith(':6379'))
    )
      socket.reset()
  expectNoStaleRead(it, a, b, reader)
})

test('the lease is checked again when a reply leaves', () => {
  const it = new Trio()
  const [a, b] = it.servers
  const key = longKey('a', 3000)
  const reader = it.connect(a)
  it.isolate(a)
  reader.sendAtOnce([`LLEN ${key}`, 'GET k'])
  it.elect(b)
  expect([it.ask(b, WRITE), reader.replies]).toEqual(['+OK', []])
  it.world.run(5000)
  expect(reader.replies, 'a read misses a confirmed write').not.toContain('$-1')
})
