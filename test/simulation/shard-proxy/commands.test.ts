/* What each kind of command does at the URL of a cluster at rest. */
import { createHash } from 'node:crypto'
import { afterEach, beforeAll, expect, test } from 'vitest'
import { allCommands } from '../../../server/commands/all.ts'
import { CommandTable } from '../../../shared/command/table.ts'
import { A, B, C, start, stringsOf } from './start.ts'

let it: ReturnType<typeof start>
beforeAll(() => {
  it = start()
})
afterEach(() => expect(it.connect().ask('FLUSHALL')).toBe('+OK'))

const shaOf = (script: string) => createHash('sha1').update(script).digest('hex')

test('every command says how it is routed', () => {
  const silent = new CommandTable(allCommands).entries().filter(({ route }) => route === null)
  expect(silent.map(({ name }) => name)).toEqual([])
})

test('keys go to their shards, and a pipeline is answered in its order', () => {
  const client = it.connect()
  const writes = [A, B, C].map(key => `SET ${key} ${key}${key}`)
  const replies = it.all(client, ...writes, `GET ${C}`, `GET ${A}`, 'PING', `GET ${B}`, 'NOSUCH', 'GET')
  expect(replies.slice(3, 7)).toEqual(['$2\r\naa', '$2\r\nbb', '+PONG', '$2\r\ncc'])
  expect(replies.slice(7)).toEqual([
    expect.stringMatching(/^-ERR unknown/),
    expect.stringMatching(/^-ERR wrong/),
  ])
  expect([0, 1, 2].map(shard => it.scene.ask(it.scene.leaderOf(shard)!, 'DBSIZE'))).toEqual([
    ':1',
    ':1',
    ':1',
  ])
  expect(it.proxy.node.stats.redirects).toBe(0)
})

test('reads and deletions of several keys, and of all, span the shards', () => {
  const client = it.connect(`SET ${A} 1`, `SET ${B} 2`, `SET ${C} 3`, `SET {${A}}x 4 EX 100`)
  expect(client.ask(`MGET ${C} none ${A} ${B} {${A}}x ${C}`)).toBe(
    '*6\r\n$1\r\n3\r\n$-1\r\n$1\r\n1\r\n$1\r\n2\r\n$1\r\n4\r\n$1\r\n3',
  )
  expect(it.all(client, `EXISTS ${A} ${B} ${A} none`, `TOUCH ${A} ${C}`, 'DBSIZE')).toEqual([
    ':3',
    ':2',
    ':4',
  ])
  expect(stringsOf(client.ask('KEYS ?')).sort()).toEqual([A, B, C].sort())
  expect(client.ask('INFO keyspace')).toMatch(/db0:keys=4,expires=1,avg_ttl=\d+/)
  expect(it.all(client, `DEL ${A} ${B} none`, `UNLINK ${A} {${A}}x`, 'RANDOMKEY')).toEqual([
    ':2',
    ':1',
    `$1\r\n${C}`,
  ])
})

test('it shows itself as one server, so that clients do not route', () => {
  const client = it.connect()
  expect(client.ask('INFO')).toMatch(/redis_mode:standalone\r.*cluster_enabled:0\r.*holdfast_shards:3\r/s)
  expect(client.ask('HELLO')).toContain('standalone')
  expect(client.ask('CLUSTER SLOTS')).toMatch(/^-ERR This instance has cluster support disabled/)
  expect(client.ask('MONITOR')).toMatch(/^-ERR 'monitor' is about one node/)
})

test('a fieldset of HIMPORT is known at every shard, also at one that is used later', () => {
  const client = it.connect(`GET ${A}`, `GET ${B}`, 'HIMPORT PREPARE p f', 'HIMPORT PREPARE gone f')
  expect(client.ask('HIMPORT DISCARD gone')).toBe(':1')
  for (const key of [A, B, C]) {
    expect(client.ask(`HIMPORT SET ${key} p 1`)).toBe('+OK')
    expect(client.ask(`HIMPORT SET ${key} gone 1`)).toBe('-ERR no such fieldset')
  }
  expect(it.connect('MULTI').ask('HIMPORT PREPARE p f')).toMatch(/^-ERR .*himport/)
})

test('BLESS SCAN goes through all shards', () => {
  const client = it.connect(...[A, B, C].map(key => `SET ${key} 1`))
  for (const key of [A, C]) expect(client.ask(`BLESS SET ${key} NO-EVICT`)).toBe(':1')
  const found: string[] = []
  for (let cursor = ''; cursor !== '0';) {
    const [next, ...keys] = stringsOf(client.ask(`BLESS SCAN ${cursor || 0} NO-EVICT`))
    cursor = next
    found.push(...keys)
  }
  expect(found.sort()).toEqual([A, C].sort())
  expect(client.ask('INFO stats')).toContain('blessed_keys:2')
})

