/* What a client of a cluster's URL sees while shards fail over and slots move. */
import { expect, test } from 'vitest'
import { idOf, slotOf } from '../cluster/shards.ts'
import { VirtualClient } from '../world/client.ts'
import { A, B, C, start, stringsOf } from './start.ts'

test('writes in flight count once through a failover, and other shards serve meanwhile', () => {
  const { connect, proxy, reasons, scene, world } = start()
  const [client, other] = [connect(`INCR ${B}`), connect(`INCR ${C}`, `GET ${B}`)]
  const primary = scene.owner(B)!
  world.network.cut(primary.host, proxy.host)
  client.sendAtOnce([`INCR ${B}`, `INCR ${B}`, `INCR ${A}`, `INCR ${B}`])
  world.run(30)
  primary.losePower()
  expect([other.ask(`INCR ${C}`), client.replies]).toEqual([':2', []])
  world.runUntil(() => client.replies.length === 4)
  expect([client.replies, proxy.node.stats.recoveredReplies, reasons()]).toEqual([
    [':2', ':3', ':1', ':4'],
    2,
    [],
  ])
})

test('a shard that stays down closes only the connections that wait for it', { tags: 'release' }, () => {
  const { connect, reasons, scene, world } = start('hold-timeout 3000')
  const [waiting, idle] = [connect(`GET ${B}`), connect(`GET ${A}`, `GET ${B}`)]
  for (const server of scene.nodesOf(1)) server.losePower()
  waiting.send(`GET ${B}`)
  world.run(10_000)
  expect([waiting.isClosed, reasons()]).toEqual([true, ['hold-timeout']])
  expect(['PING', 'CLIENT SETNAME x', `INCR ${A}`].map(line => idle.ask(line))).toEqual([
    '+PONG',
    '+OK',
    ':1',
  ])
})

test('a write does not begin before an earlier one to another shard is confirmed', () => {
  const { connect, proxy, scene, world } = start()
  const client = connect(`GET ${A}`, `GET ${B}`)
  const primary = scene.owner(A)!
  world.network.cut(proxy.host, primary.host)
  client.sendAtOnce([`SET ${A} job`, `LPUSH ${B} job`])
  world.run(200)
  expect(scene.ask(scene.owner(B)!, `LLEN ${B}`)).toBe(':0')
  world.network.heal()
  world.runUntil(() => client.replies.length === 2)
})

test('with pipeline-order slot it does', () => {
  const { connect, proxy, scene, world } = start('pipeline-order slot')
  const client = connect(`GET ${A}`, `GET ${B}`)
  world.network.cut(proxy.host, scene.owner(A)!.host)
  client.sendAtOnce([`SET ${A} job`, `LPUSH ${B} job`])
  world.run(200)
  expect([scene.ask(scene.owner(B)!, `LLEN ${B}`), client.replies]).toEqual([':1', []])
})

test.each(['FT.SEARCH i *', 'FT.AGGREGATE i * LOAD 1 @n'])('%s waits for writes to any shard', query => {
  const { connect, proxy, scene, world } = start('pipeline-order slot')
  const client = connect('FT.CREATE i SCHEMA n NUMERIC', `GET ${A}`, `GET ${B}`)
  world.network.cut(proxy.host, scene.owner(B)!.host)
  client.sendAtOnce([`HSET ${B} n 42`, query])
  world.run(200)
  world.network.heal()
  world.runUntil(() => client.replies.length === 2)
  expect(stringsOf(client.replies[1]!)).toContain('42')
})

test('a query waits for a shard without a quorum as MGET does, wherever it is answered', () => {
  const { connect, scene, world } = start()
  connect('FT.CREATE i SCHEMA n NUMERIC', `HSET ${B} n 42`, `TS.ADD {${B}}t 1 42 LABELS a b`)
  const clients = [A, B].flatMap(key => [connect(`EXISTS ${key}`), connect(`EXISTS ${key}`)])
  const primary = scene.owner(B)!
  const replicas = scene.servers.filter(each => each !== primary && scene.nodesOf(1).includes(each))
  scene.cut([primary], replicas)
  for (const replica of replicas) replica.pause(3600)
  world.run(600)
  for (const [i, client] of clients.entries())
    client.send(i % 2 === 0 ? 'FT.SEARCH i *' : 'TS.MRANGE - + FILTER a=b')
  world.run(3000)
  world.network.heal()
  world.runUntil(() => clients.every(({ isClosed, replies }) => isClosed || replies.length > 0))
  expect(clients.map(({ replies }) => replies[0])).toEqual(
    clients.map(() => expect.stringMatching(/^\*.*42/s)),
  )
})

test('after MOVED, later requests do not overtake', () => {
  const { connect, freezeMap, move, proxy, scene, world } = start()
  const client = connect(`SET ${A} 1`)
  const [source, stays] = [scene.owner(A)!, scene.keys[0]!]
  const thaw = freezeMap()
  move(A, scene.owner(B)!)
  client.sendAtOnce([`INCR ${A}`, `INCR ${stays}`])
  world.run(200)
  expect([scene.ask(source, `GET ${stays}`), proxy.node.stats.redirects > 0]).toEqual(['$-1', true])
  thaw()
  world.runUntil(() => client.replies.length === 2)
  expect(client.replies).toEqual([':2', ':1'])
})

