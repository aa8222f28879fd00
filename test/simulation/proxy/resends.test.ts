/*
 * Clients that time out, and send their requests again or do not. The rules are in
 * test/rules/areas/resends.ts.
 */
import { expect, test } from 'vitest'
import { VirtualClient } from '../world/client.ts'
import { ProxyMachine } from '../world/proxy-machine.ts'
import { start } from './start.ts'

type Scene = ReturnType<typeof start>

const NOT_AGAIN = expect.stringMatching(/^-ERR This request has not run again/)
const SCRIPT = "EVAL return(redis.call('INCR',KEYS[1])) 1 n"

function connect({ proxy, world }: Pick<Scene, 'proxy' | 'world'>, ...lines: string[]): VirtualClient {
  const client = new VirtualClient(world, proxy.host, 6379, '10.0.4.2')
  for (const line of ['PING', ...lines]) client.ask(line)
  return client
}

/** The requests are committed, and their client leaves while the primary is replaced. */
function abandon(it: Scene, lines: string[], ...before: string[]): void {
  const client = connect(it, ...before)
  it.unheard(client, ...lines)
  it.servers[0].losePower()
  it.world.run(300)
  client.close()
  it.world.run(1200)
}

/** The replies that a new connection gets. */
function resend(it: Scene, lines: string[], ...before: string[]): string[] {
  const client = connect(it, ...before)
  client.sendAtOnce(lines)
  it.world.run(50)
  return client.replies
}

function runs(it: Scene): number {
  return Number(it.ask('INCRBY n 0')?.slice(1))
}

function secondProxy({ deployment, world }: Scene): ProxyMachine {
  const proxy = new ProxyMachine(world, '10.0.3.2', deployment.sentinels)
  proxy.boot()
  world.run(200)
  return proxy
}

test('a resend gets the reply of the request that has run', () => {
  const it = start()
  const transaction = ['MULTI', 'SADD queues q', 'LPUSH q job', 'EXEC']
  const lines = ['INCR n', 'SET lock me NX', 'RPOP jobs', ...transaction, SCRIPT, 'DEL old', 'RPUSH old new']
  abandon(it, lines, 'RPUSH jobs a b', 'RPUSH old x')
  const replies = resend(it, lines)
  expect(runs(it), 'the runs').toBe(2)
  expect(replies.join(' ').replaceAll('\r\n', ' ')).toBe(':1 +OK $1 b +OK +QUEUED +QUEUED *2 :1 :1 :2 :1 :1')
  expect(['LLEN q', 'LLEN jobs', 'LLEN old'].map(line => it.ask(line))).toEqual([':1', ':1', ':1'])
})

test('a reply is given once, also by a later primary, and is kept for ten seconds', () => {
  const it = start()
  abandon(it, ['INCR n', 'INCR other'])
  it.servers[0].boot()
  it.world.network.heal()
  it.world.run(2000)
  it.deployment.primaries[0].losePower()
  it.world.run(2000)
  expect([...resend(it, ['INCR n']), ...resend(it, ['INCR n'])], 'the replies').toEqual([':1', ':2'])
  it.world.run(8000)
  expect(resend(it, ['INCR other'])).toEqual([':2'])
})

test('a resend that is abandoned too is answered the third time', () => {
  const it = start()
  abandon(it, ['INCR n'])
  const second = connect(it)
  it.world.network.cut(it.deployment.primaries[0].host, it.proxy.host)
  second.send('INCR n')
  it.world.run(300)
  second.close()
  it.world.run(20)
  it.world.network.heal()
  expect(resend(it, ['INCR n'])).toEqual([':1'])
  expect(resend(it, ['INCR n'])).toEqual([':2'])
})

test('only a new connection of the same host and user resends, before it has seen data', () => {
  const it = start('receipt', ['user other on >secret ~* +@all'])
  const older = connect(it)
  abandon(it, ['INCR n'])
  expect(older.ask('INCR n'), 'an older connection').toBe(':2')
  expect(resend(it, ['INCR n'], 'GET n'), 'after a read').toEqual([':3'])
  expect(resend(it, ['INCR n'], 'AUTH other secret'), 'another user').toEqual([':4'])
  const stranger = new VirtualClient(it.world, it.proxy.host, 6379, '10.0.4.1')
  expect(stranger.ask('INCR n'), 'another host').toBe(':5')
  resend(it, ['INCR n'], 'SELECT 1')
  expect(resend(it, ['GET n'], 'SELECT 1'), 'another database').toEqual(['$1\r\n1'])
  expect(resend(it, ['GET other', 'INCR n'], 'CLIENT SETNAME app')).toEqual(['$-1', ':1'])
})

