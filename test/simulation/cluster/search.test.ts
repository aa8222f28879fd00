/* Search across the shards of a cluster: every node answers as one server with all documents would. */
import { expect, test } from 'vitest'
import { commandsOf } from '../../../cli/jobs/check/configuration.ts'
import { Traffic } from '../../../cli/jobs/check/shards/traffic.ts'
import { floats, objectOf, parsed, SearchRoom } from '../../unit/commands/search/search-room.ts'
import { slowDown } from '../documents/workload.ts'
import { VirtualClient } from '../world/client.ts'
import type { Machine } from '../world/machine.ts'
import { clusterOf, idOf, PORT, Shards, slotOf } from './shards.ts'

const CREATE =
  'FT.CREATE i PREFIX 1 d SCHEMA g TAG n NUMERIC v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2'
const NEAR = `PARAMS 2 q ${floats(81.25)} DIALECT 2`
const QUERIES = [
  'FT.SEARCH i @g:{a|b} SORTBY n DESC LIMIT 3 7',
  'FT.SEARCH i * LIMIT 0 0',
  `FT.SEARCH i @g:{a}=>[KNN\t4\t@v\t$q] SORTBY n RETURN 1 __v_score ${NEAR}`,
  'FT.AGGREGATE i * FILTER @n>4 SORTBY 1 @n LOAD 1 __key LIMIT 1 100',
  'FT.AGGREGATE i * GROUPBY 1 @g REDUCE COUNT 0 REDUCE AVG 1 n REDUCE QUANTILE 2 n 0.5 SORTBY 1 @g',
  'FT.AGGREGATE i * LOAD 1 none APPLY 1/(@n-3) AS x SORTBY 2 @x DESC MAX 2',
  `FT.AGGREGATE i *=>[KNN\t3\t@v\t$q] GROUPBY 0 REDUCE SUM 1 n ${NEAR}`,
  'FT.TAGVALS i g',
  'FT.AGGREGATE i @g:{a} WITHCOUNT LIMIT 0 2',
  'FT.HYBRID i SEARCH @g:{a} SCORER DOCSCORE VSIM @v $q KNN 2 K 30 COMBINE LINEAR 2 WINDOW 30 ' +
    `SORTBY 1 @n LIMIT 0 99 PARAMS 2 q ${floats(81.25)}`,
]
/** A third of the documents are in one slot, which the tests move. */
const KEYS = Array.from({ length: 36 }, (_, n) => (n % 3 === 0 ? `d{moving}${n}` : `d${n}`))
const SLOT = slotOf('moving')
/** Requests are split at blanks, and these vectors have no such byte. */
const writeOf = (key: string, n: number) => `HSET ${key} g ${'abcd'[n % 4]} n ${n} v ${floats(n + 64.375)}`
const single = new SearchRoom().load(CREATE, ...KEYS.map(writeOf))
const EXPECTED = QUERIES.map(query => single.ask(query)).map(reply =>
  reply.at(-2) === 'execution_time' ? reply.with(-1, expect.any(String)) : reply,
)

class Searched extends Shards {
  constructor(seed: number, servers: number, ...directives: string[]) {
    super(seed, { shards: 3, servers, nodeTimeoutMs: 1000, directives: ['appendonly yes', ...directives] })
    this.form()
  }

  say(server: Machine, ...lines: string[]) {
    const client = new VirtualClient(this.world, server.host)
    const replies = lines.map(line => parsed(`${client.ask(line)}\r\n`))
    client.close()
    return lines.length === 1 ? replies[0] : replies
  }

  fill(): this {
    this.demand(this.servers.at(-1)!, CREATE)
    for (const [n, key] of KEYS.entries()) this.ask(this.owner(key)!, writeOf(key, n))
    return this
  }

  expectAnswers(server: Machine): void {
    const [info, ...replies] = this.say(server, 'FT.INFO i', ...QUERIES)
    expect([objectOf(info).num_docs, ...replies]).toEqual([KEYS.length, ...EXPECTED])
  }

  lists(): string[] {
    return this.servers
      .filter(({ isReady }) => isReady)
      .map(server => this.say(server, 'FT._LIST').sort().join())
  }

  restart(server: Machine): void {
    server.boot()
    this.until(() => server.isReady)
  }