test('a client has one ID and one name at all shards', () => {
  const client = it.connect(`GET ${A}`, 'CLIENT SETNAME mine', `GET ${B}`, `GET ${C}`)
  const id = client.ask('CLIENT ID')!.slice(1)
  const other = it.connect()
  expect(other.ask('CLIENT LIST')!.match(/id=(\d+) .* name=mine/g)).toEqual([
    expect.stringContaining(`id=${id} `),
  ])
  expect(other.ask(`CLIENT KILL ID ${id}`)).toBe(':1')
  it.world.runUntil(() => client.isClosed)
})

test.each([
  `MSET ${A} 1 ${B} 2`,
  `MSETNX ${A} 1 ${B} 2`,
  `RENAME ${A} ${B}`,
  `BLPOP ${A} ${B} 0`,
  `EVAL return(redis.call('SET',KEYS[1],1)) 2 ${A} ${B}`,
  `SORT ${A} STORE ${B}`,
  `WATCH ${A} ${B}`,
])('%s is refused with its keys and the remedy', line => {
  const client = it.connect()
  expect(client.ask(line)).toMatch(new RegExp(`^-CROSSSLOT The keys '${A}' and '${B}' .* same hash tag`))
  expect(client.ask('DBSIZE')).toBe(':0')
})

test('a script may not take one shard for all', () => {
  expect(it.connect().ask("EVAL return(redis.call('KEYS','*')) 0")).toMatch(/only one of the shards/)
})

test('a command whose key specs mislead follows the server to its slot', () => {
  const client = it.connect(`XGROUP CREATE ${C} streams 0 MKSTREAM`, `XADD ${C} 1-1 f v`)
  expect(stringsOf(client.ask(`XREADGROUP GROUP streams ${A} STREAMS ${C} >`))).toEqual([C, '1-1', 'f', 'v'])
})

test.each(['at once', 'one by one'])('a transaction that is sent %s runs at the shard of its keys', how => {
  const client = it.connect()
  const run = (...lines: string[]) =>
    how === 'at once' ? it.all(client, ...lines) : lines.map(l => client.ask(l))
  for (const key of [A, B, C]) {
    expect(run('MULTI', 'PING', `INCR ${key}`, `INCR {${key}}2`, 'EXEC', `GET ${key}`)).toEqual([
      ...['+OK', '+QUEUED', '+QUEUED', '+QUEUED', '*3\r\n+PONG\r\n:1\r\n:1', '$1\r\n1'],
    ])
  }
  for (const bad of [`INCR ${B}`, 'INCR', 'KEYS *']) {
    const replies = run('MULTI', `INCR ${A}`, bad, `INCR ${A}`, 'EXEC', `GET ${A}`)
    expect(replies.map(each => each!.slice(0, 2))).toEqual([
      '+O',
      '+Q',
      expect.stringMatching(/^-/),
      '+Q',
      '-E',
      '$1',
    ])
    expect(replies.at(-1)).toBe('$1\r\n1')
  }
  expect(run('MULTI', `INCR ${A}`, 'DISCARD', 'EXEC', `GET ${A}`).slice(2)).toEqual([
    ...['+OK', '-ERR EXEC without MULTI', '$1\r\n1'],
  ])
})

test('WATCH guards its slot, also after requests to other shards', () => {
  const client = it.connect(`WATCH ${B}`, `GET ${A}`)
  it.connect(`SET ${B} changed`)
  expect(it.all(client, 'MULTI', `SET ${B} mine`, 'EXEC').at(-1)).toBe('*-1')
  expect(it.all(client, `WATCH ${B}`, 'MULTI', `SET ${A} mine`, 'EXEC')[2]).toMatch(/^-CROSSSLOT/)
  it.all(client, `WATCH ${B}`, `GET ${A}`, 'UNWATCH', `SET ${B} again`)
  expect(it.all(client, 'MULTI', `SET ${B} mine`, 'EXEC').at(-1)).toBe('*1\r\n+OK')
})

test('a script that one shard has run is known at the others, also in a transaction', () => {
  const script = "return(redis.call('INCR',KEYS[1]))"
  const client = it.connect(`EVAL ${script} 1 ${A}`)
  expect(client.ask(`EVALSHA ${shaOf(script)} 1 ${B}`)).toBe(':1')
  expect(it.all(client, `WATCH ${C}`, 'MULTI', `EVALSHA ${shaOf(script)} 1 ${C}`, 'EXEC').at(-1)).toBe(
    '*1\r\n:1',
  )
  expect(it.all(client, `SCRIPT EXISTS ${shaOf(script)}`, 'SCRIPT FLUSH')).toEqual(['*1\r\n:1', '+OK'])
  expect(client.ask(`EVALSHA ${shaOf(script)} 1 ${B}`)).toMatch(/^-NOSCRIPT/)
})

