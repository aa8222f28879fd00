/* Rare orders of events before shards. Each has a switch in test/rules/areas/shards.ts. */
import { createHash } from 'node:crypto'
import { expect, test } from 'vitest'
import type { VirtualClient } from '../world/client.ts'
import { A, B, C, start } from './start.ts'

type It = ReturnType<typeof start>

const SCRIPT = "return(redis.call('INCR',KEYS[1]))"
const SHA = createHash('sha1').update(SCRIPT).digest('hex')

function track({ connect, world }: It, mode = ''): VirtualClient {
  const client = connect()
  client.keepsBytes = true
  client.sendAtOnce(['HELLO 3', `CLIENT TRACKING ON${mode}`, 'PING'])
  world.runUntil(() => client.received.endsWith('+PONG\r\n'))
  client.received = ''
  return client
}

/** What a tracking client has got: its values, and a `!` for each invalidation. */
function heardBy({ received }: VirtualClient): string {
  return (received.match(/invalidate|^_\r\n(?<!invalidate\r\n_\r\n)|old|new/gm) ?? [])
    .map(each => (each === 'invalidate' ? '!' : each.trim()))
    .join(' ')
}

test('a value that was read before its slot moved does not stay in a cache', () => {
  const it = start()
  const { connect, move, proxy, scene, world } = it
  const client = track(it)
  world.network.cut(scene.owner(A)!.host, proxy.host)
  client.send(`GET ${A}`)
  world.run(10)
  move(A, scene.owner(C)!)
  connect(`GET ${C}`, `SET ${A} new`)
  expect(heardBy(client)).toBe('!')
  world.network.heal()
  world.run(500)
  expect(heardBy(client)).toBe('! _ !')
})

test('an invalidation waits for the replies that arrived before it, and for no others', () => {
  const it = start()
  const { connect, proxy, scene, world } = it
  const [client, writer] = [track(it), connect(`SET ${B} old`)]
  world.network.cut(scene.owner(A)!.host, proxy.host)
  client.sendAtOnce([`GET ${A}`, `GET ${B}`, `BLPOP {${A}}list 0`])
  world.run(10)
  writer.ask(`SET ${B} new`)
  world.network.heal()
  world.run(500)
  expect(heardBy(client)).toBe('_ old !')
})

test('CLIENT CACHING holds for a key that has moved ahead of its slot', () => {
  const it = start()
  const client = track(it, ' OPTIN')
  it.scene.openSlot()
  const writer = it.connect(`SET ${A} old`)
  client.sendAtOnce(['CLIENT CACHING YES', `GET ${A}`])
  it.world.run(200)
  client.received = ''
  writer.ask(`SET ${A} new`)
  it.world.run(20)
  expect(heardBy(client)).toBe('!')
})

test('EXEC aborts if the watched slot has been elsewhere', () => {
  const { all, connect, move, scene } = start()
  const [client, home] = [connect(`WATCH ${A}`), scene.owner(A)!]
  move(A, scene.owner(B)!)
  connect(`SET ${A} 1`, `DEL ${A}`)
  move(A, home)
  expect(all(client, 'MULTI', `SET ${A} 2`, 'EXEC').at(-1)).toBe('*-1')
})

test('a connection goes on if a shard loses its slots before it has answered UNWATCH', () => {
  const { connect, proxy, scene, world } = start('', ['cluster-allow-replica-migration no'])
  const client = connect(`WATCH ${A}`, `GET ${B}`)
  const source = scene.owner(A)!
  world.network.cut(proxy.host, source.host)
  client.ask('UNWATCH')
  scene.migrate(source, scene.owner(B)!, `0 ${scene.firstSlot(1) - 1}`)
  scene.until(() => scene.job(source)?.state === 'success')
  world.network.heal()
  client.send(`INCR ${A}`)
  world.run(500)
  expect(client.replies).toEqual([':1'])
})

test('a refused SCRIPT FLUSH takes no script from others', () => {
  const { connect } = start()
  const client = connect('ACL SETUSER reader on nopass +get', `EVAL ${SCRIPT} 1 ${A}`)
  expect(connect('AUTH reader x').ask('SCRIPT FLUSH')).toMatch(/^-NOPERM/)
  expect(client.ask(`EVALSHA ${SHA} 1 ${B}`)).toBe(':1')
})

test('a script from another shard is known at the next primary', () => {
  const { connect, scene, world } = start()
  const client = connect(`GET ${B}`, `EVAL ${SCRIPT} 1 ${A}`)
  const [primary, ...replicas] = scene.b
  scene.cut([primary], replicas)
  client.send(`EVALSHA ${SHA} 1 ${B}`)
  world.run(20)
  primary.kill()
  world.runUntil(() => client.replies.length > 0)
  expect(client.replies[0]).toBe(':1')
})

test('a transaction that the proxy keeps alone counts against client-query-buffer-limit', () => {
  const { connect } = start('cross-shard-writes yes', ['client-query-buffer-limit 1mb'])
  const client = connect('MULTI', `SET ${A} 1`, `SET ${B} 1`)
  client.keepsBytes = true
  for (let i = 0; i < 300; i++) client.sendAtOnce([`SET ${B} ${'x'.repeat(4000)}`])
  expect(client.isClosed).toBe(true)
})

test('a blocked pop waits on when its primary hands over', () => {
  const { connect, scene, world } = start()
  const popper = connect(`GET ${A}`)
  popper.send(`BLPOP ${A} 0`)
  scene.elect(scene.a[1]!, '')
  connect(`RPUSH ${A} x`)
  world.run(50)
  expect(popper.replies).toEqual([`*2\r\n$1\r\n${A}\r\n$1\r\nx`])
})

test('a loopback address in the view of a node on another host stands for that host', () => {
  const { connect, scene, world } = start()
  // Its neighbour has found it by the host's name, and was the first to greet it after its start.
  scene.owner(B)!.node.cluster!.state.myself.ip = '127.0.1.1'
  world.run(1500)
  const client = connect()
  client.send(`SET ${B} 1`)
  world.run(1000)
  expect(client.replies).toEqual(['+OK'])
})