test('a job that was popped for a worker that has given up goes to the next', () => {
  const it = start()
  const worker = connect(it, 'RPUSH jobs a b')
  abandon(it, ['BLPOP jobs urgent 2'])
  const jobs = [worker.ask('BLPOP urgent jobs 2'), worker.ask('BLPOP jobs urgent 2')]
  expect(
    jobs.map(reply => reply.at(-1)),
    'the jobs',
  ).toEqual(['a', 'b'])
})

test("no job goes to a worker of Ruby's library that may have timed out without closing", () => {
  const it = start()
  const { proxy, servers, world } = it
  const named = connect(it, 'CLIENT SETINFO LIB-NAME redis-client(sidekiq_v8)', 'RPUSH jobs a b c d e')
  const [nameless, held, other, cli] = [connect(it, 'GET n'), connect(it, 'GET n'), connect(it), connect(it)]
  other.ask('GET n')
  it.unheard(named, 'brpop jobs 0.2')
  it.unheard(nameless, 'brpop jobs 0.2')
  it.unheard(other, 'BRPOP jobs 0.2')
  it.unheard(cli, 'brpop jobs 0.2')
  for (const { host } of servers) world.network.cut(proxy.host, host)
  held.send('brpop jobs 0.2')
  servers[0].losePower()
  world.run(1500)
  world.network.heal()
  world.run(500)
  const lastOf = (client: VirtualClient) => (client.isClosed ? 'closed' : client.replies.at(-1).at(-1))
  const outcomes = [named, nameless, held, other, cli].map(lastOf)
  expect(outcomes, 'the workers').toEqual(['closed', 'closed', 'closed', 'c', 'b'])
  const next = connect(it, 'GET n')
  expect([0, 1, 2].map(() => next.ask('brpop jobs 0.2').at(-1)).sort()).toEqual(['a', 'd', 'e'])
})

test('Redisson resends a script on another connection, and closes neither', () => {
  const it = start()
  const { proxy, servers, world } = it
  const pool = [0, 1, 2].map(() => connect(it, 'PING', 'GET n'))
  const [ran, held, second] = pool
  const patient = connect(it, 'GET n')
  it.unheard(ran, SCRIPT)
  for (const { host } of servers) world.network.cut(proxy.host, host)
  servers[0].losePower()
  held.send(`${SCRIPT} other`)
  patient.send(SCRIPT.replace(/n$/, 'm'))
  world.run(4000)
  second.sendAtOnce([SCRIPT, `${SCRIPT} other`])
  world.network.heal()
  world.run(4000)
  expect(second.replies, 'the replies').toEqual([':1', ':2'])
  expect([runs(it), patient.replies.at(-1)]).toEqual([2, ':1'])
})

test('go-redis resends on any connection of its pool', () => {
  const it = start()
  const pooled = connect(it, 'CLIENT SETINFO LIB-NAME go-redis(,go1.26)', 'GET n')
  abandon(it, ['INCR n'])
  expect(pooled.ask('INCR n'), 'the reply').toBe(':1')
})

test('after a change of its keys, a request gets its reply only if that is still true', () => {
  const it = start()
  const lines = [
    SCRIPT,
    'SETNX lock me',
    'RPUSH gone a',
    'RPUSH taken a',
    'SET brief a NX PX 100',
    'INCR hot',
  ]
  abandon(it, lines)
  for (const line of ['INCR n', 'SET lock you', 'DEL gone', 'LPOP taken', 'INCR hot']) it.ask(line)
  const [script, lock, gone, ...others] = resend(it, lines)
  expect(script, 'a script').toEqual(NOT_AGAIN)
  expect(lock, 'a lock').toBe(':0')
  expect(gone, 'an addition that is undone').toEqual(NOT_AGAIN)
  expect(others, 'the others').toEqual([':1', '+OK', ':1'])
  expect(['LLEN taken', 'EXISTS brief', 'INCRBY hot 0'].map(line => it.ask(line))).toEqual([':0', ':1', ':2'])
  expect(runs(it)).toBe(2)
})

test('a removal is no pop: it gets no stale reply, and it undoes an addition', () => {
  const it = start()
  const capped = ['MULTI', 'LPUSH recent a', 'LTRIM recent 0 9', 'EXEC']
  const lines = ['LTRIM long 0 0', 'LREM jobs 0 a', 'RPUSH cancelled a', 'RPUSH cleared a', ...capped]
  abandon(it, lines, 'RPUSH long a b', 'RPUSH jobs a b')
  const changes = ['RPUSH long c', 'RPUSH jobs a', 'LREM cancelled 0 a', 'LTRIM cleared 1 0']
  for (const line of [...changes, 'LPUSH recent b', 'LTRIM recent 0 0']) it.ask(line)
  const replies = resend(it, lines)
  expect(replies.slice(0, 4)).toEqual([NOT_AGAIN, NOT_AGAIN, NOT_AGAIN, NOT_AGAIN])
  expect(replies.at(-1), 'a capped list').toBe('*2\r\n:1\r\n+OK')
})

