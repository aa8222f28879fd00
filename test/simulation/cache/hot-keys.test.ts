/* Replicas learn which keys are read, and keep those after a failover. */
import { expect, test } from 'vitest'
import { Trio } from '../quorum/trio.ts'

function filled(policy: string) {
  const trio = new Trio(`appendonly no\nmaxmemory 64mb\nmaxmemory-policy ${policy}`, 2)
  const [primary, replica] = trio.servers
  /** Calls a command for the numbers `i` up to `count`, and counts the replies that are 1. */
  const each = (server, count, words) =>
    trio.ask(
      server,
      `EVAL ${`local n=0 for i=1,${count} do if redis.call(${words})==1 then n=n+1 end end return n`.replaceAll(' ', '\t')} 0`,
    )
  each(primary, 4000, "'set','k'..i,string.rep('x',500)")
  trio.world.run(3000)
  return { trio, world: trio.world, primary, replica, each }
}

test.each(['allkeys-lfu', 'allkeys-lru'])('hot keys survive the death of the primary under %s', policy => {
  const { trio, world, primary, replica, each } = filled(policy)
  const { end } = primary.node.server.replicationLog
  each(primary, 400, "'get','k'..i")
  world.run(300)
  expect(primary.node.server.replicationLog.end).toBe(end)
  primary.kill()
  trio.ask(replica, 'REPLICAOF NO ONE')
  trio.ask(replica, `CONFIG SET maxmemory ${replica.node.server.countedMemory() - 1_000_000} force yes`)
  world.run(1000)
  expect(replica.node.server.keyspace.keys()).toBeLessThan(2500)
  expect(each(replica, 400, "'exists','k'..i")).toBe(':400')
})

test('a loop over few keys is sampled whole when other reads have used up the credit', () => {
  const { trio, world, primary, replica, each } = filled('allkeys-lru')
  primary.node.server.keyspace.state.readSample.credit = -1e6
  each(primary, 32 * 300, "'get','k'..(1+i%32)")
  world.run(600)
  const idle = n => Number(trio.ask(replica, `OBJECT IDLETIME k${n}`).slice(1))
  expect(Array.from({ length: 40 }, (_, n) => n + 1).filter(n => idle(n) < 2)).toHaveLength(32)
})

test('a hint waits for the write that it has overtaken, and a malformed one does nothing', () => {
  const { trio, world, primary, replica } = filled('allkeys-lfu')
  const offset = replica.node.server.replicationLog.end + 1
  expect(trio.ask(replica, `REPLCONF READS \0\0\0\0d\0\x03new\0\0\0\0d\0\x09k1 AT ${offset}`)).toBe('+OK')
  expect(trio.ask(replica, 'REPLCONF READS x AT y')).toContain('not a sample')
  trio.ask(primary, 'SET new v')
  world.run(300)
  expect(['new', 'k1'].map(key => trio.ask(replica, `OBJECT FREQ ${key}`))).toEqual([':100', ':5'])
})
