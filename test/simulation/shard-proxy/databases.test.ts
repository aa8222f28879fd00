/* Databases other than 0, each of which lives whole in one slot. */
import { expect, test } from 'vitest'
import { moveByKeys } from '../../../cli/jobs/cluster/legacy-move.ts'
import { slotOfDatabase } from '../../../shared/bytes/key-slot.ts'
import { idOf } from '../cluster/shards.ts'
import { startTool } from '../cluster/tool.ts'
import { VirtualClient } from '../world/client.ts'
import type { Machine } from '../world/machine.ts'
import { A, B, C, start, stringsOf } from './start.ts'

const SLOT = slotOfDatabase(1)
const UNDECLARED = "EVAL return(redis.call('INCR',ARGV[1]))"

function begin(directives: string[] = []) {
  const it = start('', directives)
  const home = it.scene.owner('1')!
  const other = it.scene.owner(A)!
  const keyspaceOf = (server: Machine) =>
    server.node.server.keyspace.databases.flatMap(({ index, table }) =>
      table.count > 0 ? `db${index}:${table.count}` : [],
    )
  /** The keys that each server of a shard has, hidden or not. */
  const keysAt = (server: Machine) => it.scene.nodesOf(it.scene.shardOf(server)).map(keyspaceOf).map(String)
  return { ...it, home, other, keysAt }
}

test('the slots of databases are fixed, because files and backups rest on them', () => {
  expect([1, 2, 3, 4, 15].map(slotOfDatabase)).toEqual([9842, 5649, 1584, 14039, 4178])
})

test('whatever needs one slot works with any keys, as on one server', () => {
  const it = begin()
  const client = it.connect(`SET ${A} zero`, 'SELECT 1')
  const replies = (...lines: string[]) => it.all(client, ...lines).map(each => each.replaceAll('\r\n', ' '))
  expect(replies(`MSET ${A} 1 ${B} 2`, `RENAME ${B} ${C}`, `MGET ${A} ${B} ${C}`, 'DBSIZE')).toEqual([
    '+OK',
    '+OK',
    '*3 $1 1 $-1 $1 2',
    ':2',
  ])
  const transaction = ['MULTI', `INCR ${A}`, `INCR ${B}`, 'DBSIZE', 'SELECT 1', 'EXEC']
  expect(replies(`WATCH ${A} ${B}`, ...transaction).at(-1)).toBe('*4 :2 :1 :3 +OK')
  expect(replies(`${UNDECLARED} 0 ${A}`, `${UNDECLARED} 1 ${A} ${C}`)).toEqual([':3', ':3'])
  expect(replies("EVAL return(#redis.call('KEYS','*')) 0", `COPY ${A} copy DB 1`)).toEqual([':3', ':1'])
  expect(replies(`RPUSH list ${A}`, 'SORT list BY nosort GET *').at(-1)).toBe('*1 $1 3')
  expect(replies('TS.ADD series 1 1 LABELS a b', 'TS.QUERYINDEX a=b').at(-1)).toBe('*1 $6 series')
  expect(stringsOf(client.ask('SCAN 0 COUNT 100 MATCH ?')).sort()).toEqual(['0', A, B, C].sort())
  const worker = it.connect('SELECT 1')
  worker.sendAtOnce(['BRPOP urgent later 0'])
  it.world.run(50)
  client.ask('LPUSH later job')
  it.world.runUntil(() => worker.replies.length > 0)
  expect(stringsOf(worker.replies[0]!)).toEqual(['later', 'job'])
  expect(client.ask('INFO keyspace')).toMatch(/db0:keys=1,.*db1:keys=6,/s)
  expect(replies('FLUSHDB', 'DBSIZE', 'RESET', `GET ${A}`)).toEqual(['+OK', ':0', '+RESET', '$4 zero'])
  expect(it.proxy.node.stats.redirects).toBe(0)
})

test('FLUSHALL reaches every shard from any database', () => {
  const it = begin()
  const client = it.connect(`SET ${A} 1`, 'SELECT 4', 'SET k 1', 'SELECT 1', 'SET k 1')
  expect(client.ask('FLUSHALL')).toBe('+OK')
  expect(client.ask('INFO keyspace')).not.toContain('keys=')
})

