/* Sessions that share a trunk and a transaction of the log stay apart in all other ways. */
import { expect, test } from 'vitest'
import { VirtualClient } from '../world/client.ts'
import { start } from './start.ts'

type Scene = ReturnType<typeof start>

/** The primary's ends of its connections with the proxy. */
function trunks({ world, servers, proxy }: Scene) {
  return [...world.network.sockets].filter(
    ({ life, remoteHost }) => life.host === servers[0].host && remoteHost === proxy.host,
  )
}

/** The primary gets the requests in one read, in this order. */
function inOneRead(it: Scene, requests: [VirtualClient, string][]): void {
  const { world } = it
  const [trunk] = trunks(it)
  world.network.splitsPackets = false
  trunk.pause(true)
  for (const [client, line] of requests) {
    client.send(line)
    world.run(2)
  }
  trunk.pause(false)
  world.run(30)
}

const connectMany = (it: Scene, length: number) => Array.from({ length }, () => it.connect())
const transactions = (it: Scene) =>
  Number(/cmdstat_exec:calls=(\d+)/.exec(it.ask('INFO commandstats', it.servers[1])!)?.[1] ?? 0)

test('the writes of one read are one transaction, and each session recovers its own reply', () => {
  const it = start()
  const clients = connectMany(it, 6)
  const [x, y] = ['x', 'y'].map(letter => letter.repeat(1000))
  it.ask(`RPUSH list ${x} ${y}`)
  clients[5].ask('SELECT 2')
  const before = transactions(it)
  it.world.network.cut(it.servers[0].host, it.proxy.host)
  const lines = ['INCR n', 'LPOP list', 'GET none', 'LPOP list', 'INCR n', 'INCR n']
  inOneRead(
    it,
    lines.map((line, i) => [clients[i], line]),
  )
  expect([trunks(it).length, transactions(it) - before]).toEqual([1, 1])
  it.failOver()
  expect(clients.flatMap(({ replies }) => replies)).toEqual([
    ':1',
    `$1000\r\n${x}`,
    '$-1',
    `$1000\r\n${y}`,
    ':2',
    ':1',
  ])
})

test.each(['DBSIZE', 'EVAL return 1 k'])('%s runs outside the transaction of other sessions', line => {
  const it = start()
  const [first, second, third] = connectMany(it, 3)
  const before = transactions(it)
  inOneRead(it, [
    [first, 'INCR n'],
    [second, line],
    [third, 'INCR n'],
  ])
  expect([transactions(it) - before, third.replies]).toEqual([2, [':2']])
})

test('a read waits for the whole transaction of the write that it shows', () => {
  const it = start()
  const [writer, reader] = connectMany(it, 2)
  const [primary, ...replicas] = it.servers
  const { confirmation, replicationLog } = primary.node.server
  for (const { host } of replicas) it.world.network.cut(primary.host, host)
  const { end } = replicationLog
  inOneRead(it, [
    [writer, 'INCR n'],
    [reader, 'GET n'],
  ])
  // As if the leader's own file had MULTI and INCR, but not the record.
  confirmation.commit.advance(end + 80)
  it.world.run(5)
  expect([writer.replies, reader.replies]).toEqual([[], []])
})

test('a client that is blocked, and one that does not read, delay no other', () => {
  const it = start()
  const [other, blocked, slow] = connectMany(it, 3)
  const socket = [...it.world.network.sockets].findLast(({ life }) => life.host === 'client')!
  other.ask('SETRANGE k 99999 x')
  blocked.send('BLPOP list 0')
  socket.pause(true)
  for (let n = 0; n < 30; n++) slow.send('GET k')
  it.world.run(100)
  expect(other.ask('INCR n')).toBe(':1')
  expect(it.ask('CLIENT LIST')!.match(/omem=\d{7}/g)).toHaveLength(1)
  socket.pause(false)
  it.world.runUntil(() => slow.replies.length === 30)
})