  /** Clients at all primaries repeat the queries until `isDone`. Returns the number of replies. */
  queryUntil(isDone: () => boolean): number {
    const clients = this.servers.slice(0, 3).map(({ host }) => new VirtualClient(this.world, host))
    let asked = 0
    for (; !isDone(); asked += clients.length) {
      const at = clients.map((_, i) => (asked + i) % QUERIES.length)
      for (const [i, client] of clients.entries()) client.send(QUERIES[at[i]!]!)
      this.world.runUntil(() => clients.every(({ replies }) => replies.length > 0))
      expect(clients.map(({ replies }) => parsed(`${replies.shift()}\r\n`))).toEqual(at.map(i => EXPECTED[i]))
    }
    return asked
  }
}

test('the field in which FT.ADD puts a score reaches all nodes', () => {
  const shards = new Searched(1, 6).fill()
  shards.demand(shards.owner('dx')!, 'FT.ADD i dx 0.5 FIELDS g added')
  const query = 'FT.SEARCH i @g:{added} WITHSCORES SCORER DOCSCORE'
  shards.settle()
  for (const server of shards.servers)
    expect(shards.say(server, query)).toEqual([1, 'dx', '0.5', ['g', 'added']])
})

test('definitions and results survive a failover and a slot move, with quorum writes', {
  tags: 'release',
}, () => {
  const shards = new Searched(1, 9, 'quorum-writes receipt')
  const { servers, world } = shards
  world.run(2000)
  shards.fill()
  shards.demand(servers[4]!, 'FT.ALIASADD current i')
  expect(shards.say(servers[4]!, 'FT.SEARCH current * LIMIT 0 0')).toEqual([KEYS.length])
  const old = shards.owner('moving')!
  const other = servers.find(server => shards.primaryOf(server) === server && server !== old)!
  // The first query must arrive before the cluster is known to be down.
  shards.isolate(old)
  world.time.after(10, () => {
    old.kill()
    world.network.heal()
  })
  shards.expectAnswers(other)
  const move = `CLUSTER MIGRATESLOTS SLOTSRANGE ${SLOT} ${SLOT} NODE ${idOf(other)}`
  shards.demand(shards.owner('moving')!, move)
  shards.until(() => shards.owner('moving') === other)
  shards.restart(old)
  shards.settle()
  for (const server of [old, other]) shards.expectAnswers(server)
  expect(shards.say(old, 'FT.SEARCH current * LIMIT 0 0')).toEqual([KEYS.length])
})

const SEEDS = Array.from({ length: Number(process.env.SEARCH_SEEDS ?? 1) }, (_, at) => at + 1)

test.each(SEEDS)('no document is missing or twice while its slot moves, in both ways (%i)', seed => {
  const shards = new Searched(seed, 3).fill()
  const source = shards.owner('moving')!
  const target = shards.servers.find(server => server !== source)!
  for (const server of shards.servers) slowDown(server.node)
  const moved = KEYS.filter(key => slotOf(key) === SLOT)
  shards.command(
    [target, `CLUSTER SETSLOT ${SLOT} IMPORTING ${idOf(source)}`],
    [source, `CLUSTER SETSLOT ${SLOT} MIGRATING ${idOf(target)}`],
    ...moved.map((key): [Machine, string] => [source, `MIGRATE ${target.host} ${PORT} ${key} 0 1000`]),
    [target, `CLUSTER SETSLOT ${SLOT} NODE ${idOf(target)}`],
    [source, `CLUSTER SETSLOT ${SLOT} NODE ${idOf(target)}`],
  )
  const isAt = (owner: Machine) => () =>
    shards.servers.every(server => clusterOf(server).topology.owner(SLOT)?.id === idOf(owner))
  expect(shards.queryUntil(isAt(target))).toBeGreaterThan(0)
  shards.command([target, `CLUSTER MIGRATESLOTS SLOTSRANGE ${SLOT} ${SLOT} NODE ${idOf(source)}`])
  expect(shards.queryUntil(isAt(source))).toBeGreaterThan(0)
  shards.expectAnswers(target)
})

/** The slot is open, and no key has moved. Returns its source, its target and the third node. */
function openSlot(shards: Searched): Machine[] {
  const source = shards.owner('moving')!
  const [target, third] = shards.servers.filter(server => server !== source)
  shards.demand(target!, `CLUSTER SETSLOT ${SLOT} IMPORTING ${idOf(source)}`)
  shards.demand(source, `CLUSTER SETSLOT ${SLOT} MIGRATING ${idOf(target!)}`)
  return [source, target!, third!]
}

