/* Writes that reach a primary while it hands over because of FAILOVER. */
import { expect, test } from 'vitest'
import { Servers, type SimNode } from './servers.ts'

const REFUSED = "-READONLY You can't write against a read only replica.\r\n"

/** A primary that has handed over to its replica; it received `lines` before. */
function steppedDown(...lines: string[]): SimNode {
  const world = new Servers(1, 2)
  const [primary, replica] = world.nodes as [SimNode, SimNode]
  replica.ask('REPLICAOF node0 6379')
  world.run(1000)
  expect(primary.ask(...lines, 'FAILOVER')).toMatch(/\+OK\r\n$/)
  world.run(1000)
  expect(primary.replication.isReplica()).toBe(true)
  expect(replica.ask('SET k 1')).toBe('+OK\r\n')
  return primary
}

test('are refused once it follows the new one', () => {
  expect(steppedDown().ask('SET k 2')).toBe(REFUSED)
})

test('wait on where CLIENT PAUSE holds them, whose end is not the end of the failover', () => {
  const primary = steppedDown('CLIENT PAUSE 60000 WRITE')
  expect(primary.ask('SET k 2')).toBe('')
  primary.server.host.unpause()
  expect(primary.ask('PING')).toBe(`${REFUSED}+PONG\r\n`)
})

test('the log has the words of Redis for each way that FAILOVER goes', () => {
  const world = new Servers(1, 2)
  const [primary, replica] = world.nodes as [SimNode, SimNode]
  replica.ask('REPLICAOF node0 6379')
  world.run(1000)
  const told = (...lines: string[]): string[] => {
    primary.log.length = 0
    expect(primary.ask(...lines)).toMatch(/^(\+OK\r\n)+$/)
    world.run(1000)
    return primary.log.filter(text => /failover/i.test(text))
  }
  expect(told('FAILOVER', 'FAILOVER ABORT')).toEqual([
    'FAILOVER requested to any replica.',
    'FAILOVER to any replica aborted: Failover manually aborted',
  ])
  world.isolate(1)
  expect(told('SET k 1', 'FAILOVER TO node1 6379 TIMEOUT 1')).toEqual([
    'FAILOVER requested to node1:6379.',
    'FAILOVER to node1:6379 aborted: Replica never caught up before timeout',
  ])
  world.network.heal()
  world.run(1000)
  expect(told('FAILOVER')).toContain('Failover target node1:6379 is synced, failing over.')
})
