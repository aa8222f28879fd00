/* Large replies survive a failover, and the log does not grow with them. */
import { expect, test } from 'vitest'
import { SOURCES } from '../../../server/engine/proxied/sources.ts'
import { requests, VirtualClient } from '../world/client.ts'
import { start } from './start.ts'

type It = ReturnType<typeof start>

const [A, B, C] = ['a', 'b', 'c'].map(letter => letter.repeat(3000))
const many = (word: (i: number) => string): string => Array.from({ length: 600 }, (_, i) => word(i)).join(' ')
const logEnd = (it: It): number => it.deployment.primaries[0].node.server.replicationLog.end
const brief = (replies: string[]): string[] =>
  replies.map(reply => (reply.length > 40 ? `${reply.length}:${reply.at(-1)}` : reply))
const STREAM = `XADD K 1 f ${A};XADD K 2 f ${B};XADD K 3 f ${C};XGROUP CREATE K g 0`

/** What makes the key K, and requests that show it. */
const CASES: [string, ...string[]][] = [
  [
    `SET K ${A}`,
    ...[
      'GET K',
      'GETRANGE K 1 -2',
      'SUBSTR K 1 -2',
      'MGET none K K',
      'GETEX K',
      'GETEX K EX 999',
      'GETEX K PXAT 1',
    ],
    ...[
      'GETDEL K',
      'GETSET K x',
      'SET K x GET',
      'SET K x NX GET',
      'SET K x GET PXAT 1',
      'GET K;SELECT 5;SET K 1',
    ],
    'MULTI;GET K;APPEND K x;GET K;EXEC',
    "EVAL return{redis.call('GET',KEYS[1]),redis.call('APPEND',KEYS[1],'x'),{redis.call('GET',KEYS[1])}} 1 K",
    "EVAL_RO return(redis.call('GET',KEYS[1])) 1 K",
  ],
  [
    `HSET K a ${A} b ${B}`,
    ...['HGET K a', 'HMGET K b x a', 'HVALS K', 'HGETEX K EX 999 FIELDS 1 b', 'HGETDEL K FIELDS 3 a a b'],
    "EVAL return{redis.call('HGETALL',KEYS[1]),redis.call('DEL',KEYS[1])} 1 K",
    'HSET K c c;HPEXPIRE K 1 FIELDS 1 c;BLPOP none 0.003;HGETALL K',
  ],
  [`HSET K ${A} 1 ${B} 2`, 'HKEYS K'],
  [`HSET K ${many(i => `f${i} v${i}`)}`, 'HGETALL K', 'MULTI;HGETALL K;HSET K f1 v2 f2 v1;HGETALL K;EXEC'],
  [`SADD K ${many(i => `m${i}`)}`, 'SMEMBERS K'],
  [`SADD K ${A} ${B}`, 'SADDEX K PX 1 MEMBERS 1 c;BLPOP none 0.003;SMEMBERS K'],
  [
    `RPUSH K ${A} ${B} ${C}`,
    ...[
      'LINDEX K 1',
      'LPOP K',
      'RPOP K 2',
      'BLPOP none K 0',
      'BRPOP K 0',
      'RPOPLPUSH K K',
      'BRPOPLPUSH K to 0',
    ],
    ...['LMOVE K to LEFT LEFT', 'BLMOVE K to RIGHT LEFT 0', 'LMPOP 1 K LEFT', 'MULTI;LPOP K;LPOP K;EXEC'],
    "EVAL return(redis.call('RPOP',KEYS[1])) 1 K",
  ],
  [`RPUSH K ${many(String)}`, 'LRANGE K 0 -1', 'RPOP K 999', 'BLMPOP 0 1 K RIGHT COUNT 500'],
  [
    `ZADD K 1 ${A} 2.5 ${B}`,
    ...['ZRANGE K 0 -1 WITHSCORES', 'ZREVRANGE K 0 -1', 'ZRANGEBYSCORE K 0 9', 'ZREVRANGEBYSCORE K 9 0'],
    ...[
      'ZPOPMIN K',
      'ZPOPMAX K 5',
      'BZPOPMIN K 0',
      'BZPOPMAX K 0',
      'ZMPOP 1 K MIN',
      'BZMPOP 0 1 K MAX COUNT 2',
    ],
  ],
  [
    STREAM,
    'XRANGE K - +',
    'XREVRANGE K + -',
    'XREAD BLOCK 0 STREAMS K 1',
    'XREADGROUP GROUP g c COUNT 2 STREAMS K >',
  ],
  [
    `${STREAM};XREADGROUP GROUP g c STREAMS K >;XACK K g 2`,
    ...['XREADGROUP GROUP g c STREAMS K 0', 'XCLAIM K g d 0 3 1', 'XAUTOCLAIM K g d 0 0'],
  ],
  [`JSON.SET K $ {"b":"${A}","a":[1.5]}`, 'JSON.GET K', 'JSON.MGET K none $'],
  [`ARSET K 0 ${A} ${B}`, 'ARGET K 1', 'ARMGET K 1 0', 'ARGETRANGE K 0 3'],
  [
    `TS.CREATE K;TS.MADD ${many(i => `K ${i + 1} ${i}`)}`,
    ...['TS.RANGE K - +', 'TS.REVRANGE K - +', 'TS.NRANGE 1 K - +', 'TS.NREVRANGE 1 K - +', 'TS.READ K 0'],
  ],
]