test('a write in doubt does not follow its slot', () => {
  const { connect, move, proxy, scene, world } = start()
  const [client, source] = [connect(`GET ${A}`), scene.owner(A)!]
  world.network.cut(source.host, proxy.host)
  client.send(`INCR ${A}`)
  world.run(30)
  world.network.reject(proxy.host, source.host)
  move(A, scene.owner(C)!)
  world.run(50)
  world.network.heal()
  world.runUntil(() => client.replies.length > 0)
  expect(client.replies).toEqual([':1'])
})

test('with pipeline-order slot, a write does not overtake one that went to the former owner', () => {
  const { connect, move, proxy, scene, world } = start('pipeline-order slot')
  const client = connect(`GET ${A}`)
  world.network.cut(proxy.host, scene.owner(A)!.host)
  client.send(`INCR ${A}`)
  move(A, scene.owner(C)!)
  client.send(`INCR ${A}`)
  world.run(50)
  world.network.heal()
  world.runUntil(() => client.replies.length === 2)
  expect(client.replies).toEqual([':1', ':2'])
})

test('a blocked pop, an open transaction and a script follow their slot', () => {
  const { connect, move, reasons, scene, world } = start()
  const sha = stringsOf(connect().ask("SCRIPT LOAD return(redis.call('INCR',KEYS[1]))"))[0]
  const [popper, reader, watcher] = [connect(), connect(), connect(`WATCH {${A}}w`)]
  const writer = connect('MULTI', `EVALSHA ${sha} 1 ${A}`)
  popper.send(`BLPOP {${A}}list 0`)
  reader.send(`XREAD BLOCK 0 STREAMS {${A}}stream $`)
  world.run(20)
  move(A, scene.owner(B)!)
  expect([writer.ask(`INCR ${A}`), writer.ask('EXEC')]).toEqual(['+QUEUED', '*2\r\n:1\r\n:2'])
  for (const line of [`RPUSH {${A}}list x`, `XADD {${A}}stream 1-1 f v`]) writer.ask(line)
  world.run(20)
  expect([...popper.replies, ...reader.replies].map(each => stringsOf(each).at(-1))).toEqual(['x', 'v'])
  expect(['MULTI', `INCR ${A}`, 'EXEC'].map(line => watcher.ask(line)).at(-1)).toBe('*-1')
  expect(reasons()).toEqual([])
})

test('a blocked read of a series follows its slot', { tags: 'release' }, () => {
  const { connect, move, scene, world } = start()
  const writer = connect(`TS.ADD ${A} 1 1 LABELS a x`, `TS.ADD ${B} 1 1 LABELS b y`)
  const reader = connect()
  reader.send(`TS.READ ${A} $ BLOCK 0 2`)
  world.run(20)
  writer.ask(`TS.ADD ${A} 2 2`)
  expect(stringsOf(writer.ask('TS.QUERYLABELS LABELS'))).toEqual(['a', 'b'])
  move(A, scene.owner(B)!)
  writer.ask(`TS.ADD ${A} 3 3`)
  world.run(20)
  expect(reader.replies).toEqual([writer.ask(`TS.RANGE ${A} 2 +`)])
  expect(writer.ask(`TS.NRANGE 2 ${A} ${A} 3 3`)).toBe('*1\r\n*2\r\n:3\r\n*2\r\n+3\r\n+3')
  expect(writer.ask(`TS.NRANGE 2 ${A} ${B} - +`)).toMatch(/^-CROSSSLOT/)
})

test('a query by labels leaves out the copy that a failed move has left at its target', {
  tags: 'release',
}, () => {
  const { connect, scene } = start()
  const [source, target] = [scene.owner(A)!, scene.owner(B)!]
  const clients = [connect(`TS.ADD ${B} 1 1 LABELS a kept`), connect(), connect()]
  const direct = new VirtualClient(scene.world, target.host)
  const setSlot = `CLUSTER SETSLOT ${slotOf(A)}`
  const listed = (): string[] =>
    [...clients, direct].flatMap(client =>
      ['TS.QUERYINDEX a=(kept,copy)', 'TS.QUERYLABELS VALUES a'].flatMap(line => stringsOf(client.ask(line))),
    )
  const before = listed()
  expect(new Set(before)).toEqual(new Set([B, 'kept']))
  for (const line of [`${setSlot} IMPORTING ${idOf(source)}`, 'ASKING', `TS.CREATE ${A} LABELS a copy`])
    expect(direct.ask(line)).toBe('+OK')
  expect(listed()).toEqual(before)
  direct.ask(`${setSlot} STABLE`)
  expect(listed()).toEqual(before)
})