test('the total agrees with the results, whenever a document changes during a query of an open slot', () => {
  const shards = new Searched(5, 3).fill()
  const { world } = shards
  const [source, target, third] = openSlot(shards)
  const [writer, reader] = [source!, third!].map(({ host }) => new VirtualClient(world, host))
  slowDown(source!.node)
  for (const closes of [false, true]) {
    for (let ms = 0; ms < 16; ms++) {
      shards.demand(source!, `CLUSTER SETSLOT ${SLOT} MIGRATING ${idOf(target!)}`)
      writer!.ask(`HSET ${KEYS[0]} g x`)
      reader!.send('FT.SEARCH i @g:{x} NOCONTENT')
      world.run(ms / 4 + (closes ? 2 : 5))
      // Then the source does not claim the slot, and is asked again.
      if (closes) writer!.ask(`CLUSTER SETSLOT ${SLOT} STABLE`)
      world.run(closes ? 10 : 0)
      writer!.ask(`HSET ${KEYS[0]} g y`)
      world.runUntil(() => reader!.replies.length > 0)
      expect([[0], [1, KEYS[0]]]).toContainEqual(parsed(`${reader!.replies.shift()}\r\n`))
    }
  }
})

test('a copy that MIGRATE has left at the target does not take the place of the key', () => {
  const shards = new Searched(6, 3).fill()
  const [source, target, third] = openSlot(shards)
  shards.demand(source!, `MIGRATE ${target!.host} ${PORT} ${KEYS[0]} 0 1000 COPY`)
  shards.ask(source!, `HSET ${KEYS[0]} n -1`)
  expect(shards.say(third!, 'FT.SEARCH i @n:[-1\t0] RETURN 1 n')).toEqual([1, KEYS[0], ['n', '-1']])
})

test('a query fails if its index is dropped between two of its rounds', () => {
  const shards = new Searched(7, 3).fill()
  const { world } = shards
  const [source, target] = openSlot(shards)
  const reader = new VirtualClient(world, target!.host)
  source!.pause(200)
  reader.send('FT.SEARCH i @g:{a}')
  world.run(20)
  expect(shards.say(target!, 'MULTI', 'FT.DROPINDEX i', 'EXEC').at(-1)).toEqual(['OK'])
  world.runUntil(() => reader.replies.length > 0)
  expect(reader.replies).toEqual(['-ERR The index was dropped or its data replaced while the query ran'])
})

test('queries find two primaries that have exchanged their addresses', { tags: 'release' }, () => {
  const shards = new Searched(8, 3).fill()
  const [a, b, c] = shards.servers as [Machine, Machine, Machine]
  const query = 'FT.SEARCH i * LIMIT 0 0'
  for (const server of [b, c]) server.kill()
  shards.readdress(
    new Map([
      [b, c.host],
      [c, b.host],
    ]),
  )
  // It connects to the addresses that it knows, before the bus has brought the new ones.
  shards.world.run(10)
  for (const server of [b, c]) server.boot()
  shards.say(a, query)
  shards.settle()
  expect(shards.say(a, query)).toEqual([KEYS.length])
})

test('all primaries have a change when its reply comes; a returning or new one catches up', () => {
  const shards = new Searched(2, 3, 'cluster-require-full-coverage no').fill()
  const [a, b, c] = shards.servers as [Machine, Machine, Machine]
  shards.demand(a, 'FT.CREATE gone SCHEMA t TAG')
  expect([shards.lists(), shards.say(b, CREATE)]).toEqual([Array(3).fill('gone,i'), '-Index already exists'])
  shards.world.run(1100)
  c.kill()
  expect(shards.say(b, 'FT.DROPINDEX gone', 'FT.ALTER i SCHEMA ADD n AS m NUMERIC')).toEqual(['OK', 'OK'])
  expect(shards.say(a, 'FT.SEARCH i *')).toMatch(
    `-TRYAGAIN The shard at ${c.host}:${PORT} cannot answer: it is down`,
  )
  const added = shards.addServer()
  shards.restart(c)
  shards.restart(added)
  shards.demand(added, `CLUSTER MEET ${a.host} ${PORT}`)
  shards.until(() => shards.lists().every(list => list === 'i'), 5000)
  shards.settle()
  expect(shards.say(added, 'FT.SEARCH i @m:[0\t9] LIMIT 0 0')).toEqual([10])

  // On a node without slots a flush drops nothing elsewhere.
  shards.demand(added, 'FLUSHALL')
  shards.world.run(1500)
  expect(shards.lists()).toEqual(Array(4).fill('i'))
  // Tests begin like this. The drop that a clock ahead has stamped must not undo the new index.
  c.skewMs += 60_000
  for (const server of [a, b, c]) shards.demand(server, 'FLUSHALL')
  shards.demand(a, CREATE)
  shards.world.run(1500)
  expect(shards.lists()).toEqual(Array(4).fill('i'))
})