test('each command with sources has a case', () => {
  const tried = CASES.flatMap(([, ...lines]) => lines.map(line => line.split(' ')[0].toLowerCase()))
  expect([...SOURCES.keys()].filter(name => !tried.includes(name))).toEqual([])
})

function reconnect(it: It): void {
  for (const socket of it.world.network.sockets) if (socket.life.host === it.servers[0].host) socket.reset()
  it.world.network.heal()
}

const FAULTS = {
  'a replica': (it: It) => it.failOver(),
  'the primary': reconnect,
  'a file': (it: It) => {
    for (const server of it.servers) server.kill()
    reconnect(it)
    for (const server of it.servers) server.boot()
  },
}

test.each([
  ['a replica', 2],
  ['a replica', 3],
  ['the primary', 2],
  ['a file', 3],
] as const)('%s has the replies that the log only names (RESP%i)', (who, protocol) => {
  const it = start()
  const run = (client: VirtualClient, text: string, key: string): number => {
    const before = logEnd(it)
    client.keepsBytes = true
    client.received = ''
    client.sendAtOnce(text.replaceAll(/\bK\b/g, key).split(';'))
    it.world.run(20)
    return logEnd(it) - before
  }
  const direct = new VirtualClient(it.world, it.servers[0].host)
  const cases = CASES.flatMap(([making, ...lines]) => lines.map(line => ({ making, line })))
  const tried = cases.map(({ making, line }, i) => {
    const [client, key] = [it.connect(), `k${i}`]
    run(direct, `HELLO ${protocol};SELECT 1;${making}`, key)
    const directly = run(direct, `${line};SET K x`, key)
    run(client, `HELLO ${protocol};SELECT 2;${making}`, key)
    return { client, directly, key, line, expected: direct.received }
  })
  it.unheard(direct)
  for (const { client, directly, expected, key, line } of tried) {
    expect(expected.length, line).toBeGreaterThan(2900)
    expect(run(client, `${line};SET K x`, key) - directly, `the log grows with ${line}`).toBeLessThan(1200)
  }
  FAULTS[who](it)
  it.world.runUntil(() => tried.every(({ client }) => client.isClosed || client.received !== ''))
  it.world.run(50)
  for (const { client, expected, line } of tried) {
    const lines = (text: string) => (/HGETALL|SMEMBERS/.test(line) ? text.split('\n').sort().join() : text)
    expect(lines(client.received) === lines(expected), `the reply to ${line}`).toBe(true)
  }
  expect([it.reasons(), it.proxy.node.stats.resentRequests]).toEqual([[], 0])
})

test('a read whose key another client has changed keeps its value', () => {
  const it = start()
  const client = it.connect(`SET k ${A}`)
  it.unheard(client, 'GET k')
  it.ask(`SET k ${B}`)
  it.unheard(client, 'INCR n')
  it.failOver()
  expect(brief(client.replies), 'the replies').toEqual(['3007:a', ':1'])
})