test('an addition is refused if the backlog no longer tells whether it has been undone', () => {
  const it = start()
  abandon(it, ['RPUSH list a'])
  for (const line of ['DEL list', "EVAL redis.call('SET','large',string.rep('x',3e6)) 0"]) it.ask(line)
  expect(resend(it, ['RPUSH list a']), 'the reply').toEqual([NOT_AGAIN])
})

test('the beginning of a pipeline is not answered as if the rest had not run', () => {
  const it = start()
  abandon(it, ['SETNX lock me', 'DEL lock'])
  expect(resend(it, ['SETNX lock me'])).toEqual([':1'])
  expect(it.ask('EXISTS lock'), 'the lock').toBe(':1')
})

test('a plain SET has its whole time to live', () => {
  const it = start()
  abandon(it, ['SET k v EX 100'])
  resend(it, ['SET k v EX 100'])
  expect(it.ask('TTL k'), 'the time to live').toBe(':100')
})

test('a resend waits for a proxy that finds the new primary later', () => {
  const it = start()
  const { servers, world } = it
  const other = secondProxy(it)
  for (const { host } of servers.slice(1)) world.network.cut(it.proxy.host, host)
  const first = connect(it)
  it.unheard(first, 'INCR n')
  servers[0].losePower()
  world.run(300)
  first.close()
  const second = connect({ world, proxy: other })
  second.send('INCR n')
  world.run(300)
  world.network.heal()
  world.run(500)
  expect(second.replies, 'the reply').toEqual([':1'])
})

test('a new connection does not wait for sessions that have ended with the former primary', () => {
  const it = start()
  const [gone, waiting] = [connect(it, 'INCR n'), connect(it)]
  it.world.network.cut(it.proxy.host, it.servers[0].host)
  gone.close()
  it.world.run(10)
  it.servers[0].losePower()
  it.world.run(50)
  waiting.ask('PING')
  expect(resend(it, ['INCR n']), 'the reply').toEqual([':2'])
})

test.each(['dies with the primary', 'is cut off', 'is killed'])(
  'if a proxy %s, an equal write is refused once',
  fault => {
    const it = start()
    const { proxy, servers, world } = it
    const other = { ...it, proxy: secondProxy(it) }
    const [counter, consumer] = [connect(it), connect(it, 'RPUSH jobs a b')]
    it.unheard(counter, 'INCR n')
    it.unheard(consumer, 'LPOP jobs')
    if (fault === 'is killed') proxy.kill()
    else proxy.losePower()
    if (fault === 'dies with the primary') servers[0].losePower()
    world.run(1000)
    expect(connect(other).ask('INCR n'), 'the reply').toEqual(NOT_AGAIN)
    expect(connect(other).ask('INCR n')).toBe(':2')
    expect(connect(other).ask('LPOP jobs'), 'a pop').toBe('$1\r\nb')
  },
)

test('an equal write waits a moment for a live proxy, and is refused if that has ended before the primary notices', () => {
  const it = start()
  const { proxy, servers, world } = it
  const other = { ...it, proxy: secondProxy(it) }
  const first = connect(it, 'INCR n')
  world.run(2)
  const sentAt = world.time.now
  expect(connect(other).ask('INCR n')).toBe(':2')
  expect(world.time.now - sentAt, 'the simulated ms').toBeLessThan(50)
  world.run(400)
  it.unheard(first, 'INCR n')
  world.network.cut(proxy.host, servers[0].host)
  proxy.kill()
  expect(connect(other).ask('INCR n'), 'the reply').toEqual(NOT_AGAIN)
})

test('a write stays in doubt at a primary that has it from a full sync', () => {
  const it = start()
  const { deployment, proxy, servers, world } = it
  const other = { ...it, proxy: secondProxy(it) }
  it.unheard(connect(it), 'INCR n')
  proxy.losePower()
  const { replication, server } = servers[1].node
  replication.history.renew()
  server.close(replication.link.client, true)
  world.run(1500)
  new VirtualClient(world, deployment.sentinels[0].host, 26379).ask(
    `SENTINEL FAILOVER m TO ${servers[1].host} 6379`,
  )
  world.run(500)
  expect(deployment.primaries).toEqual([servers[1]])
  expect(connect(other).ask('INCR n'), 'the reply').toEqual(NOT_AGAIN)
})