test.each(['FLUSHALL', 'FLUSHDB'])('%s drops the indexes only when it has come to every shard', flush => {
  const shards = new Searched(1, 6).fill()
  const [a, b, c] = shards.servers as [Machine, Machine, Machine]
  const count = (server: Machine) => shards.say(server, 'FT.SEARCH other * LIMIT 0 0')[0]
  const outside = (...flushed: Machine[]) => KEYS.filter(key => !flushed.includes(shards.owner(key)!))
  shards.demand(b, 'FT.ALIASADD other i')
  shards.demand(a, flush)
  shards.world.run(1500)
  expect(shards.servers.map(count)).toEqual(Array(6).fill(outside(a).length))
  const digests = shards.servers.map(({ node }) => node.server.metadata.digest())
  expect(digests.slice(3)).toEqual(digests.slice(0, 3))

  // A shard that has been filled again since its flush needs them too.
  shards.ask(a, writeOf(KEYS.find(key => shards.owner(key) === a)!, 0))
  shards.world.run(10_000)
  for (const server of [b, c]) shards.demand(server, flush)
  expect(count(c)).toBe(1)
  shards.demand(a, flush)
  expect(shards.lists().slice(0, 3)).toEqual(['', '', ''])

  // Those flushes were before this definition. Its shard's file has it after a further one.
  shards.demand(b, CREATE)
  shards.demand(a, flush)
  shards.world.run(1500)
  shards.isolate(a)
  a.kill()
  shards.restart(a)
  expect(shards.lists()).toEqual(Array(6).fill('i'))
})

test('a writable replica takes definitions only from its stream', () => {
  const shards = new Searched(3, 4, 'replica-read-only no')
  const drop = JSON.stringify([{ kind: 'index', name: 'i', value: null, stamp: '1'.repeat(24) }])
  expect(shards.say(shards.servers[3]!, `REPLCONF SEARCH-MERGE ${drop}`)).toMatch(/^-READONLY/)
})

test('key patterns, pages, cursors, transactions, and dropping documents', () => {
  const shards = new Searched(3, 4).fill()
  const [a, b, , replica] = shards.servers as Machine[]
  const few = 'ACL SETUSER few on nopass +@all ~d1* %R~d2*'
  for (const server of [a!, replica!]) shards.demand(server, few)
  const [, ...seen] = shards.say(replica!, 'AUTH few x', 'FT.SEARCH i * LIMIT 0 0', 'FT.INFO i')
  const allowed = KEYS.filter(key => /^d[12]/.test(key)).length
  expect([seen[0], objectOf(seen[1]).num_docs]).toEqual([[allowed], allowed])

  const [counted, [, profiles]] = shards.say(a!, 'FT.PROFILE i SEARCH QUERY @n:[0\t9] LIMIT 0 0')
  const found = profiles.map(each => objectOf(each)['Result processors profile'][0].at(-1))
  expect([counted, found.length, found[0] + found[1] + found[2]]).toEqual([[10], 3, 10])

  const large = 'x'.repeat(20_000)
  const [first, id] = shards.say(a!, `FT.AGGREGATE i * APPLY $x AS x WITHCURSOR COUNT 30 PARAMS 2 x ${large}`)
  const [rest] = shards.say(a!, `FT.CURSOR READ i ${id}`)
  expect([...first.slice(1), ...rest.slice(1)]).toEqual(KEYS.map(() => ['x', large]))
  expect(shards.say(a!, 'FT.AGGREGATE i * APPLY @g+1')).toBe('-Could not convert value to a number')
  expect(shards.say(a!, 'MULTI', 'FT.SEARCH i *', 'FT.ALIASADD j i', 'EXEC').at(-1)).toEqual([
    '-ERR FT.SEARCH asks all shards, so it cannot run in a transaction or script',
    'OK',
  ])

  expect(shards.say(a!, 'AUTH few x', 'FT.DROPINDEX i DD')[1]).toMatch(/^-NOPERM/)
  shards.demand(b!, 'FT.DROPINDEX j DD')
  shards.world.run(50)
  expect([shards.lists(), shards.servers.map(server => shards.say(server, 'DBSIZE'))]).toEqual([
    ['', '', '', ''],
    [0, 0, 0, 0],
  ])
})