test('messages are counted and come once, and notifications come from every shard', () => {
  const publisher = it.connect('CONFIG SET notify-keyspace-events E$', `GET ${C}`)
  const subscriber = it.connect(`GET ${B}`, 'PSUBSCRIBE *')
  expect(it.all(publisher, 'PUBLISH news 1', 'PUBSUB NUMPAT')).toEqual([':1', ':1'])
  for (const key of [A, B, C]) publisher.ask(`SET ${key} 1`)
  it.world.run(50)
  expect(subscriber.replies.splice(0).map(each => stringsOf(each).at(-1))).toEqual(['1', A, B, C])
  expect(subscriber.ask(`GET ${B}`)).toMatch(/^-ERR Can't execute 'get'/)
  expect(it.all(subscriber, 'PUNSUBSCRIBE', `SET ${B} 2`, 'PING').slice(1)).toEqual(['+OK', '+PONG'])
  it.world.run(50)
  expect([subscriber.replies, publisher.ask('CONFIG SET notify-keyspace-events ')]).toEqual([[], '+OK'])
})

test('shard channels are counted together', () => {
  const subscriber = it.connect()
  const counts = (...lines: string[]) => it.all(subscriber, ...lines).map(each => each.split(':').at(-1))
  expect(counts(`SSUBSCRIBE ${A}`, `SSUBSCRIBE ${B}`)).toEqual(['1', '2'])
  expect(it.connect().ask(`SPUBLISH ${B} hello`)).toBe(':1')
  it.world.run(20)
  expect(subscriber.replies.splice(0).map(stringsOf)).toEqual([['smessage', B, 'hello']])
  expect(counts(`SUNSUBSCRIBE ${B}`, 'SUNSUBSCRIBE')).toEqual(['1', '0'])
  expect(subscriber.ask('PING')).toBe('+PONG')
})

test.each(['', ' BCAST', ' OPTIN'])('CLIENT TRACKING ON%s gets the invalidations of every shard', mode => {
  const client = it.connect()
  client.keepsBytes = true
  const reads = [A, B, C].flatMap(key => [...(mode === ' OPTIN' ? ['CLIENT CACHING YES'] : []), `GET ${key}`])
  client.sendAtOnce(['HELLO 3', `CLIENT TRACKING ON${mode}`, ...reads, 'PING'])
  it.world.runUntil(() => client.received.endsWith('+PONG\r\n'))
  expect(client.received).not.toContain('invalidate')
  client.received = ''
  it.connect(`SET ${A} 1`, `SET ${B} 1`, `SET ${C} 1`)
  it.world.run(50)
  expect(stringsOf(client.received)).toEqual([A, B, C].flatMap(key => ['invalidate', key]))
  client.close()
})

test('a login holds at every shard, and RESET ends it', () => {
  it.connect(`ACL SETUSER limited on >secret +@all ~${A} ~${B}`)
  const client = it.connect(`GET ${C}`, `GET ${A}`, 'AUTH limited secret')
  expect(it.all(client, `GET ${B}`, `GET ${C}`, 'RESET', `GET ${C}`)).toEqual([
    ...['$-1', expect.stringMatching(/^-NOPERM/), '+RESET', '$-1'],
  ])
})

test('QUIT and a protocol error come after the earlier replies', () => {
  const client = it.connect()
  expect(it.all(client, `INCR ${A}`, `INCR ${B}`, 'QUIT', `INCR ${C}`)).toEqual([':1', ':1', '+OK'])
  const broken = it.connect()
  broken.write(`INCR ${A}\r\nINCR ${B}\r\n*1\r\nx`)
  broken.write('\r\n')
  it.world.runUntil(() => broken.isClosed)
  expect(broken.replies).toEqual([':2', ':2', expect.stringMatching(/^-ERR Protocol error/)])
})

test('a client that has left pops nothing afterwards', () => {
  const client = it.connect()
  client.sendAtOnce([`INCR ${A}`, `INCR ${B}`, `BLPOP ${C} 0`])
  it.world.run(50)
  client.close()
  it.world.run(50)
  expect(client.replies).toEqual([':1', ':1'])
  expect(it.all(it.connect(), `RPUSH ${C} x`, `LLEN ${C}`)).toEqual([':1', ':1'])
})

test('with cross-shard-writes, MSET and a transaction without WATCH span the shards', () => {
  const { all, connect } = start('cross-shard-writes yes')
  const client = connect(`MSET ${A} 1 ${B} 2`)
  const lines = [
    'MULTI',
    `INCR ${A}`,
    `MSET ${B} 5 ${C} 6`,
    'PING',
    `MGET ${C} ${B} ${A}`,
    `DEL ${A} ${B}`,
    'EXEC',
  ]
  const result = '*5\r\n:2\r\n+OK\r\n+PONG\r\n*3\r\n$1\r\n6\r\n$1\r\n5\r\n$1\r\n2\r\n:2'
  expect(all(client, ...lines).at(-1)).toBe(result)
  client.ask(`SET ${A} 1`)
  expect(lines.map(line => client.ask(line)).at(-1)).toBe(result)
  expect(all(client, 'MULTI', `SET ${A} 1`, `SET ${B} 1`, `RENAME ${B} ${C}`, 'EXEC').at(-1)).toMatch(
    /^-EXECABORT/,
  )
  expect(all(client, `WATCH ${A}`, 'MULTI', `SET ${A} 1`, `SET ${B} 1`, 'EXEC').at(-1)).toMatch(/^-EXECABORT/)
  expect(client.ask('DBSIZE')).toBe(':1')
})

test('replies are switched off at the proxy, and each write counts once through a failover', () => {
  const { connect, scene, world } = start()
  const client = connect()
  client.sendAtOnce(['CLIENT REPLY SKIP', 'MULTI', `INCR ${A}`, 'EXEC', 'CLIENT REPLY OFF', `INCR ${B}`])
  client.sendAtOnce(['CLIENT REPLY SKIP', 'NOSUCH', `INCR ${A}`, `DEL ${C} ${C}2`, `INCR ${A}`])
  scene.owner(A)!.kill()
  client.sendAtOnce(['CLIENT REPLY ON', `INCR ${A}`, `INCR ${B}`])
  world.runUntil(() => client.replies.length === 5 || client.isClosed)
  expect(client.replies).toEqual(['+QUEUED', '*1\r\n:1', '+OK', ':4', ':2'])
  connect('ACL SETUSER reader on nopass +get ~*')
  expect(connect('AUTH reader x').ask('CLIENT REPLY OFF')).toMatch(/^-NOPERM/)
})

test('a malformed EVAL leaves its script unknown', () => {
  const sha = createHash('sha1').update('return(7)').digest('hex')
  expect(it.connect('EVAL return(7) 1').ask(`EVALSHA ${sha} 0`)).toMatch(/^-NOSCRIPT/)
})

test('a byte of a bad request does not end the line of its error', () => {
  const { connect, world } = it
  const client = connect()
  client.keepsBytes = true
  client.write('*1\r\n\r\n')
  world.runUntil(() => client.isClosed)
  expect(client.received).toBe("-ERR Protocol error: expected '$', got ' '\r\n")
})

test('while replies are off, a script follows a slot that has moved', () => {
  const { connect, freezeMap, move, scene, world } = start()
  const script = "return(redis.call('incr',KEYS[1]))"
  const client = connect(`EVAL ${script} 1 ${A}`)
  const thaw = freezeMap()
  move(A, scene.owner(B)!)
  client.sendAtOnce(['CLIENT REPLY OFF', `EVALSHA ${shaOf(script)} 1 ${A}`])
  world.run(100)
  thaw()
  expect(client.ask('CLIENT REPLY ON')).toBe('+OK')
  expect(client.ask(`GET ${A}`)).toBe('$1\r\n2')
})

test('a long pipeline behind a pop that need not wait runs although its client has closed its side', () => {
  const { connect, proxy, scene, world } = start()
  const client = connect(`RPUSH ${A} x`, `SETRANGE {${A}}v 99 x`)
  world.network.splitsPackets = false
  world.network.cut(scene.owner(A)!.host, proxy.host)
  client.write(`BLPOP ${A} 0\r\n${`GET {${A}}v\r\n`.repeat(5000)}INCR ${A}\r\n`)
  world.run(20)
  // The simulated network cannot close only one side.
  for (const dispatcher of proxy.node.backend.sessions) dispatcher.ended()
  world.network.heal()
  world.runUntil(() => client.isClosed)
  expect([client.replies.length, connect().ask(`GET ${A}`)]).toEqual([5002, '$1\r\n1'])
})

test('a flush at the URL drops the indexes, as on one server', () => {
  const create = 'FT.CREATE flushed SCHEMA n NUMERIC'
  expect(it.all(it.connect(), create, 'FLUSHALL', create)).toEqual(['+OK', '+OK', '+OK'])
})