test('the first write after many reads waits for their replies', () => {
  const it = start()
  const client = it.connect(`SET k ${A}`)
  client.write('PING\r\n'.repeat(3000))
  it.world.runUntil(() => client.replies.length === 3000)
  it.unheard(client, 'GET k', `SET k ${B}`)
  it.failOver()
  expect([brief(client.replies.slice(3000)), it.proxy.node.stats.resentRequests]).toEqual([
    ['3007:a', '+OK'],
    2,
  ])
})

test('a replica with other data gives no reply', () => {
  const it = start()
  const client = it.connect(`SET k ${A}`)
  it.ask("EVAL redis.set_repl(0);redis.call('SETRANGE','k',2999,'b') 0")
  it.unheard(client, 'GETDEL k')
  it.failOver()
  expect([brief(client.replies), it.reasons()], 'the replies').toEqual([[], ['unknown-outcome']])
})

test('a replica whose hash pairs the same strings otherwise gives no reply', () => {
  const it = start()
  const client = it.connect(`HSET h p ${A} a 1 b 2`)
  it.ask("EVAL redis.set_repl(0);redis.call('HSET','h','a',2,'b',1) 0")
  it.unheard(client, 'HGETALL h', 'INCR n')
  it.failOver()
  expect(it.reasons()).toEqual(['unknown-outcome'])
})

test('a replica keeps no more than the replies need', () => {
  const it = start()
  const client = it.connect(`HSET h a ${A}`, `SET k ${A}`)
  const script = "EVAL redis.call('GET','k');return(redis.call('INCR','n')) 0"
  it.unheard(client, script, 'HGETDEL h FIELDS 4 a a a a', script, script)
  const [kept] = it.servers[1].node.server.sessionTable.parts.sessions.values()
  expect(Math.round(kept.queue.length / A.length)).toBe(1)
})

test('a replica runs no read whose reply the proxy gets', () => {
  const it = start()
  const client = it.connect(`SET k ${A}`)
  const { parts } = it.servers[1].node.server.sessionTable
  for (let i = 0; i < 20; i++) {
    client.sendAtOnce(['MULTI', 'GET k', 'INCR n', 'EXEC'])
    it.world.run(120)
    expect([parts.sessions.size, parts.postponed.count > 0, parts.postponed.count < 3]).toEqual([
      0,
      true,
      true,
    ])
  }
})

test.each([
  ['a command', `SET k ${B}`],
  ['a transaction', 'MULTI;SET other 1;RENAME other k;EXEC'],
  ['a command without keys', 'SWAPDB 0 1'],
  ['its expiry', 'PING'],
])('a read that a replica has postponed keeps its value after %s', (_, lines) => {
  const it = start()
  const client = it.connect(`SET k ${A} PX 300`)
  it.unheard(client, 'GET k', 'INCR n')
  new VirtualClient(it.world, it.servers[0].host).sendAtOnce(lines.split(';'))
  it.world.run(20)
  it.failOver()
  expect(brief(client.replies), 'the replies').toEqual(['3007:a', ':1'])
})

test('a read of a time series keeps its value after a compaction into it', () => {
  const it = start()
  const client = it.connect('TS.CREATE a', 'TS.CREATE b', 'TS.CREATERULE a b AGGREGATION sum 1')
  client.ask(`TS.MADD ${many(i => `a ${i + 1} ${i}`)}`)
  const expected = client.ask('TS.RANGE b - +')
  it.unheard(client, 'TS.RANGE b - +', 'INCR n')
  it.ask('TS.ADD a 1000 1')
  it.failOver()
  expect(client.replies[0] === expected, 'the replies').toBe(true)
})

test('a script keeps what it has popped when it changes the key of a postponed read', () => {
  const it = start()
  const [reader, worker] = [it.connect(`SET k ${A}`), it.connect(`RPUSH q ${B}`)]
  it.unheard(reader, 'GET k', 'INCR n')
  it.unheard(worker, "EVAL return{redis.call('DEL','none'),redis.call('LPOP','q'),redis.call('DEL','k')} 0")
  it.failOver()
  expect([brief(reader.replies), worker.replies[0]?.includes(B)]).toEqual([['3007:a', ':1'], true])
})

