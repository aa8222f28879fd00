/* Requests that the proxy once took otherwise than one server does, and its own requests beside them. */
import { expect, test } from 'vitest'
import { idOf, slotOf } from '../cluster/shards.ts'
import { A, B, C, start, stringsOf } from './start.ts'

const { all, connect, proxy, scene, world } = start('cross-shard-writes yes')

test('notifications about fields come from every shard', () => {
  const writer = connect('CONFIG SET notify-keyspace-events hT')
  const subscribers = [connect('SUBSCRIBE __subkeyevent@0__:hset'), connect('PSUBSCRIBE *')]
  for (const key of [A, B, C]) writer.ask(`HSET {${key}}h f v`)
  writer.ask('CONFIG SET notify-keyspace-events ')
  world.run(20)
  expect(subscribers.map(({ replies }) => replies.length)).toEqual([3, 3])
})

test('a published message comes once, also on the channel of a notification', () => {
  const channels = ['__keys', '__keyevent@0__:expired']
  const subscribers = [...channels.map(each => connect(`SUBSCRIBE ${each}`)), connect('PSUBSCRIBE *')]
  connect(...channels.map(each => `PUBLISH ${each} once`))
  world.run(50)
  connect(`EVAL redis.call('PUBLISH','${channels[1]}','script') 1 ${B}`)
  world.run(50)
  expect(subscribers.map(({ replies }) => replies.map(each => stringsOf(each).at(-1)))).toEqual([
    ['once'],
    ['once', 'script'],
    ['once', 'once', 'script'],
  ])
  for (const each of subscribers) each.close()
})

test('a user of transactions needs no right to what only the proxy sends', () => {
  connect('ACL SETUSER least on nopass ~* +multi +exec +watch +incr')
  const client = connect('AUTH least x')
  for (const key of [A, B, C]) {
    const replies = ['MULTI', `INCR {${key}}least`, 'EXEC'].map(line => client.ask(line))
    expect(replies).toEqual(['+OK', '+QUEUED', '*1\r\n:1'])
  }
})

test('CLIENT CACHING holds for a transaction that spans the shards', () => {
  const client = connect()
  client.keepsBytes = true
  client.sendAtOnce(['HELLO 3', 'CLIENT TRACKING ON OPTIN', 'CLIENT CACHING YES'])
  client.sendAtOnce(['MULTI', `GET ${A}`, `GET ${B}`, 'EXEC', 'PING'])
  world.runUntil(() => client.received.endsWith('+PONG\r\n'))
  client.received = ''
  connect(`SET ${A} 1`, `SET ${B} 1`)
  world.run(20)
  expect(stringsOf(client.received)).toEqual(['invalidate', A, 'invalidate', B])
  client.close()
})

test('a transaction is over when the server has refused its EXEC with CROSSSLOT', () => {
  const client = connect()
  // The key specs take `c` for the key of both. The slot of `f` is at the same shard as that of A.
  const reads = [A, 'f'].map(key => `XREADGROUP COUNT 1 GROUP streams c STREAMS ${key} >`)
  expect(all(client, 'MULTI', ...reads, 'EXEC').at(-1)).toMatch(/^-CROSSSLOT/)
  expect(all(client, `INCR {${A}}n`, `INCR {${B}}n`)).toEqual([':1', ':1'])
})

test('a watch that the proxy cannot end does not stop a transaction that spans the shards', () => {
  const { all, connect, move, scene } = start('cross-shard-writes yes', ['rename-command UNWATCH ""'])
  const client = connect('SET f 1', 'WATCH f', 'SET f 2')
  move('f', scene.owner(B)!)
  expect(all(client, 'MULTI', 'INCR f', 'EXEC').at(-1)).toBe('*-1')
  expect(all(client, 'MULTI', `INCR {${B}}w`, `INCR {${A}}w`, 'EXEC').at(-1)).toBe('*2\r\n:1\r\n:1')
})

test('no client waits for a silent shard only to change a login, a watch or a transaction there', () => {
  connect('ACL SETUSER reader on nopass ~* +get')
  const trio = () =>
    [
      connect(`GET ${A}`, `GET ${B}`),
      connect(`WATCH ${A}`, `GET ${B}`),
      connect(`GET ${A}`, 'MULTI'),
    ] as const
  const goOn = ([user, watcher, writer]: ReturnType<typeof trio>): void => {
    user.sendAtOnce(['AUTH reader x', `GET {${B}}none`])
    watcher.sendAtOnce(['UNWATCH', `GET {${B}}none`])
    writer.sendAtOnce([`GET {${B}}none`, 'EXEC'])
  }
  const repliesOf = (clients: ReturnType<typeof trio>) => clients.map(({ replies }) => replies.splice(0))
  const expected = [
    ['+OK', '$-1'],
    ['+OK', '$-1'],
    ['+QUEUED', '*1\r\n$-1'],
  ]
  const [early, late] = [trio(), trio()]
  for (const { host } of scene.a) world.network.cut(host, proxy.host)
  goOn(early)
  world.runUntil(() => early.every(({ replies }) => replies.length === 2), 5000)
  expect(repliesOf(early)).toEqual(expected)
  goOn(late)
  world.run(50)
  expect(repliesOf(late)).toEqual(expected)

  world.network.heal()
  for (const [user, watcher, writer] of [early, late]) {
    expect(user.ask(`DEL ${A}`)).toMatch(/^-NOPERM User reader/)
    expect(writer.ask(`SET ${A} 1`)).toBe('+OK')
    expect(all(watcher, 'MULTI', `INCR ${A}`, 'EXEC').at(-1)).toBe('*1\r\n:2')
  }
})

test('a transaction with a query of all shards is refused before any of it has run', () => {
  const replies = all(connect(), 'MULTI', `INCR {${A}}q`, 'TS.QUERYINDEX a=b', 'EXEC', `GET {${A}}q`)
  expect(replies.slice(2).map(reply => reply.split(' ')[0])).toEqual(['-ERR', '-EXECABORT', '$-1'])
})

test('a user who may not run ASKING reads a key that has left an open slot', () => {
  const [source, target, slot] = [scene.owner(C)!, scene.owner(A)!, slotOf(C)]
  connect('ACL SETUSER plain on nopass ~* +@read', `SET {${C}}left 1`)
  scene.demand(target, `CLUSTER SETSLOT ${slot} IMPORTING ${idOf(source)}`)
  scene.demand(source, `CLUSTER SETSLOT ${slot} MIGRATING ${idOf(target)}`)
  scene.demand(source, `MIGRATE ${target.host} 6379 {${C}}left 0 1000`)
  expect(connect('AUTH plain x').ask(`GET {${C}}left`)).toBe('$1\r\n1')
})
