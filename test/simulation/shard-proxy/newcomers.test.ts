/* A shard is down, and a new client sends what libraries send before they serve their application. */
import { expect, test } from 'vitest'
import { A, B, C, start } from './start.ts'

type Started = ReturnType<typeof start>

const GREETINGS = [
  'HELLO 2',
  'CLIENT SETINFO LIB-NAME some',
  'CLIENT SETNAME worker',
  'CLIENT ID',
  'SELECT 0',
  'PING',
  'ECHO hello',
  'INFO server',
  'INFO replication',
  'CONFIG GET maxmemory-policy',
  'COMMAND INFO get',
  'ROLE',
  'TIME',
  'MODULE LIST',
]

test.each<[string, (it: Started) => unknown]>([
  ['is dead', ({ scene }) => scene.a.map(node => node.kill())],
  ['has lost its quorum', ({ scene }) => scene.a.slice(1).map(node => node.kill())],
  ['is silent', ({ proxy, scene, world }) => scene.a.map(node => world.network.cut(node.host, proxy.host))],
])('a new client is served by the other shards while the first %s', (_, fail) => {
  const it = start()
  const old = it.connect(`MGET ${A} ${B} ${C}`, `SET ${B} 1`)
  fail(it)
  it.world.run(1500)
  for (const client of [it.connect(), old]) {
    expect(client.ask('INFO')).toMatch(/\nloading:0\r.*holdfast_shards:3\r.*holdfast_missing_shards:1\r/s)
    expect(GREETINGS.filter(line => !/^[^-]/.test(client.ask(line) ?? ''))).toEqual([])
    const sha = client.ask('SCRIPT LOAD return(7)')!.slice(-40)
    expect(it.all(client, `SCRIPT EXISTS ${sha}`, `EVALSHA ${sha} 1 ${B}`)).toEqual(['*1\r\n:1', ':7'])
  }
})

test('a shard that was left out gets the script when it is back, and counts again', () => {
  const { connect, proxy, scene, world } = start()
  for (const node of scene.a) world.network.cut(node.host, proxy.host)
  const [client, counter] = [connect(), connect()]
  const sha = client.ask('SCRIPT LOAD return(7)')!.slice(-40)
  expect(client.ask('INFO memory')).toMatch(/# Cluster\r\nholdfast_missing_shards:1\r/)
  counter.send('INFO keyspace')
  world.run(2000)
  expect(counter.replies).toEqual([])
  world.network.heal()
  expect(client.ask(`EVALSHA ${sha} 1 ${A}`)).toBe(':7')
  world.run(2000)
  expect([client.ask('INFO'), counter.replies[0]!].join()).not.toContain('missing_shards')
})
