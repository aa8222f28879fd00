/*
 * One conversation with two primaries, here and at Redis 7.0, Redis 8.8 and Valkey 9.1: each of our replies must
 * be one that a peer gives. The first node has the slots of `06S` (0), `b` (3300) and `c`, the second that of `a`.
 */
import { expect, test } from 'vitest'
import { ClusterServer, formCluster } from '../support/cluster.ts'
import { hasOracles, oracles } from '../support/oracles.ts'
import type { RawClient } from '../support/raw-client.ts'
import { show } from '../support/reply.ts'
import type { Maker } from '../support/server-process.ts'

/**
 * `1` and `2` are connections to the two nodes; `w` and `s` further ones to the first. A request is sent and
 * its reply read; with `>` it is only sent, and with `<` a reply is only read. In a word, `_` is a blank.
 */
const CONVERSATION = String.raw`
1 SET b 1 | GET a | MGET b c | MGET b {b}1 | MGET a b | DEL {a}1 {a}2 | PING | OBJECT ENCODING a | GET
1 ZUNIONSTORE {b}z 2 {b}1 c | XREAD STREAMS a 0 | BLPOP b c 1 | WATCH a | SORT {b}l STORE c | MEMORY USAGE a
1 CLUSTER KEYSLOT {user}x | CLUSTER COUNTKEYSINSLOT 3300 | CLUSTER GETKEYSINSLOT 3300 5
1 CLUSTER GETKEYSINSLOT 3300 0 | CLUSTER GETKEYSINSLOT 1 -1 | CLUSTER GETKEYSINSLOT 16384 1
1 CLUSTER GETKEYSINSLOT x 1 | CLUSTER COUNTKEYSINSLOT -1 | CLUSTER COUNTKEYSINSLOT x
1 SELECT 0 | SELECT 1 | MOVE b 1 | SWAPDB 0 0 | COPY b {b}2 DB 1 | COPY b {b}2 DB 0 | COPY b c | DEL {b}2
1 SORT {b}l BY w* | SORT {b}l BY {b}w* | SORT {b}l BY {a}w* | SORT {b}l BY *{b} | SORT {b}l BY none
1 SORT {b}l GET # | SORT {b}l GET {b}*->f | SORT {b}l GET {*} | SORT {b}l GET none
1 MULTI | GET b | GET a | EXEC | MULTI | GET b | GET c | EXEC | EXEC | MULTI | PING | GET b | EXEC
1 READONLY | GET a | READWRITE | ASKING | GET a
1 SPUBLISH a x | SPUBLISH b x | SSUBSCRIBE a | SSUBSCRIBE b c | SUNSUBSCRIBE a | PUBLISH a x
1 EVAL return_1 1 a | EVAL return_1 2 b c | EVAL return_redis.call('get','a') 0
1 EVAL return_redis.call('get','c') 1 b | EVAL return_redis.call('mget','b','c') 0
1 EVAL return_redis.call('spublish','a','x') 0 | EVAL #!lua\nreturn_redis.call('get','c') 1 b
1 EVAL #!lua\nredis.call('get','b')_return_redis.call('get','c') 0 | EVAL #!lua_flags=no-cluster\nreturn_1 0
1 EVAL #!lua_flags=allow-cross-slot-keys\nreturn_redis.call('get','c') 1 b
1 CLUSTER SLOT-STATS SLOTSRANGE 3299 3300 | CLUSTER SLOT-STATS SLOTSRANGE 8191 8192
1 CLUSTER SLOT-STATS SLOTSRANGE 2 1 | CLUSTER SLOT-STATS SLOTSRANGE 1 16384 | CLUSTER SLOT-STATS SLOTSRANGE 1
1 CLUSTER SLOT-STATS ORDERBY key-count LIMIT 3 | CLUSTER SLOT-STATS ORDERBY key-count ASC LIMIT 2
1 CLUSTER SLOT-STATS ORDERBY key-count LIMIT 0 | CLUSTER SLOT-STATS ORDERBY key-count ASC DESC
1 CLUSTER SLOT-STATS ORDERBY key-count LIMIT | CLUSTER SLOT-STATS ORDERBY cpu-usec
1 CLUSTER FLUSHSLOT 16384 | CLUSTER FLUSHSLOT 1 x | CLUSTER FLUSHSLOT 1 ASYNC | CLUSTER CANCELSLOTMIGRATIONS
1 CLUSTER MIGRATESLOTS SLOTSRANGE 1 2 | CLUSTER MIGRATESLOTS SLOTSRANGE 1 2 NODE x
1 CLUSTER MIGRATESLOTS SLOTSRANGE 1 2 NODE $1 | CLUSTER MIGRATESLOTS SLOTSRANGE 2 1 NODE $2
1 CLUSTER MIGRATESLOTS SLOTSRANGE 1 2 3 NODE $2 | CLUSTER MIGRATESLOTS SLOTSRANGE 1 2 2 3 NODE $2
1 CLUSTER MIGRATESLOTS SLOTSRANGE 1 9000 NODE $2 | CLUSTER MIGRATESLOTS SLOTSRANGE 9000 9000 NODE $2
1 CLUSTER GETSLOTMIGRATIONS | SET {b}1 1
w > BLPOP {b}list 0
s SSUBSCRIBE b
2 CLUSTER SETSLOT 3300 IMPORTING $1
1 CLUSTER SETSLOT 3300 MIGRATING $2 | GET b | GET {b}2 | SET {b}2 1 | MGET b {b}1 | MGET b {b}2
1 MGET {b}2 {b}3 | SPUBLISH {b}2 x | EVAL return_1 1 {b}2 | EVAL return_redis.call('get','{b}2') 1 b
1 MULTI | GET b | GET {b}2 | EXEC | MIGRATE 127.0.0.1 $port {b}2 0 5000
2 GET b | ASKING | GET b | GET b | ASKING | PING | GET b | ASKING | NOSUCH | GET b | ASKING | MGET b b
2 ASKING | MGET b {b}1 | ASKING | ASKING | SET {b}2 2 | ASKING | EVAL return_redis.call('get',KEYS[1]) 1 {b}2
2 ASKING | MULTI | GET {b}2 | INCR {b}2 | EXEC | GET {b}2 | ASKING | MULTI | GET {b}2 | GET b | EXEC
2 MULTI | ASKING | GET {b}2 | EXEC | ASKING | RESET | GET b | MIGRATE 127.0.0.1 1 {b}none 0 5000
w2 MULTI | GET b
1 MIGRATE 127.0.0.1 $port b 0 5000 | GET b | MGET b {b}1
w2 EXEC | EXEC
1 MIGRATE 127.0.0.1 $port {b}1 0 5000 | CLUSTER COUNTKEYSINSLOT 3300
2 ASKING | MGET b {b}1 {b}2
1 CLUSTER SETSLOT 3300 NODE $2 | GET b
w <
s <
2 CLUSTER SETSLOT 3300 NODE $2 | GET b
w > BLPOP c 0
1 CLUSTER DELSLOTS 0
w <
1 GET 06S | MGET 06S c | MGET c b | GET c | PING | SPUBLISH c x | EVAL return_redis.call('get','c') 0
1 CONFIG SET cluster-allow-pubsubshard-when-down no cluster-allow-reads-when-down yes
1 SPUBLISH c x | GET c | SET c 1 | GET b | EVAL return_redis.call('set','c',1) 1 c | EVAL #!lua\nreturn_1 1 c
`

