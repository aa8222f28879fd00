/* One client's request or reply is larger than the proxy's whole budget. */
import { expect, test } from 'vitest'
import type { VirtualClient } from '../world/client.ts'
import { A, B, C, start, stringsOf } from './start.ts'

const KIB = 1024
const VALUE_KIB = 64
/** Each in a slot of its own, and together 7.5 MiB. */
const NAMES = Array.from({ length: 120 }, (_, i) => `key${i}`)
const MGET = `MGET ${NAMES.join(' ')}`
const PEAK_MAX = 3000 * KIB

/** The ends of the strings in a reply. */
const endsOf = (reply: string): string[] => stringsOf(reply).map(text => text.slice(VALUE_KIB * KIB))

function startFilled(config = '') {
  const it = start(`client-buffer-budget 1mb\n${config}`)
  const { proxy, world } = it
  it.all(it.connect(), ...[...NAMES, A].map(key => `SETRANGE ${key} ${VALUE_KIB * KIB} ${key}`))
  let peak = 0
  /** Also returns the most bytes that the proxy has held. */
  const until = (isDone: () => boolean): number => {
    world.network.splitsPackets = false
    world.runUntil(() => {
      peak = Math.max(peak, proxy.node.budget.bytes)
      return isDone()
    })
    return peak
  }
  /** The replies to a pipeline, which has to stay within the bound. */
  const exchange = (client: VirtualClient, ...lines: string[]): string[] => {
    client.sendAtOnce([...lines, 'ECHO end'])
    expect(until(() => client.isClosed || client.replies.at(-1) === '$3\r\nend')).toBeLessThan(PEAK_MAX)
    return client.replies.splice(0).slice(0, client.isClosed ? undefined : -1)
  }
  return { ...it, exchange, until }
}

test('large replies that span shards are passed on as they arrive', () => {
  const { connect, exchange, proxy, world } = startFilled()
  const client = connect()
  const [values] = exchange(client, `MGET absent ${NAMES.join(' ')} key0`)
  expect([values!.slice(0, 11), endsOf(values!)]).toEqual(['*122\r\n$-1\r\n', [...NAMES, 'key0']])

  const padding = 'k'.repeat(VALUE_KIB * KIB)
  for (const name of NAMES) exchange(client, `SET ${padding}${name} 1`)
  expect(endsOf(exchange(client, 'KEYS kk*')[0]!).sort()).toEqual(NAMES.toSorted())
  world.run(10)
  expect(proxy.node.budget.bytes).toBe(0)
})

test('so are those of one slot, in a transaction, and after CLIENT CACHING', () => {
  const { connect, exchange } = startFilled()
  const client = connect()
  const keys = NAMES.map(() => A)
  expect(endsOf(exchange(client, `MGET ${keys.join(' ')}`)[0]!)).toEqual(keys)

  const replies = exchange(client, 'MULTI', ...keys.map(key => `GET ${key}`), 'EXEC', `STRLEN ${B}`)
  const [absent, values] = [replies.pop(), replies.pop()!]
  expect([replies, endsOf(values), absent]).toEqual([['+OK', ...keys.map(() => '+QUEUED')], keys, ':0'])

  exchange(client, `SETRANGE ${C} ${7000 * KIB} x`, 'CLIENT TRACKING ON OPTIN')
  expect(exchange(client, 'CLIENT CACHING YES', `GET ${C}`)[1]!.length).toBeGreaterThan(7000 * KIB)
})

test('a large reply waits in the servers for a slow client, and for a shard that fails over', () => {
  const { connect, scene, until, world } = startFilled()
  const client = connect()
  client.socket.pause(true)
  scene.owner(NAMES[0]!)!.kill()
  client.send(MGET)
  const from = world.time.now
  until(() => world.time.now > from + 500)
  client.socket.pause(false)
  expect(until(() => client.replies.length > 0)).toBeLessThan(PEAK_MAX)
  expect(endsOf(client.replies[0]!)).toEqual(NAMES)
})

test('a large reply is dropped if replies are off, or if a part has failed before it begins', () => {
  const { connect, exchange } = startFilled()
  expect(exchange(connect(), 'CLIENT REPLY SKIP', MGET, 'PING')).toEqual(['+PONG'])
  const confined = connect('ACL SETUSER u on nopass +@all ~key*', 'AUTH u x')
  expect(exchange(confined, `MGET other ${NAMES.join(' ')}`)).toEqual([expect.stringMatching(/^-NOPERM/)])
})

test('a part that fails after the reply has begun closes the connection', () => {
  const { connect, exchange, reasons } = startFilled()
  const confined = connect('ACL SETUSER u on nopass +@all ~key*', 'AUTH u x')
  expect([exchange(confined, `${MGET} other`), reasons()]).toEqual([[], ['state']])
  expect(confined.received).not.toContain('NOPERM')
})

test.each([
  [
    'an MGET that alternates between the slots of a shard',
    [`MGET${` ${NAMES.slice(0, 4).join(' ')}`.repeat(90)}`],
  ],
  ['a transaction of several slots', ['MULTI', ...NAMES.map(key => `GET ${key}`), 'EXEC']],
])('%s closes its client at the budget', (_, lines) => {
  const { connect, exchange, reasons } = startFilled('cross-shard-writes yes')
  exchange(connect(), ...lines)
  expect(reasons()).toEqual(['slow-client'])
  expect(exchange(connect(), 'PING')).toEqual(['+PONG'])
})

test('requests and transactions that do not fit into the budget are refused', () => {
  const { all, connect } = start('client-buffer-budget 1mb\ncross-shard-writes yes')
  const tooLarge = (what: string): string =>
    `-ERR the ${what} is too large for the proxy's client-buffer-budget`
  const value = 'x'.repeat(4200 * KIB)
  const client = connect()
  expect(all(client, `MSET ${A} ${value} ${B} ${value}`, `EXISTS ${A} ${B}`)).toEqual([
    tooLarge('request'),
    ':0',
  ])
  expect(all(client, 'MULTI', `SET ${A} ${value}`, `SET ${A} ${value}`, 'EXEC', `EXISTS ${A}`)).toEqual([
    '+OK',
    '+QUEUED',
    tooLarge('transaction'),
    expect.stringMatching(/^-EXECABORT/),
    ':0',
  ])
  client.write(`*3\r\n$3\r\nSET\r\n$1\r\n${A}\r\n$${17 << 20}\r\n`)
  expect([all(client, 'PING'), client.ask('PING')]).toEqual([[tooLarge('request')], null])
})
