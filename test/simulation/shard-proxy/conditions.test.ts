/* EXEC with conditions at a cluster's URL. */
import { expect, test } from 'vitest'
import { VirtualClient } from '../world/client.ts'
import { A, B, C, start } from './start.ts'

test('conditions choose the shard, and must be in the slot of the transaction', () => {
  const { all, connect, scene } = start('cross-shard-writes yes')
  const client = connect(`SET ${A} 1`, `SET ${C} 1`)
  const exec = (...lines: string[]) => all(client, 'MULTI', ...lines).at(-1)
  expect(exec(`INCR ${C}`, `EXEC IFEQ ${C} 1`)).toBe('*1\r\n:2')
  expect(exec(`INCR ${C}`, `EXEC IFEQ ${C} 1`)).toBe('*-1')
  for (const key of [A, C]) expect(exec('PING', `EXEC XX ${key}`)).toBe('*1\r\n+PONG')
  expect(exec(`INCR ${C}`, `EXEC NX ${B}`)).toMatch(/^-CROSSSLOT/)
  expect(exec(`INCR ${C}`, `INCR ${A}`, `EXEC XX ${C}`)).toMatch(/^-CROSSSLOT/)
  expect(all(client, `GET ${A}`, `GET ${C}`, 'SELECT 1', `SET ${B} 1`)).toEqual([
    '$1\r\n1',
    '$1\r\n2',
    '+OK',
    '+OK',
  ])
  expect([exec(`INCR ${C}`, `EXEC XX ${B}`), exec('PING', `EXEC XX ${B}`)]).toEqual([
    '*1\r\n:1',
    '*1\r\n+PONG',
  ])

  const direct = new VirtualClient(scene.world, scene.owner(A)!.host)
  direct.ask('MULTI')
  expect(direct.ask(`EXEC NX ${C}`)).toMatch(/^-MOVED/)
})

test.each([
  ['before it has run', (proxy: string, server: string) => [proxy, server]],
  ['after it has run', (proxy: string, server: string) => [server, proxy]],
])('unlike WATCH, a condition goes through a failover %s', (_, way) => {
  const { connect, proxy, scene, world } = start()
  const client = connect(`SET ${B} 1`, 'MULTI', `INCR ${B}`)
  const primary = scene.owner(B)!
  const [from, to] = way(proxy.host, primary.host)
  world.network.cut(from, to)
  client.send(`EXEC IFEQ ${B} 1`)
  world.run(30)
  primary.losePower()
  world.runUntil(() => client.replies.length > 0)
  expect([client.replies.pop(), client.ask(`GET ${B}`)]).toEqual(['*1\r\n:2', '$1\r\n2'])
})

test('a condition follows its slot to another shard', () => {
  const { connect, move, scene } = start()
  const client = connect(`SET ${A} 1`, 'MULTI', 'PING')
  move(A, scene.owner(B)!)
  expect(client.ask(`EXEC IFEQ ${A} 1`)).toBe('*1\r\n+PONG')
})