test('a shard that refuses our login is named, and only nodes may ask for parts', () => {
  const shards = new Searched(4, 3)
  const [a, b] = shards.servers as [Machine, Machine]
  shards.say(b, 'ACL SETUSER app on nopass +replconf', 'CONFIG SET requirepass hush')
  shards.demand(a, CREATE)
  expect(shards.say(a, 'FT.SEARCH i *')).toMatch(
    `-ERR The shard at ${b.host}:${PORT} cannot answer: it refuses masteruser`,
  )
  expect(shards.say(b, 'AUTH app x', 'REPLCONF SEARCH-VERSIONS "0"')[1]).toMatch(
    /^-NOPERM REPLCONF SEARCH-VERSIONS is only/,
  )
  expect(shards.say(a, 'REPLCONF SEARCH-ASK {}', 'REPLCONF SEARCH-CHANGE ["FLUSHALL","SYNC"]')).toEqual([
    '-ERR REPLCONF SEARCH-ASK: not a request of a node',
    '-ERR This is no change of an index',
  ])
  shards.world.run(200)
  shards.demand(a, 'CONFIG SET masterauth hush')
  expect(shards.say(a, 'FT.SEARCH i *')).toEqual([0])
  expect(a.log.join()).toContain(`the primary ${b.host}:${PORT} takes no indexes`)
})

test('synonyms and dictionaries reach all shards, and corrections come from all', () => {
  const cluster = new Searched(1, 4)
  const [primary, replica] = [cluster.servers[0]!, cluster.servers.at(-1)!]
  expect(cluster.say(primary, 'FT.CREATE i SCHEMA t TEXT', 'FT.DICTADD d cut cub')).toEqual(['OK', 2])
  expect(cluster.say(replica, 'FT.SYNUPDATE i g mug cup', 'FT.DICTDEL d cub', 'FT.DICTADD d cut')).toEqual([
    'OK',
    1,
    0,
  ])
  for (const [key, word] of Object.entries({ a: 'cup', b: 'cup', c: 'cue', d: 'jug' }))
    cluster.demand(cluster.owner(key)!, `FT.ADD i ${key} 1 FIELDS t ${word}`)
  cluster.world.run(100)
  for (const server of cluster.servers) {
    const replies = cluster.say(
      server,
      'FT.SYNDUMP i',
      'FT.SPELLCHECK i cux|jug TERMS INCLUDE d',
      'FT.SEARCH i jug HIGHLIGHT',
    )
    expect(replies.map(reply => reply.flat(3).join(' '))).toEqual([
      'mug g cup g',
      'TERM cux 0.5 cup 0.25 cue 0 cut',
      '1 d t <b>jug</b>',
    ])
  }
  expect(cluster.say(replica, 'FT.SUGADD s tea 1')).toMatch(/^-MOVED/)
  for (const server of cluster.servers.slice(0, 3)) cluster.say(server, 'FLUSHALL')
  cluster.until(() => cluster.say(replica, 'FT.DICTDUMP d').length === 0)
})

test('a dictionary takes many words in batches, through a pause and with a shard down', () => {
  const cluster = new Searched(1, 4)
  const [a, b, c, replica] = cluster.servers as [Machine, Machine, Machine, Machine]
  const words = Array.from({ length: 600 }, (_, n) => `w${n}`).join(' ')
  const sizeAt = (server: Machine) => server.node.search.indexes.lexicon.dictionary('d')?.size ?? 0
  expect(cluster.say(a, `FT.DICTADD d ${words} ${'x'.repeat(1025)}`)).toMatch(/at most 1024 bytes/)
  expect(sizeAt(a)).toBe(0)
  const [writer, other] = [a, a].map(({ host }) => new VirtualClient(cluster.world, host))
  for (const client of [writer, other]) client.ask('PING')
  writer.send(`FT.DICTADD d ${words}`)
  cluster.world.runUntil(() => sizeAt(a) > 0, 1000)
  other.ask('CLIENT PAUSE 200 WRITE')
  cluster.world.run(400)
  expect(writer.replies.at(-1)).toMatch(/^-TRYAGAIN Writes have stopped/)
  const left = 600 - sizeAt(a)
  expect(cluster.say(replica, `FT.DICTADD d ${words} w0`)).toBe(left)
  expect(cluster.servers.map(sizeAt)).toEqual([600, 600, 600, 600])
  c.kill()
  expect(cluster.say(b, `FT.DICTDEL d ${words}`)).toBe(600)
  cluster.restart(c)
  cluster.until(() => cluster.servers.every(server => sizeAt(server) === 0))
})