async function converse(maker: Maker): Promise<[request: string, reply: string][]> {
  const nodes = await Promise.all([ClusterServer.start(maker), ClusterServer.start(maker)])
  const [first, second] = nodes
  await formCluster(nodes, 2)
  const values = { $1: first.id, $2: second.id, $port: String(second.port) }
  const clients = new Map<string, RawClient>()
  const said: [string, string][] = []
  for (const line of CONVERSATION.trim().split('\n')) {
    const name = line.split(' ')[0]!
    if (!clients.has(name)) clients.set(name, await (name === '2' ? second : first).process.connect())
    const client = clients.get(name)!
    for (const request of line.slice(name.length + 1).split(' | ')) {
      const words = request
        .split(' ')
        .map(word => values[word] ?? word.replaceAll('_', ' ').replace('\\n', '\n'))
      if (words[0] === '>') {
        client.write(`${words.slice(1).join(' ')}\r\n`)
        await expect.poll(() => first.ask('INFO', 'clients')).toContain('blocked_clients:1')
        continue
      }
      const reply = await (words[0] === '<' ? client.next() : client.send(...words))
      said.push([
        `${name} ${request}`,
        show(reply).replace(`:${first.port}`, ':first').replace(`:${second.port}`, ':second'),
      ])
    }
  }
  await Promise.all(nodes.map(({ process }) => process.stop()))
  return said
}

test.skipIf(!hasOracles)('requests are routed as by the peers', async () => {
  const [ours, ...peers] = await Promise.all((['holdfast', 'redis', ...oracles] as const).map(converse))
  const odd = ours!.flatMap(([request, reply], i) => {
    const theirs = peers.map(said => said[i]![1])
    // On a slow machine the outage lasts, and gets advice.
    return theirs.includes(reply.replace(/^(-CLUSTERDOWN [^:]*):[^\r]*/, '$1'))
      ? []
      : [{ request, reply, theirs }]
  })
  expect(odd).toEqual([])
  const codes = new Set(ours!.map(([, reply]) => /^-[A-Z]+/.exec(reply)?.[0]))
  expect([...codes]).toEqual(
    expect.arrayContaining(['-MOVED', '-ASK', '-TRYAGAIN', '-CROSSSLOT', '-CLUSTERDOWN']),
  )
})
