/*
 * A replica that cannot apply its primary's stream: what it stops doing, what it says, and how it recovers.
 */
import { expect, test } from 'vitest'
import { Servers, type SimNode } from './servers.ts'

const SELECT_BYTES = '*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n'.length

/** A primary, its replica, and that one's replica. */
function chain(directives: Record<string, string> = {}) {
  const world = new Servers(1, 3, directives)
  const [primary, replica, last] = world.nodes as [SimNode, SimNode, SimNode]
  primary.server.store.put('enable-debug-command', ['yes'])
  primary.ask('SET text a', 'SET n 1')
  replica.ask('REPLICAOF node0 6379')
  world.run(300)
  last.ask('REPLICAOF node1 6379')
  world.run(300)
  return { world, primary, replica, last }
}

function info(node: SimNode, field: string): string | undefined {
  return new RegExp(`^${field}:(.*)\r$`, 'm').exec(node.ask('INFO replication stats'))?.[1]
}

/** Puts commands into the stream that the primary does not run. */
const streamed = (...lines: string[]) => lines.map(line => `DEBUG REPLICATE ${line}`)

test.each([
  ['an unknown command', 'my.do', ['MY.DO secret 0 secret']],
  ['an unknown subcommand', 'xgroup', ['XGROUP SECRET s g']],
  ['an unknown option', 'set', ['SET k v SECRET']],
  ['an option that the error repeats', 'expire', ['EXPIRE n 10 secret']],
  ['too few arguments', 'set', ['SET secret']],
  ['the wrong type', 'lpush', ['LPUSH text secret']],
  ['a missing group', 'xclaim', ['XCLAIM secret secret secret 0 1-1']],
  ['a missing database', 'select', ['SELECT 99', 'SET n secret']],
  ['an unknown command in a transaction', 'my.add', ['MULTI', 'INCR n', 'MY.ADD secret', 'EXEC']],
  ['a failure in a transaction', 'lpush', ['MULTI', 'INCR n', 'LPUSH text secret', 'INCR n', 'EXEC']],
  ['a name that is no word', 'a??role?master?', ['a\r\nrole:master" secret']],
])('%s', (_, command, lines) => {
  const { world, primary, replica, last } = chain()
  const offset = info(primary, 'master_repl_offset')
  primary.ask(...streamed(...lines), 'SET after 1', 'WAIT 1 300')
  world.run(500)
  expect(primary.heard()).toMatch(/\+OK\r\n:0\r\n$/)
  const fields = ['master_diverged', 'master_diverged_command', 'master_link_status', 'slave_priority']
  expect(fields.map(field => info(replica, field))).toEqual(['1', command, 'down', '0'])
  expect(Number(info(replica, 'slave_repl_offset'))).toBeLessThanOrEqual(Number(offset) + SELECT_BYTES)
  expect(replica.ask('REPLICAOF NO ONE')).toContain(
    `-ERR This replica could not apply the command '${command}'`,
  )
  expect(replica.ask(`PSYNC ${info(primary, 'master_replid')} 1 FAILOVER`)).toMatch(/^-ERR .* diverged/)
  expect(replica.log.filter(line => line.includes(`command '${command}'`))).toHaveLength(1)
  expect(replica.log.join()).not.toMatch(/secret/i)
  // The next in the chain has received nothing wrong, and nothing later.
  expect([info(last, 'master_link_status'), info(last, 'master_diverged')]).toEqual(['down', undefined])
  expect(last.ask('MGET n after')).toBe('*2\r\n$1\r\n1\r\n$-1\r\n')

  world.run(3000)
  expect(fields.map(field => info(replica, field))).toEqual([undefined, undefined, 'up', '100'])
  expect([replica.dump(), last.dump()]).toEqual([primary.dump(), primary.dump()])
  expect([info(replica, 'replica_divergences'), info(replica, 'unexpected_error_replies')]).toEqual([
    '1',
    '1',
  ])
})

test('full syncs become rare while the cause lasts, and REPLICAOF asks for one at once', () => {
  const { world, primary, replica } = chain()
  for (let second = 0; second < 100; second++) {
    primary.ask(...streamed('MY.DO k 0 v'))
    world.run(1000)
  }
  // After 1, 2, 4, 8, 16 and 32 seconds, besides the first.
  expect(info(primary, 'sync_full')).toBe('7')
  replica.ask('REPLICAOF node0 6379')
  world.run(300)
  expect(info(replica, 'master_link_status')).toBe('up')
})

test('FAILOVER does not hand over to it, not even with FORCE', () => {
  const { world, primary, replica } = chain()
  const port = /port=(\d+)/.exec(info(primary, 'slave0')!)![1]
  const [, ip] = /ip=([^,]*)/.exec(info(primary, 'slave0')!)!
  expect(primary.ask(...streamed('MY.DO k 0 v'), `FAILOVER TO ${ip} ${port} TIMEOUT 100 FORCE`)).toMatch(
    /OK\r\n\+OK/,
  )
  world.run(600)
  expect([info(primary, 'role'), info(replica, 'role')]).toEqual(['master', 'slave'])
})

test('replica-promote-diverged promotes it, with a history of its own', () => {
  const { world, primary, replica } = chain()
  primary.ask(...streamed('MULTI', 'INCR n', 'LPUSH text x', 'EXEC'))
  world.run(200)
  expect(replica.ask('CONFIG SET replica-promote-diverged yes', 'REPLICAOF NO ONE')).toBe('+OK\r\n+OK\r\n')
  primary.ask('REPLICAOF node1 6379')
  world.run(1000)
  expect(primary.dump()).toEqual(replica.dump())
  expect(info(replica, 'master_replid2')).toMatch(/^0+$/)
})

test('a writable replica bears what its own writes cause, but not a command that it lacks', () => {
  const { world, primary, replica } = chain({
    'replica-read-only': 'no',
    'propagation-error-behavior': 'panic',
  })
  replica.ask('SET own word', 'DEL text')
  primary.ask('INCR own', 'MULTI', 'RENAME text other', 'INCR n', 'EXEC', 'WAIT 1 300')
  world.run(200)
  expect(primary.heard()).toMatch(/:1\r\n$/)
  expect(replica.ask('MGET own n')).toBe('*2\r\n$4\r\nword\r\n$1\r\n2\r\n')
  expect([info(replica, 'replica_divergences'), info(replica, 'unexpected_error_replies')]).toEqual([
    '0',
    '2',
  ])
  primary.ask(...streamed('SET k v FUTURE'))
  world.run(200)
  expect(info(replica, 'master_diverged_command')).toBe('set')
})

test('a replica keeps the time of a delivery that is ahead of its own clock', () => {
  const { world, primary, replica } = chain()
  const time = primary.node.turns.clock.wallMs() + 60_000
  primary.ask('XADD s 1-1 f v', 'XGROUP CREATE s g 0')
  primary.ask(...streamed(`XCLAIM s g c 0 1-1 TIME ${time} RETRYCOUNT 1 FORCE JUSTID LASTID 1-1`))
  world.run(200)
  expect(replica.ask('XINFO STREAM s FULL')).toContain(`:${time}\r\n`)
  expect(replica.ask('XPENDING s g - + 1')).toMatch(/:0\r\n:1\r\n$/)
})
