/* CLIENT PAUSE on a replica: its data must not change, so the primary's stream waits too. */
import { expect, test } from 'vitest'
import { Servers, type SimNode } from './servers.ts'

function pausedPair(directives: Record<string, string> = {}) {
  const world = new Servers(1, 2, directives)
  const [primary, replica] = world.nodes as [SimNode, SimNode]
  replica.ask('REPLICAOF node0 6379')
  world.run(300)
  replica.ask('CLIENT PAUSE 3000 WRITE')
  return { world, primary, replica }
}

test.each([
  ['CLIENT UNPAUSE', 200],
  ['PING', 3000],
])('the stream is read but neither applied nor acknowledged until %s and %d ms', (request, ms) => {
  const { world, primary, replica } = pausedPair()
  const before = replica.server.replicationLog.end
  primary.ask(`SET k ${'v'.repeat(5000)}`, 'MULTI', 'INCR a', 'INCR b', 'EXEC', 'WAIT 1 1200')
  world.run(1500)
  expect(primary.heard()).toMatch(/:0\r\n$/)
  expect(replica.dump()).toEqual([])
  expect(replica.ask('INFO replication')).toContain(
    `slave_read_repl_offset:${primary.server.replicationLog.end}\r\nslave_repl_offset:${before}\r\n`,
  )
  replica.ask(request)
  world.run(ms)
  expect(replica.dump()).toEqual(primary.dump())
  expect(replica.server.replicationLog.end).toBe(primary.server.replicationLog.end)
})

test('what waits is limited, and comes again', () => {
  const { world, primary, replica } = pausedPair({
    'client-query-buffer-limit': '1mb',
    'repl-backlog-size': '4mb',
  })
  for (let i = 0; i < 30; i++) primary.ask(`SET k${i} ${'v'.repeat(40_000)}`)
  world.run(6000)
  expect(replica.log.join()).toContain('exceeds client-query-buffer-limit')
  expect(replica.dump()).toEqual(primary.dump())
})
