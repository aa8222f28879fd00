/* Clients that follow a replica's redirection (CLIENT CAPA); the replies are those of Valkey 9.1. */
import { expect, test } from 'vitest'
import { Servers, type SimNode } from './servers.ts'

const ELSEWHERE = '-REDIRECT node0:6379\r\n'

function pair(): [primary: SimNode, replica: SimNode, world: Servers] {
  const world = new Servers(1, 2)
  const [primary, replica] = world.nodes as [SimNode, SimNode]
  primary.ask('SET x 1')
  replica.ask('REPLICAOF node0 6379')
  world.run(1000)
  return [primary, replica, world]
}

test('a replica sends requests for keys to its primary, and answers the others', () => {
  const [primary, replica] = pair()
  expect(replica.ask('GET x')).toBe('$1\r\n1\r\n')
  expect(replica.ask('READONLY')).toBe('-ERR This instance has cluster support disabled\r\n')
  expect(replica.ask('CLIENT CAPA nosuch Redirect')).toBe('+OK\r\n')
  for (const request of ['SET x 2', 'GET x', 'DBSIZE', 'SCAN 0', 'OBJECT ENCODING x', 'FLUSHALL'])
    expect(replica.ask(request)).toBe(ELSEWHERE)
  expect(replica.ask('PING', 'SELECT 0', 'PUBLISH a b', 'WATCH x')).toBe('+PONG\r\n+OK\r\n:0\r\n+OK\r\n')
  expect(replica.ask('MULTI', 'GET x', 'EXEC')).toBe(
    `+OK\r\n${ELSEWHERE}-EXECABORT Transaction discarded because of previous errors.\r\n`,
  )
  expect(replica.ask('NOSUCH', 'GET')).toMatch(/^-ERR unknown.*\r\n-ERR wrong number/)
  expect(primary.ask('CLIENT CAPA redirect', 'GET x')).toBe('+OK\r\n$1\r\n1\r\n')
})

test('a transaction that was begun on the primary is sent elsewhere as a whole', () => {
  const [, replica, world] = pair()
  replica.ask('REPLICAOF NO ONE')
  expect(replica.ask('CLIENT CAPA redirect', 'MULTI', 'SET x 2')).toBe('+OK\r\n+OK\r\n+QUEUED\r\n')
  replica.turn(() => replica.replication.follow('node0', 6379))
  world.run(1000)
  expect(replica.ask('EXEC', 'EXEC')).toBe(`${ELSEWHERE}-ERR EXEC without MULTI\r\n`)
})

test('after READONLY it reads there, until READWRITE or RESET', () => {
  const [, replica] = pair()
  replica.ask('CLIENT CAPA redirect')
  expect(replica.ask('READONLY', 'GET x', 'SET x 2')).toBe(`+OK\r\n$1\r\n1\r\n${ELSEWHERE}`)
  expect(replica.ask('READWRITE', 'GET x')).toBe(`+OK\r\n${ELSEWHERE}`)
  expect(replica.ask('READONLY', 'RESET', 'GET x')).toBe(`+OK\r\n+RESET\r\n${ELSEWHERE}`)
  expect(replica.ask('CLIENT LIST CAPA r')).toContain(' flags=N capa=r db=0 ')
})

test('while a failover runs it lets them wait: the other one may not have its new role yet', () => {
  const [primary, replica, world] = pair()
  primary.ask('CLIENT CAPA redirect')
  expect(primary.ask('FAILOVER')).toBe('+OK\r\n')
  for (let ms = 0; ms < 1000 && !primary.replication.isReplica(); ms++) world.run(1)
  expect(primary.server.pauses.has('failover')).toBe(true)
  expect(primary.ask('GET x')).toBe('')
  world.run(1000)
  expect(replica.replication.isReplica()).toBe(false)
  expect(primary.heard()).toBe('-REDIRECT node1:6379\r\n')
})