test('behind a proxy without a login, each client has its own rights and an address to be killed by', () => {
  const it = start()
  const admin = new VirtualClient(it.world, it.servers[0].host)
  admin.ask('ACL SETUSER reader on >secret +get ~*')
  admin.ask('ACL SETUSER default -proxy')
  const [reader, killed, other] = [it.connect('AUTH reader secret'), it.connect(), it.connect()]
  const addr = / addr=(\S+)/.exec(killed.ask('CLIENT INFO')!)![1]
  expect(addr).toMatch(`${it.proxy.host}:`)
  expect(admin.ask(`CLIENT KILL ADDR ${addr}`)).toBe(':1')
  expect(reader.ask('INCR n')).toMatch('NOPERM')
  expect([killed.ask('INCR n'), other.ask('INCR n'), trunks(it).length]).toEqual([null, ':1', 1])
})

test('each session takes one place of maxclients, and gives it back', () => {
  const it = start()
  const admin = new VirtualClient(it.world, it.servers[0].host)
  it.world.run(3000)
  admin.ask(`CONFIG SET maxclients ${it.servers[0].node.server.clients.byId.size + 2}`)
  for (let round = 0; round < 3; round++) {
    const clients = connectMany(it, 2)
    expect(clients.map(client => client.ask('PING'))).toEqual(['+PONG', '+PONG'])
    expect(new VirtualClient(it.world, it.proxy.host).ask('PING')).toMatch('max number of clients')
    for (const client of clients) client.close()
    it.world.run(10)
  }
})

test('a trunk that has gone silent keeps its sessions, and new ones get another', () => {
  const it = start()
  const old = it.connect()
  const [silent] = trunks(it)
  silent.pause(true)
  expect(new VirtualClient(it.world, it.proxy.host).ask('INCR n')).toBe(':1')
  silent.pause(false)
  expect(old.ask('INCR n')).toBe(':2')
  old.close()
  it.world.run(3100)
  expect([silent.isClosed, trunks(it).length, it.proxy.node.stats.resumptions]).toEqual([true, 1, 0])
})

test('a server that was full gets a trunk when it has room again', () => {
  const it = start()
  const admin = new VirtualClient(it.world, it.servers[0].host)
  admin.ask('CONFIG SET maxclients 1')
  expect(new VirtualClient(it.world, it.proxy.host).ask('PING')).toMatch('max number of clients')
  admin.ask('CONFIG SET maxclients 100')
  connectMany(it, 5)
  expect(trunks(it)).toHaveLength(2)
})

test('only the first request of a socket makes a trunk', () => {
  const it = start()
  const direct = new VirtualClient(it.world, it.servers[0].host)
  direct.ask('PING')
  for (const client of [direct, new VirtualClient(it.world, it.proxy.host)])
    expect(client.ask('PROXY TRUNK')).toMatch('must be the first request')
})

test.each(['PING', 'QUIT', 'BLPOP list 0'])(
  'a session that ends after %s leaves no entry on any server',
  line => {
    const it = start()
    const entries = () => it.servers.map(({ node }) => node.server.sessionTable.entries.size)
    const client = it.connect('INCR n', 'WAIT 2 0')
    expect(entries()).toEqual([1, 1, 1])
    client.send(line)
    it.world.run(10)
    client.close()
    it.world.run(1200)
    expect(entries()).toEqual([0, 0, 0])
  },
)

test.each([
  ['a transaction that reads', ['MULTI', 'GET k', 'INCR n', 'EXEC'], false],
  ['a new connection', ['INCR n'], true],
])('%s causes no heartbeat', (_, lines, reconnects) => {
  const it = start()
  const heard = it.servers[1].node.replication.wiring.engine.commands.get('replconf')!
  let client = it.connect()
  const [before, since] = [heard.calls, it.world.time.now]
  for (let i = 0; i < 100; i++) {
    if (reconnects) client = it.connect()
    for (const line of lines) client.ask(line)
  }
  const [during, ms] = [heard.calls - before, it.world.time.now - since]
  it.world.run(ms)
  expect(during - (heard.calls - before - during), 'beyond those at rest').toBeLessThan(10)
})