test('a client cannot number its requests anew', () => {
  const client = start().connect(`SET k ${A}`)
  client.send('PROXY 0')
  expect(client.ask('PROXY START 300000000000000 CLEAN')).toBe('-ERR syntax error')
})

test('a job of 1 MiB arrives whole after a part has, and its memory is freed', () => {
  const it = start()
  const worker = it.connect()
  worker.keepsBytes = true
  worker.send('BRPOP q 0')
  it.world.run(10)
  it.ask("EVAL redis.call('LPUSH','q',string.rep('j',2^20)) 0")
  it.world.runUntil(() => it.proxy.node.budget.bytes > 2 ** 18 || worker.received !== '')
  it.unheard(worker)
  expect(logEnd(it)).toBeLessThan(2 ** 20 + 20_000)
  it.failOver()
  it.world.run(4000)
  expect(
    worker.received === `*2\r\n$1\r\nq\r\n$1048576\r\n${'j'.repeat(2 ** 20)}\r\n`,
    'the job arrives',
  ).toBe(true)
  const kept = it.servers.slice(1).map(({ node }) => node.server.sessionTable.parts.sessions.size)
  expect([it.proxy.node.stats.recoveredReplies, it.proxy.node.budget.bytes, kept]).toEqual([1, 0, [0, 0]])
})

test.each([
  ['a script has made', "EVAL redis.call('INCR','n');return(string.rep('x',600000)) 0"],
  ['would come in pieces', 'SPOP s 20000'],
])("a write's reply that %s is logged", { tags: 'release' }, (_, line) => {
  const it = start()
  const client = it.connect(`SADD s ${Array.from({ length: 20_000 }, (_, i) => `m${i}`).join(' ')}`)
  it.unheard(client, line)
  it.failOver()
  expect([client.replies[0]?.length > 200_000, it.proxy.node.stats.recoveredReplies]).toEqual([true, 1])
})

test.each([
  ['too large to keep', 'GET big', '500010:x'],
  ['without a source', "EVAL_RO return(string.rep('y',20000)) 0", '20008:y'],
  ['private', 'CONFIG GET hz', '*2\r\n$2\r\nhz\r\n$2\r\n10'],
])('a write waits for a reply that is %s', (_, read, reply) => {
  const it = start()
  const client = it.connect('SETRANGE big 500000 x', read)
  const before = logEnd(it)
  client.sendAtOnce([read, 'INCR n', read, 'MULTI', 'INCR n', 'EXEC', 'BLPOP q 0.01', 'GET n'])
  it.world.run(200)
  expect(brief(client.replies.splice(0)).join()).toBe(`${reply},:1,${reply},+OK,+QUEUED,*1\r\n:2,*-1,$1\r\n2`)
  expect(logEnd(it) - before, 'the log grows').toBeLessThan(2000)
  it.unheard(client, read, 'INCR n')
  it.failOver()
  expect(brief(client.replies), 'the replies').toEqual([reply, ':3'])
})

test.each([
  ['turns replies off', 'CLIENT REPLY OFF\r\nPING\r\nINCR n\r\n*1'],
  ['subscribes in a transaction', 'INCR n\r\nMULTI\r\nSUBSCRIBE c\r\n'],
  ['sends no request', 'INCR n\r\n"\r\nINCR n\r\n'],
  ['stops in a request', 'INCR n\r\n*2\r\n$4\r\nIN'],
  ['reads nothing', `${'GET big\r\n'.repeat(8)}INCR n\r\n`],
  ['stops in a large request', `INCR n\r\n*1\r\n$999999\r\n${'x'.repeat(900_000)}`],
  ['leaves', 'INCR n\r\n*2\r\n'],
])('a write that waits runs although its client %s', { tags: 'release' }, (what, rest) => {
  const it = start()
  const client = it.connect('SETRANGE big 500000 x')
  const socket = [...it.world.network.sockets].findLast(({ life }) => life.host === 'client')!
  client.keepsBytes = true
  it.world.network.splitsPackets = false
  client.write(`${requests(['GET big', 'INCR n'])}${rest}`)
  if (what === 'reads nothing') socket.pause(true)
  if (what === 'leaves') socket.end(true)
  it.world.run(4000)
  expect(it.ask('GET n')).toBe('$1\r\n2')
})
