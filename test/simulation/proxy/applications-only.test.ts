/* At the URL, an application does not see the deployment's own traffic. */
import { expect, test } from 'vitest'
import { VirtualClient } from '../world/client.ts'
import { start } from './start.ts'

test('MONITOR shows what comes through a proxy, and what direct clients do with data', () => {
  const { ask, connect, world } = start()
  const monitor = connect('MONITOR')
  connect('SET a 1')
  for (const line of ['INFO', 'PING', 'GET a']) ask(line)
  world.run(3000)
  expect(monitor.replies.map(line => line.split('] ')[1])).toEqual(['"PING"', '"SET" "a" "1"', '"GET" "a"'])
})

test("only a subscription by its name gets the sentinels' channel", () => {
  const { ask, connect, world } = start()
  const [all, named] = [connect('PSUBSCRIBE *'), connect('SUBSCRIBE __sentinel__:hello')]
  world.run(3000)
  expect([all.replies.length, named.replies.length > 0]).toEqual([0, true])
  expect(connect().ask('PUBSUB CHANNELS')).toBe('*0')
  expect(ask('PUBSUB CHANNELS')).toContain('__sentinel__:hello')
})

test.each(['receipt', 'no'] as const)("a connection's totals are its own, with quorum-writes %s", mode => {
  const { connect, world, servers } = start(mode)
  const requests = ['SET a 1', `SET b ${'x'.repeat(100)}`, 'GET b', 'GET a']
  const direct = new VirtualClient(world, servers[0].host)
  for (const line of ['PING', ...requests]) direct.ask(line)
  const totals = (client: VirtualClient) => /tot-net-in.*/.exec(client.ask('CLIENT INFO')!)![0]
  expect(totals(connect(...requests))).toBe(totals(direct))
})