test('nothing can leave its database, and write where that one is not', () => {
  const it = begin()
  const client = it.connect('SELECT 1', 'SET k 1')
  expect(client.ask('SELECT 16')).toBe('-ERR DB index is out of range')
  for (const line of ['MOVE k 0', 'COPY k k DB 0', 'SWAPDB 0 1'])
    expect(client.ask(line)).toMatch(/not allowed in cluster mode/)
  expect(client.ask("EVAL redis.call('SELECT',0);redis.call('SET','k',1) 0")).toMatch(
    /cannot change the data/,
  )
  expect(it.all(client, 'MULTI', 'SELECT 0', 'SET k 2', 'EXEC').at(-1)).toMatch(/^-EXECABORT/)
  const direct = new VirtualClient(it.world, it.home.host)
  for (const line of ['CLIENT CAPA databases', 'SELECT 1', 'MULTI']) direct.ask(line)
  expect(direct.ask('SELECT 4')).toMatch(/cannot change the database/)
})

test('what works only in a database of its own says so, and INFO lists the databases in order', () => {
  const it = begin()
  const client = it.connect('SET b 1')
  expect(it.all(client, 'MULTI', 'DBSIZE', 'EXEC')[1]).toContain('Use a database other than 0')
  expect(client.ask("EVAL return(redis.call('KEYS','*')) 0")).toContain('Use a database other than 0')
  for (const db of [4, 3, 1]) it.connect(`SELECT ${db}`, 'SET k 1')
  expect(client.ask('INFO keyspace')!.match(/db\d/g)).toEqual(['db0', 'db1', 'db3', 'db4'])
})

test('a cluster client has only database 0, and one that knows better is redirected', () => {
  const it = begin()
  it.connect('SELECT 1', 'SET k 1')
  const [atHome, elsewhere] = [it.home, it.other].map(({ host }) => new VirtualClient(it.world, host))
  expect(atHome!.ask('SELECT 1')).toBe('-ERR SELECT is not allowed in cluster mode')
  expect(atHome!.ask(`CLUSTER COUNTKEYSINSLOT ${SLOT}`)).toBe(':1')
  for (const line of ['CLIENT CAPA databases', 'SELECT 1']) elsewhere!.ask(line)
  for (const line of [`SET ${A} 1`, 'DBSIZE', 'FLUSHDB', 'EVAL return(1) 0'])
    expect(elsewhere!.ask(line)).toBe(`-MOVED ${SLOT} ${it.home.host}:6379`)
})

test('in database 0 a script gets the same answer for an undeclared key at every shard', () => {
  const it = begin()
  for (const first of [A, B, C]) {
    const client = it.connect(`GET ${first}`)
    for (const line of [`${UNDECLARED} 0 ${B}`, `${UNDECLARED} 1 ${first}x ${B}`])
      expect(client.ask(line)).toMatch(
        new RegExp(`^-ERR Script attempted to access the key '${B}'.*/1 in the URL`),
      )
    expect(client.ask(`${UNDECLARED} 1 ${first} {${first}}count`)).toBe(':1')
  }
})

test('a database moves with its slot, with what happens to it meanwhile', () => {
  const it = begin()
  const client = it.connect('SET 1 zero', 'SELECT 2', 'SET stays 1', 'SELECT 1', 'SET flushed 1')
  const worker = it.connect('SELECT 1')
  worker.sendAtOnce(['BLPOP urgent later 0'])
  const direct = new VirtualClient(it.world, it.home.host)
  for (const line of ['CLIENT CAPA databases', 'SELECT 1']) direct.ask(line)
  it.beginMove('1', it.other)
  it.scene.reach(() => it.keysAt(it.other)[0]!.includes('db1'))
  expect(it.other.node.server.keyspace.databases[1]!.table).toMatchObject({ count: 1, shown: 0 })
  direct.sendAtOnce(['FLUSHDB', 'MULTI', `INCR ${A}`, `INCR ${B}`, 'EXEC', 'SELECT 0', 'APPEND 1 !'])
  it.scene.until(() => it.scene.job(it.home)?.state === 'success')
  expect(direct.replies.at(-1)).toBe(':5')
  expect(stringsOf(client.ask('KEYS *')).sort()).toEqual([A, B].sort())
  client.ask('LPUSH later job')
  it.world.runUntil(() => worker.replies.length > 0)
  expect(stringsOf(worker.replies[0]!)).toEqual(['later', 'job'])
  it.world.run(100)
  expect(it.keysAt(it.home)).toEqual(Array(3).fill('db2:1'))
  expect(it.keysAt(it.other)).toEqual(Array(3).fill('db0:1,db1:2'))
  expect(it.connect().ask('GET 1')).toBe('$5\r\nzero!')
})