test('only one batch of words waits for a shard that is silent', () => {
  const cluster = new Searched(1, 3)
  const [a, , c] = cluster.servers as [Machine, Machine, Machine]
  for (const server of cluster.servers) cluster.demand(server, 'CONFIG SET cluster-node-timeout 15000')
  const writer = new VirtualClient(cluster.world, a.host)
  writer.ask('PING')
  c.pause(4000)
  writer.send(`FT.DICTADD d ${Array.from({ length: 600 }, (_, n) => `w${n}`).join(' ')}`)
  cluster.world.run(1900)
  expect(writer.replies.at(-1)).toMatch(/^:600/)
  cluster.until(() => c.node.search.indexes.lexicon.dictionary('d')?.size === 600)
})

test('holdfast check --shards names just the searches that a node refuses in a transaction or script', () => {
  const [shards, commands] = [new Searched(1, 3), commandsOf('server')]
  const requests = ['FT.DROPINDEX i DD', 'FT._DROPINDEXIFX i dd', 'FT.DROP i KEEPDOCS', 'TS.QUERYINDEX a=b']
  requests.push('TS.MGET FILTER a=b', 'TS.MRANGE - + FILTER a=b', 'TS.MREVRANGE - + FILTER a=b')
  for (const entry of commands.byName.values()) {
    if (!/^_?ft\./.test(entry.name) || entry.keys.any) continue
    const argc = [1, 2, 3, 4, 5, 6, 7, 8].find(count => entry.takes(count))!
    requests.push(entry.name + ' i'.repeat(argc - 1))
  }
  const refused = requests.filter(request =>
    /in a transaction or script/.test(String(shards.say(shards.servers[0]!, 'MULTI', request, 'EXEC'))),
  )
  const isNamed = (...lines: [from: string, request: string][]): boolean => {
    const traffic = new Traffic(commands)
    for (const [from, request] of lines) traffic.hear({ db: 0, from, words: request.split(' ') })
    traffic.end()
    return traffic.refused.size > 0
  }
  expect(refused).toContain('ft.search i i')
  expect(requests.filter(each => isNamed(['a:1', 'MULTI'], ['a:1', each], ['a:1', 'EXEC']))).toEqual(refused)
  expect(requests.filter(each => isNamed(['a:1', 'EVAL source 0'], ['lua', each]))).toEqual(refused)
  expect(requests.filter(each => isNamed(['a:1', each]))).toEqual([])
})

test('shapes, and the cursors of FT.HYBRID, cover all shards', () => {
  const shards = new Searched(1, 3).fill()
  const node = shards.servers[1]!
  shards.demand(node, 'FT.ALTER i SCHEMA ADD s GEOSHAPE FLAT')
  for (const [n, key] of KEYS.entries()) shards.ask(shards.owner(key)!, `HSET ${key} s POINT(${n}\t1)`)
  const within = '@s:[WITHIN\t$p] DIALECT 2 PARAMS 2 p POLYGON((0\t0,20\t0,20\t2,0\t2))'
  expect(shards.say(node, `FT.SEARCH i ${within} LIMIT 0 0`)).toEqual([19])
  const hybrid = `FT.HYBRID i SEARCH @g:{a} VSIM @v $q KNN 2 K 5 LOAD 1 @n WITHCURSOR PARAMS 2 q ${floats(81.25)}`
  const { SEARCH, VSIM } = objectOf(shards.say(node, hybrid))
  const rowsOf = (id: number) => shards.say(node, `FT.CURSOR READ i ${id}`)[0].slice(1)
  expect(rowsOf(SEARCH)).toHaveLength(9)
  expect(rowsOf(VSIM).map(([, n]) => n)).toEqual(['17', '16', '18', '15', '19'])
})
