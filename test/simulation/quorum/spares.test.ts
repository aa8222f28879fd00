/* Under a steady load, the replicas that the majority does not need get the log in batches. */
import { expect, test } from 'vitest'
import type { Machine } from '../world/machine.ts'
import { Trio } from './trio.ts'

const endOf = ({ node }: Machine) => node.server.replicationLog.end

function busy(count = 3) {
  const it = new Trio('quorum-writes receipt', count)
  const [primary, ...replicas] = it.servers
  const { network, time } = it.world
  network.slowestMs = 0.1
  const writer = it.connect(primary)
  /** Returns for how long each reply has waited, in simulated ms. */
  const write = (times: number, line = 'INCR n') =>
    Array.from({ length: times }, () => {
      const before = time.now
      expect(writer.ask(line)).toMatch(/^:/)
      return time.now - before
    })
  const acks = () => [...primary.node.replication.primary.peers].map(({ client }) => client.commandsRun)
  const acksPerWrite = (pauseMs = 0) => {
    const before = acks()
    for (let i = 0; i < 100; i++) {
      write(1)
      it.world.run(pauseMs)
    }
    return acks().reduce((sum, each, at) => sum + each - before[at], 0) / 100
  }
  /** Writes until a batch has just begun, and returns the replica that is ahead and then the spare. */
  const beginBatch = () => {
    const gap = () => Math.abs(endOf(replicas[0]) - endOf(replicas[1]))
    for (let i = 0; i < 200 && gap() > 30; i++) write(1)
    for (let i = 0; i < 200 && gap() < 60; i++) write(1)
    expect(gap()).toBeGreaterThanOrEqual(60)
    return replicas.toSorted((a, b) => endOf(b) - endOf(a))
  }
  write(50)
  return { it, primary, replicas, write, writer, acksPerWrite, beginBatch }
}

test.each([
  [3, 1],
  [5, 2],
])('of %i servers, %i acknowledge each write, and all have the last one soon', (count, needed) => {
  const { it, primary, replicas, acksPerWrite } = busy(count)
  expect(acksPerWrite()).toBeLessThan(1.3 * needed)
  it.world.run(11)
  expect(replicas.map(endOf)).toEqual(replicas.map(() => endOf(primary)))
})

test('occasional writes go to all at once', () => {
  const { it, primary, replicas, write } = busy()
  it.world.run(20)
  write(10)
  it.world.run(1)
  expect(replicas.map(endOf)).toEqual([endOf(primary), endOf(primary)])
})

test.each([
  ['GET n'],
  ['CLIENT QUORUM OFF', 'GET n'],
  ['SUBSCRIBE news'],
  ['CLIENT QUORUM OFF', 'SUBSCRIBE news'],
])('a replica is kept current after %s', (...lines) => {
  const { it, replicas, write, acksPerWrite } = busy()
  for (const reader of replicas.map(each => it.connect(each))) for (const line of lines) reader.ask(line)
  write(50, 'PUBLISH news 1')
  expect(acksPerWrite(1)).toBeGreaterThan(1.9)
})

test('the spare takes over when the other replica falls silent', () => {
  const { it, primary, write, beginBatch } = busy()
  it.part(primary, beginBatch()[0])
  const [first, ...later] = write(50)
  expect(first).toBeLessThan(5)
  expect(later.toSorted((a, b) => a - b)[40]).toBeLessThanOrEqual(1)
})

test('a write that does not wait has gone to all replicas when it is answered', () => {
  const { it, primary, writer, beginBatch } = busy()
  const [, spare] = beginBatch()
  writer.ask('CLIENT QUORUM OFF')
  writer.ask('INCR n')
  const end = endOf(primary)
  primary.kill()
  it.world.run(20)
  expect(endOf(spare)).toBe(end)
})

test('WAIT does not wait for a batch', () => {
  const { write, beginBatch } = busy()
  beginBatch()
  expect(write(1, 'WAIT 2 0')[0]).toBeLessThanOrEqual(1)
})

test('a spare that is elected gets the writes of its unsent batch', () => {
  const { it, primary, writer, beginBatch } = busy()
  const [, spare] = beginBatch()
  const last = Number(writer.ask('INCR n').slice(1))
  primary.kill()
  it.elect(spare)
  expect(it.ask(spare, 'INCR n')).toBe(`:${last + 1}`)
})

test('an idle primary logs only the hellos that keep its links alive', () => {
  const it = new Trio('quorum-writes receipt\nrepl-ping-replica-period 50')
  const [primary] = it.servers
  const loggedOf = (hellos: number) =>
    Array.from({ length: hellos }).filter(() => {
      const before = endOf(primary)
      it.demand(primary, 'PUBLISH __sentinel__:hello x')
      it.world.run(500)
      return endOf(primary) > before
    }).length
  it.demand(primary, 'SET k 1')
  expect([loggedOf(5), loggedOf(20)]).toEqual([5, 4])
  it.demand(primary, 'CONFIG SET repl-timeout 3')
  expect(loggedOf(5)).toBe(5)
})