test('what a failed migration has brought is deleted, and was never shown', () => {
  const it = begin()
  const client = it.connect('SELECT 1', 'SET k 1')
  const target = new VirtualClient(it.world, it.other.host)
  target.ask('PING')
  it.beginMove('1', it.other)
  it.scene.reach(() => it.keysAt(it.other)[0]!.includes('db1'))
  target.sendAtOnce(['FLUSHDB', 'INFO keyspace'])
  it.scene.until(() => it.scene.job(it.other)?.state === 'failed')
  it.world.runUntil(() => target.replies.length === 2)
  expect(target.replies[1]).not.toContain('db1')
  it.world.run(100)
  expect(it.keysAt(it.other)).toEqual(['', '', ''])
  expect(client.ask('GET k')).toBe('$1\r\n1')
})

test('it outlasts a failover, and a restart of its whole shard', () => {
  const it = begin()
  const client = it.connect('SELECT 1', 'INCR k')
  it.scene.ask(it.home, 'BGREWRITEAOF')
  it.world.run(500)
  it.home.kill()
  expect(it.all(client, 'INCR k')).toEqual([':2'])
  it.scene.heal()
  for (const server of it.scene.nodesOf(it.scene.shardOf(it.home))) server.kill()
  it.scene.heal()
  expect(it.all(client, 'INCR k')).toEqual([':3'])
})

test('a tool that knows only database 0 cannot open its slot, and ours moves it key by key', async () => {
  const it = begin()
  const client = it.connect('SET 1 zero', 'SELECT 1', `MSET ${A} 1 ${B} 2 1 one`)
  const migrating = `CLUSTER SETSLOT ${SLOT} MIGRATING ${idOf(it.other)}`
  expect(it.scene.ask(it.home, migrating)).toMatch(/^-ERR Slot 9842 holds database 1/)
  new VirtualClient(it.world, it.home.host).sendAtOnce(['CLIENT CAPA databases', migrating])
  it.world.run(50)
  expect(it.scene.ask(it.home, `CLUSTER GETKEYSINSLOT ${SLOT} 10`)).toMatch(/holds database 1/)
  client.sendAtOnce(['DBSIZE', `MGET ${A} 1`])
  it.world.run(300)
  expect(client.replies).toEqual([])
  let isDone = false
  const ids = [it.home, it.other].map(idOf)
  const moved = startTool(it.scene, async op => {
    const cluster = await op.cluster()
    const [from, to] = ids.map(id => cluster.nodes.find(node => node.id === id)!)
    await moveByKeys(op, cluster, from!, to!, SLOT)
  }).finally(() => (isDone = true))
  for (let steps = 0; steps < 5000 && !isDone; steps++) {
    it.world.run(1)
    await new Promise(setImmediate)
  }
  await moved
  it.world.runUntil(() => client.replies.length === 2)
  expect(client.replies).toEqual([':3', '*2\r\n$1\r\n1\r\n$3\r\none'])
  expect(it.keysAt(it.home)).toEqual(['', '', ''])
  expect(it.keysAt(it.other)).toEqual(Array(3).fill('db0:1,db1:3'))
})

test('FLUSHALL calls a migration off, although database 0 is empty', () => {
  const it = begin()
  const client = it.connect('SELECT 1', 'SET k 1')
  const source = new VirtualClient(it.world, it.home.host)
  source.ask('PING')
  it.beginMove('1', it.other)
  it.scene.reach(() => it.keysAt(it.other)[0]!.includes('db1'))
  source.sendAtOnce(['FLUSHALL'])
  it.scene.until(() => it.scene.job(it.home)!.isOver)
  expect(client.ask('GET k')).toBe('$-1')
})