test('the writes of quiet clients are in no doubt when their proxy dies', () => {
  const it = start()
  const { proxy, servers, world } = it
  const other = { ...it, proxy: secondProxy(it) }
  connect(it, 'INCR n')
  connect(it, 'INCR m')
  world.run(400)
  expect(connect(other).ask('INCR n'), 'beside them').toBe(':2')
  world.run(2500)
  proxy.losePower()
  servers[0].losePower()
  world.run(1000)
  expect(connect(other).ask('INCR m'), 'at the next primary').toBe(':2')
})

test('a write whose proxy is cut off before its commit does not run twice', () => {
  const it = start('durable', ['quorum-timeout 5000'])
  const { proxy, servers, world } = it
  const other = { ...it, proxy: secondProxy(it) }
  const first = connect(it)
  for (const server of servers) server.disk.syncMs = 1500
  it.unheard(first, 'INCR n')
  world.network.cut(proxy.host, servers[0].host)
  world.run(500)
  first.close()
  const second = connect(other)
  second.send('INCR n')
  world.run(200)
  world.network.heal()
  world.runUntil(() => second.replies.length > 0)
  expect(second.replies, 'the runs').toEqual([':1'])
})

test('a write that waits for its quorum is in no doubt', () => {
  const it = start('durable', ['quorum-timeout 5000'])
  const { servers, world } = it
  const [first, second] = [connect(it), connect(it)]
  for (const server of servers) server.disk.syncMs = 1500
  first.send('INCR n')
  world.run(350)
  second.send('INCR n')
  world.runUntil(() => first.replies.length + second.replies.length === 2)
  expect([...first.replies, ...second.replies]).toEqual([':1', ':2'])
})

test('a primary that wakes runs no request whose client has given up', () => {
  const it = start()
  const { servers, world } = it
  const [impatient, careless] = [connect(it), connect(it)]
  servers[0].pause(270)
  impatient.send('INCR n')
  careless.send('INCR other')
  careless.socket.end()
  world.run(250)
  impatient.close()
  world.run(100)
  expect(runs(it), 'the runs').toBe(0)
  expect(it.ask('INCRBY other 0')).toBe(':1')
})

test('a primary that wakes runs no request whose proxy has died meanwhile', () => {
  const it = start()
  const { proxy, servers, world } = it
  const client = connect(it)
  servers[0].pause(270)
  client.send('INCR n')
  world.run(50)
  proxy.kill()
  world.run(300)
  expect(runs(it), 'the runs').toBe(0)
})

test('a reply does not cross the close of a client whose timeout has just ended', () => {
  const it = start()
  const { world } = it
  const client = connect(it)
  it.unheard(client, 'INCR n')
  world.run(965)
  world.network.heal()
  world.run(15)
  client.close()
  expect(resend(it, ['INCR n']), 'the reply').toEqual([':1'])
})

test.each([
  ['redis-rb', 1000, NOT_AGAIN],
  ['redis-rb', 750, ':2'],
  ['predis', 1000, ':2'],
])('if %s closes at %i ms, after a reply at 700, that may have crossed', (library, closeMs, expected) => {
  const it = start()
  const { world } = it
  const client = connect(it, `CLIENT SETINFO LIB-NAME ${library}`)
  it.ask('CLIENT PAUSE 700 WRITE')
  client.send('INCR n')
  world.run(closeMs)
  expect(client.replies).toEqual([':1'])
  client.close()
  expect(connect(it).ask('INCR n'), 'the reply').toEqual(expected)
})

test('a proxy that wakes passes on nothing of a client that has left meanwhile', () => {
  const it = start()
  const { proxy, world } = it
  const [answered, unread] = [connect(it), connect(it)]
  it.unheard(answered, 'INCR n')
  proxy.pause(1510)
  world.network.heal()
  unread.send('INCR other')
  world.run(1500)
  answered.close()
  unread.close()
  world.run(100)
  expect(it.ask('INCRBY other 0'), 'the runs').toBe(':0')
  expect(resend(it, ['INCR n']), 'the reply').toEqual([':1'])
})

test('what the proxy itself gives up on does not run twice either', () => {
  const it = start('receipt', [], 'hold-timeout 1000')
  const client = connect(it)
  it.unheard(client, 'INCR n')
  it.world.runUntil(() => client.isClosed)
  it.world.network.heal()
  expect(resend(it, ['INCR n']), 'the reply').toEqual([':1'])
})