test('INFO names each module once', () => {
  const names = start()
    .connect()
    .ask('INFO modules')!
    .match(/(?<=^module:name=)\w+/gm)
  expect(names!.filter(name => name === 'search' || name === 'timeseries').sort()).toEqual([
    'search',
    'timeseries',
  ])
})

test('a scan misses no key of a slot that moves behind it, and its cursors have 14 digits at most', {
  tags: 'release',
}, () => {
  const { all, connect, move, scene } = start()
  const client = connect()
  const keys = [A, B, C].flatMap(tag => Array.from({ length: 300 }, (_, i) => `{${tag}}${i}`))
  all(client, ...keys.map(key => `SET ${key} 1`))
  const found = new Set<string>()
  let [cursor, calls] = ['0', 0]
  do {
    const [next, ...batch] = stringsOf(client.ask(`SCAN ${cursor} COUNT 20`))
    for (const key of batch) found.add(key)
    if (found.size > 400 && scene.shardOf(scene.owner(B)!) === 1)
      for (const key of [B, C]) move(key, scene.owner(A)!)
    cursor = next!
    expect(cursor.length).toBeLessThanOrEqual(14)
  } while (cursor !== '0' && ++calls < 200)
  expect([cursor, found.size]).toEqual(['0', keys.length])
})

test('DBSIZE and FLUSHALL wait for a map that is right', () => {
  const { connect, freezeMap, move, scene, world } = start()
  const client = connect(`SET ${A} 1`, `SET ${B} 1`)
  const thaw = freezeMap()
  move(A, scene.owner(C)!)
  client.sendAtOnce(['DBSIZE', 'FLUSHALL', `EXISTS ${A} ${B}`])
  world.run(200)
  expect(client.replies).toEqual([])
  thaw()
  world.runUntil(() => client.replies.length === 3)
  expect(client.replies).toEqual([':2', '+OK', ':0'])
})

test('requests follow ASK while a slot is moved key by key', () => {
  const { all, connect, scene } = start()
  const client = connect(`SET {${A}}gone 1`, `SET {${A}}here 1`)
  const [source, target] = [scene.owner(A)!, scene.owner(B)!]
  scene.openSlot()
  expect(scene.ask(source, `MIGRATE ${target.host} 6379 {${A}}gone 0 1000`)).toBe('+OK')
  const lines = ['gone', 'here', 'new', 'gone'].map(name => `INCR {${A}}${name}`)
  expect(all(client, ...lines, 'MULTI', lines[0]!, 'EXEC')).toEqual([
    ':2',
    ':2',
    ':1',
    ':3',
    '+OK',
    '+QUEUED',
    '*1\r\n:4',
  ])
  client.send(`MGET {${A}}gone {${A}}here`)
  scene.ask(source, `MIGRATE ${target.host} 6379 {${A}}here 0 1000`)
  for (const node of [target, source]) scene.demand(node, `CLUSTER SETSLOT ${slotOf(A)} NODE ${idOf(target)}`)
  scene.until(() => client.replies.length > 0)
  expect(stringsOf(client.replies[0]!)).toEqual(['4', '2'])
})

test('a client is idle only if it uses no shard', { tags: 'release' }, () => {
  const { connect, reasons, world } = start('', ['timeout 2'])
  const client = connect(`GET ${A}`)
  for (let i = 0; i < 5; i++) {
    world.run(1000)
    expect(client.ask(`GET ${B}`)).toBe('$-1')
  }
  world.run(4000)
  expect([client.isClosed, reasons()]).toEqual([true, ['server']])
})

test('a command that the nodes get after the start of the proxy is routed by its own rule', () => {
  const { connect, proxy, scene, world } = start()
  const client = connect(`SET ${A} 1`, `SET ${B} 1`, 'DBSIZE')
  for (const { node } of scene.servers) node.replication.wiring.engine.commands.rename('FLUSHALL', 'WIPE')
  const [replica] = scene.nodesOf(0).toReversed()
  scene.cut([replica], [proxy])
  world.run(5000)
  world.network.heal()
  world.run(5000)
  expect([client.ask('WIPE'), client.ask('DBSIZE')]).toEqual(['+OK', ':0'])
})

test('the copy that a failed move has left at its target is not listed or counted', () => {
  const { all, connect, scene } = start()
  const [source, target] = [scene.owner(A)!, scene.owner(B)!]
  const client = connect(`SET ${A} 1`)
  const setSlot = `CLUSTER SETSLOT ${slotOf(A)}`
  scene.demand(target, `${setSlot} IMPORTING ${idOf(source)}`)
  const direct = new VirtualClient(scene.world, target.host)
  for (const line of ['ASKING', `SET ${A} copy`, `${setSlot} STABLE`]) expect(direct.ask(line)).toBe('+OK')
  expect(all(client, 'KEYS *', 'DBSIZE')).toEqual([`*1\r\n$1\r\n${A}`, ':1'])
  expect([...all(client, `DEL ${A}`, 'RANDOMKEY'), direct.ask('DBSIZE')]).toEqual([':1', '$-1', ':1'])
})
