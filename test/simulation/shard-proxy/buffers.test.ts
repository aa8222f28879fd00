/* Large requests and replies before shards, and clients that read slowly or never. */
import { expect, test } from 'vitest'
import { A, B, C, start } from './start.ts'

const KIB = 1024
const KEYS = [A, B, C]

function startWith(bytes: number, config = '') {
  const it = start(config)
  it.world.network.splitsPackets = false
  it.connect(...KEYS.map(key => `SETRANGE ${key} ${bytes - 1} ${key}`))
  let peak = 0
  return {
    ...it,
    /** Returns the most bytes that the proxy has held so far. */
    until(isDone: () => boolean): number {
      it.world.runUntil(() => {
        peak = Math.max(peak, it.proxy.node.budget.bytes)
        return isDone()
      })
      return peak
    },
  }
}

const reads = (n: number): string[] => Array.from({ length: n }, (_, i) => `GET ${KEYS[i % 3]}`)
const lastBytes = (replies: string[]): string => replies.map(reply => reply.at(-1)).join('')

test('replies that wait for a slow shard or a slow client stay in their servers', () => {
  const { connect, proxy, scene, until, world } = startWith(100 * KIB)
  const client = connect(...reads(3))
  const passes = (ms: number, from = world.time.now) => until(() => world.time.now > from + ms)
  world.network.cut(scene.owner(A)!.host, proxy.host)
  client.sendAtOnce(reads(120))
  passes(300)
  client.socket.pause(true)
  world.network.heal()
  passes(500)
  client.socket.pause(false)
  expect(until(() => client.replies.length === 120)).toBeLessThan(3000 * KIB)
  expect([lastBytes(client.replies), proxy.node.budget.bytes]).toEqual([KEYS.join('').repeat(40), 0])
})

test('a client may write its whole pipeline before it reads', () => {
  const { connect, scene, until } = startWith(20 * KIB)
  const client = connect()
  client.socket.pause(true)
  for (const read of reads(60)) client.sendAtOnce([read, `SET {${A}}x ${'x'.repeat(10 * KIB)}`])
  client.send(`SET {${C}}done 1`)
  until(() => client.socket.pending() === 0)
  scene.until(() => scene.ask(scene.owner(C)!, `EXISTS {${C}}done`) === ':1')
  client.socket.pause(false)
  until(() => client.replies.length === 121)
})

test('clients that never read are closed at the budget, and another is served', () => {
  const { connect, proxy, reasons, until } = startWith(100 * KIB, 'client-buffer-budget 1mb')
  const deaf = Array.from({ length: 4 }, () => connect())
  for (const client of deaf) {
    client.socket.pause(true)
    client.sendAtOnce(reads(300))
  }
  const other = connect()
  other.sendAtOnce(reads(9))
  until(() => other.replies.length === 9 && reasons().length > 0)
  expect([new Set(reasons()), proxy.node.budget.bytes <= 1024 * KIB]).toEqual([
    new Set(['slow-client']),
    true,
  ])
})

test('replies behind a redirected request do not grow beyond the budget', () => {
  const { connect, freezeMap, move, reasons, scene, until } = startWith(100 * KIB, 'client-buffer-budget 2mb')
  const client = connect(...reads(3))
  const thaw = freezeMap()
  move(A, scene.owner(B)!)
  client.sendAtOnce(reads(90))
  scene.world.time.after(500, thaw)
  expect(until(() => client.isClosed || client.replies.length === 90)).toBeLessThan(2500 * KIB)
  expect(reasons()).toEqual(['slow-client'])
})

test('a reply that is passed on in pieces is not mixed with others', () => {
  const { all, connect } = startWith(700 * KIB, 'client-buffer-budget 1mb')
  const replies = all(connect(), ...reads(4), `MGET ${KEYS.join(' ')}`, 'PING')
  expect([lastBytes(replies), replies.map(({ length }) => Math.floor(length / KIB))]).toEqual([
    `${A}${B}${C}${A}${C}G`,
    [700, 700, 700, 700, 2100, 0],
  ])
})

test('large requests take turns, and follow a slot that has moved', () => {
  const { connect, freezeMap, move, scene, until, world } = startWith(1, 'client-buffer-budget 1mb')
  const crowd = Array.from({ length: 6 }, () => connect())
  const thaw = freezeMap()
  move(A, scene.owner(B)!)
  for (const client of crowd) for (const key of KEYS) client.send(`APPEND ${key} ${'x'.repeat(300 * KIB)}`)
  world.run(100)
  thaw()
  until(() => crowd.every(({ replies }) => replies.length === 3))
  expect(KEYS.map(key => connect().ask(`STRLEN ${key}`))).toEqual(Array(3).fill(`:${1 + 1800 * KIB}`))
})
