/* A proxy before three servers and three sentinels, step by step. */

import { expect, test } from 'vitest'
import { breaks, FAMILIES } from '../scenarios/run-plan.ts'
import { VirtualClient } from '../world/client.ts'
import type { Machine } from '../world/machine.ts'
import { attachment } from './attachment.ts'
import { DOWN_AFTER_MS, start } from './start.ts'

test('committed requests get their original replies, and the others run again', () => {
  const it = start()
  const [client, popper] = [it.connect('SET n 1'), it.connect()]
  it.unheard(popper, 'BLPOP q 0')
  it.unheard(client, 'GET n', 'INCR n', 'RPUSH q a b', 'MULTI', 'SELECT 2', 'INCR n', 'EXEC')
  it.servers[0].pause(100)
  client.send('INCR n')
  it.failOver()
  expect(client.replies.join(' ')).toBe('$1\r\n1 :2 :2 +OK +QUEUED +QUEUED *2\r\n+OK\r\n:1 :2')
  expect([...popper.replies.splice(0), popper.ask('LLEN q')]).toEqual(['*2\r\n$1\r\nq\r\n$1\r\na', ':1'])
  expect(it.proxy.node.stats).toMatchObject({ recoveredReplies: 8, resentRequests: 1 })
  client.close()
  popper.close()
  it.world.run(50)
  expect(it.servers.slice(1).map(({ node }) => node.server.sessionTable.entries.size)).toEqual([0, 0])
})

test('a writer goes on, exactly once, while quorum writes are switched off and on', () => {
  const it = start()
  const [client, operator] = [it.connect(), new VirtualClient(it.world, it.servers[0].host)]
  let count = 0
  for (const mode of ['no', 'receipt']) {
    operator.send(`CONFIG SET quorum-writes ${mode}`)
    for (const end = it.world.time.now + 1500; it.world.time.now < end; it.world.run(3))
      expect(client.ask('INCR n')).toBe(`:${++count}`)
    expect(it.servers[0].node.quorum.state).toBe(mode === 'no' ? 'off' : 'leader')
  }
})

test.each(['CLIENT PAUSE 5000 WRITE', 'SHUTDOWN'])('the very first session may begin during %s', pause => {
  const it = start()
  // A shutdown waits for this replica.
  it.servers[2].pause(300)
  it.ask('SET n 1')
  new VirtualClient(it.world, it.servers[0].host).send(pause)
  it.world.run(10)
  const client = new VirtualClient(it.world, it.proxy.host)
  client.send('INCR n')
  it.world.run(50)
  it.failOver()
  expect(client.replies).toEqual([':2'])
})

test('a frozen primary delays a write by down-after and less than 300 ms', () => {
  const it = start()
  const client = it.connect()
  const { now } = it.world.time
  it.servers[0].pause(5000)
  expect(client.ask('INCR n')).toBe(':1')
  expect(it.world.time.now - now).toBeLessThan(DOWN_AFTER_MS + 300)
})

test.each(['receipt', 'no'] as const)('a blocked XREAD keeps its `$` (quorum-writes %s)', mode => {
  const it = start(mode)
  const reader = it.connect('XADD s 1-1 f old')
  reader.send('XREAD BLOCK 0 STREAMS $ s $ $')
  it.world.run(30)
  it.unheard(reader)
  it.ask('XADD s 2-1 f new')
  it.world.run(30)
  it.failOver()
  expect(reader.replies).toEqual([it.ask('XREAD STREAMS s 1-1')])
})

test('the IDs of a blocked XREAD reach no client, also from a record or on an opaque connection', () => {
  const it = start()
  const clients = ['PING', 'CLIENT REPLY SKIP\r\nPING\r\nPING', 'REPLCONF capa eof'].map(before => {
    const client = it.connect()
    client.keepsBytes = true
    client.write(`${before}\r\nXREAD BLOCK 5 STREAMS s $\r\nECHO @\r\n`)
    return client
  })
  it.world.run(200)
  expect(clients.map(({ received }) => received)).toEqual(
    ['PONG', 'PONG', 'OK'].map(first => `+${first}\r\n*-1\r\n$1\r\n@\r\n`),
  )
  const recorded = it.connect()
  it.unheard(recorded, 'XREAD BLOCK 5 STREAMS s $', 'INCR n')
  it.world.run(200)
  it.failOver()
  expect([recorded.replies, it.proxy.node.stats.recoveredReplies]).toEqual([['*-1', ':1'], 2])
})

test('the state of a connection is set up again', () => {
  const it = start('receipt', ['user ann on >pw +@all ~* &*'])
  const named = it.connect('HELLO 2 AUTH ann pw SETNAME web', 'SELECT 3', 'SELECT 99', 'AUTH ann wrong')
  const reset = it.connect('AUTH ann pw', 'SELECT 3', 'RESET')
  const subscriber = it.connect('SUBSCRIBE a', 'SUBSCRIBE b', 'PSUBSCRIBE c*', 'UNSUBSCRIBE b')
  const [watcher, open, doomed] = [
    it.connect('WATCH w', 'MULTI'),
    it.connect('MULTI', 'INCR n'),
    it.connect('MULTI', 'INCR'),
  ]
  const [cache, blocked] = [it.connect(), it.connect()]
  cache.keepsBytes = true
  cache.write('HELLO 3\r\nCLIENT TRACKING ON\r\nGET k\r\n')
  blocked.send('BLPOP q 2')
  open.write('*2\r\n$4\r\nIN')
  it.world.run(10)
  it.failOver()
  it.world.run(470)
  expect(blocked.replies).toEqual([])
  it.world.run(40)
  expect(blocked.replies).toEqual(['*-1'])
  expect(named.ask('CLIENT INFO')).toMatch(/ name=web .* db=3 .* user=ann /)
  expect(reset.ask('CLIENT INFO')).toMatch(/ db=0 .* user=default /)
  expect(['a', 'b', 'c1'].map(channel => named.ask(`PUBLISH ${channel} x`))).toEqual([':1', ':0', ':1'])
  expect(watcher.ask('EXEC')).toBe('*-1')
  expect(doomed.ask('EXEC')).toMatch(/^-EXECABORT/)
  expect(cache.received).toMatch(/>2\r\n\$10\r\ninvalidate\r\n_\r\n$/)
  expect(it.ask('CLIENT LIST')).toMatch(/flags=t .* resp=3/)
  open.write('CR\r\n$1\r\nn\r\nEXEC\r\n')
  it.world.run(20)
  expect(open.replies).toEqual(['+QUEUED', '*2\r\n:1\r\n:2'])
  expect([subscriber.replies.length, it.reasons()]).toEqual([2, []])
})

test.each([
  ["an administrator's command", 'receipt', [], ['CONFIG SET maxclients 99'], 'unknown-outcome'],
  ['a secret with a write', 'receipt', ['MULTI', 'ACL GENPASS', 'INCR n'], ['EXEC'], 'unknown-outcome'],
  ['an asynchronous write', 'no', [], ['GET n', 'INCR n'], 'unknown-outcome'],
  ['an asynchronous transaction', 'no', ['MULTI', 'INCR n'], ['EXEC'], 'unknown-outcome'],
] as const)('it closes instead of guessing: %s', { tags: 'release' }, (_, mode, before, inFlight, reason) => {
  const it = start(mode)
  const [client, reader] = [it.connect(...before), it.connect()]
  it.unheard(client, ...inFlight)
  it.unheard(reader, 'EXISTS other')
  it.failOver()
  expect([client.isClosed, client.replies, it.reasons(), reader.replies]).toEqual([
    true,
    [],
    [reason],
    [':0'],
  ])
})

test('a login that the next primary refuses closes the connection, and nothing of its transaction runs', () => {
  const it = start()
  it.ask('ACL SETUSER ann on >pw +@all ~*')
  it.connect('AUTH ann pw', 'MULTI', 'INCR n')
  it.failOver()
  expect([it.reasons(), it.ask('GET n')]).toEqual([['state'], '$-1'])
})

test('without quorum writes, only a connection whose answered write is lost closes', () => {
  const it = start('no')
  const kept = it.connect('INCR n')
  it.world.run(10)
  for (const { host } of it.servers.slice(1)) it.world.network.cut(it.servers[0].host, host)
  const lost = it.connect('INCR n')
  it.world.run(10)
  it.failOver()
  expect([lost.isClosed, it.reasons()], 'the loss shows').toEqual([true, ['lost-writes']])
  it.world.run(3000)
  it.deployment.primaries[0].kill()
  expect(kept.ask('GET n')).toBe('$1\r\n1')
  it.world.run(2000)
  const [last] = it.deployment.primaries
  kept.ask('INCR n')
  last.kill()
  last.boot()
  it.world.run(3000)
  expect(kept.ask('GET n')).toBe('$1\r\n2')
})

test('requests whose replies are off run once through a failover, and get none', () => {
  const it = start()
  const [batch, skipping] = [it.connect('SETRANGE large 400000 x'), it.connect()]
  it.unheard(batch, 'CLIENT REPLY OFF', 'INCR n', 'MULTI', 'INCR n', 'EXEC', 'NOSUCH')
  skipping.write('client reply skip\r\nINCR m\r\nINCR m\r\nCLIENT REPLY SKIP\r\n')
  it.failOver()
  batch.sendAtOnce(['GET large', 'INCR n', 'CLIENT REPLY ON', 'GET n'])
  skipping.sendAtOnce(['INCR m', 'INCR m'])
  it.world.run(200)
  expect([batch.replies, skipping.replies, it.reasons()]).toEqual([['+OK', '$1\r\n3'], [':2', ':4'], []])
})

test('a planned failover closes nothing, also without quorum writes', () => {
  const it = start('no')
  const [writer, blocked] = [it.connect(), it.connect()]
  blocked.send('BLPOP q 0')
  it.deployment.command(it.deployment.sentinels[0], 'SENTINEL FAILOVER m')
  for (let n = 1; n <= 500; n++) expect(writer.ask('INCR n')).toBe(`:${n}`)
  expect([it.proxy.node.stats.resumptions >= 2, it.proxy.node.stats.primaryChanges, it.reasons()]).toEqual([
    true,
    1,
    [],
  ])
})

test.each(['yes', 'no'])('the files know what has run (aof-use-rdb-preamble %s)', preamble => {
  const it = start('receipt', [`aof-use-rdb-preamble ${preamble}`])
  const [early, late, blocked] = [it.connect(), it.connect(), it.connect()]
  it.unheard(blocked, 'BLPOP q 0')
  it.unheard(early, 'INCR n')
  for (const server of it.servers) it.ask('BGREWRITEAOF', server)
  it.world.run(300)
  it.unheard(late, 'INCR n')
  for (const socket of it.world.network.sockets) if (socket.life.host === it.servers[0].host) socket.reset()
  for (const server of it.servers) server.kill()
  for (const server of it.servers) server.boot()
  it.world.network.heal()
  it.world.runUntil(() => late.replies.length > 0 && it.proxy.node.backend.waiting.size === 0)
  expect([late.replies.shift(), late.ask('GET n'), early.isClosed, it.reasons()]).toEqual([
    ':2',
    '$1\r\n2',
    true,
    ['unknown-outcome'],
  ])
})

test('after an accepted loss nothing is known', () => {
  const it = start()
  it.connect('INCR n')
  it.unheard(it.connect(), 'INCR n')
  it.servers[1].kill()
  it.failOver()
  expect(it.ask('QUORUM ACCEPT-LOSS', it.servers[2])).toMatch(/^\+/)
  it.world.runUntil(() => it.reasons().length > 1)
  expect(it.reasons().sort()).toEqual(['lost-writes', 'unknown-outcome'])
})

test('what the server closes on purpose stays closed', () => {
  const it = start('receipt', ['timeout 1'])
  it.ask(`CLIENT KILL ID ${it.connect().ask('CLIENT ID')!.slice(1)}`)
  const own = it.connect()
  expect(own.ask(`CLIENT KILL SKIPME no ID ${own.ask('CLIENT ID')!.slice(1)}`)).toBe(':1')
  it.connect().write('*x\r\n')
  it.world.run(50)
  expect(it.reasons()).toEqual(['server', 'server', 'server'])
  const idle = it.connect()
  it.world.runUntil(() => idle.isClosed, 4000)
})

test('clients wait for a primary no longer than hold-timeout, in bounded memory', () => {
  const it = start('receipt', [], 'hold-timeout 1000')
  const client = it.connect()
  for (const server of it.servers) server.kill()
  it.world.run(10)
  client.write('INCR n\r\n'.repeat(100_000))
  it.world.run(900)
  expect([...it.proxy.node.backend.sessions][0].bufferedBytes).toBeLessThan(300_000)
  expect(new VirtualClient(it.world, it.proxy.host).ask('PING')).toMatch(/^-MASTERDOWN .*Connection refused/)
  expect([client.isClosed, client.replies]).toEqual([true, []])
})

test("only a login with the right names an address, and it does not become the client's", () => {
  const it = start('receipt', ['user default on nopass +@all -proxy ~* &*', 'user front on >pw +proxy'])
  const attach = (password: string): string =>
    attachment({ secret: password, user: 'front', password, addr: '10.9.9.9:9' })
  const shown = (password: string): string | null => {
    const client = new VirtualClient(it.world, it.servers[0].host)
    expect(client.ask(attach(password))).toMatch(/^\*/)
    return client.ask('CLIENT INFO')
  }
  expect(shown('pw')).toMatch(/ addr=10.9.9.9:9 .* user=default /)
  expect(shown('wrong')).not.toContain('10.9.9.9')
  expect(it.connect().ask(attach('pw'))).toContain('must be the first request')
  for (const text of ['{', 'null', '{"names":{"CN":1}}'])
    expect(it.ask(`PROXY ATTACH ${text}`)).toBe('-ERR syntax error')
})

test('a request blocks beyond hold-timeout, unless the proxy is cut off from the primary', {
  tags: 'release',
}, () => {
  const it = start('receipt', [], 'hold-timeout 2000')
  it.connect().send('BLPOP q 0')
  it.world.run(5000)
  expect(it.reasons()).toEqual([])
  it.world.network.cut(it.proxy.host, it.servers[0].host)
  it.world.run(4100)
  expect(it.reasons()).toEqual(['hold-timeout'])
})

test('a proxy without clients knows when it reaches nobody, and when the primary again', () => {
  const it = start('receipt', [], 'hold-timeout 2000')
  const afterCutting = (hosts: readonly { host: string }[]): boolean => {
    it.world.network.heal()
    for (const { host } of hosts) it.world.network.cut(it.proxy.host, host)
    it.world.run(8000)
    return it.proxy.node.backend.isCutOff
  }
  const { hosts, sentinels } = it.deployment
  expect([sentinels, hosts, sentinels].map(afterCutting)).toEqual([false, true, false])
})

test('the judge notices replicas that pass over the records', { tags: 'release' }, async () => {
  const plans = Array.from({ length: 40 }, (_, i) => FAMILIES.get('proxy')!(i + 1))
  const created = ({ server: { sessionTable } }: Machine['node']): void => {
    sessionTable.stage = () => (sessionTable.completeFrom = 0)
  }
  expect(await breaks(plans, ['exactly once'], { created })).toBe(true)
})

test('CLIENT KILL closes what it counts at any moment of a handover', () => {
  const { connect, deployment, world } = start('receipt', ['user u on >pw ~* +@all'])
  const pairs = Array.from({ length: 40 }, () => [connect(), connect('AUTH u pw')])
  const ids = pairs.map(([, victim]) => victim.ask('CLIENT ID').slice(1))
  world.run(1100)
  new VirtualClient(world, deployment.sentinels[0].host, 26379).send('SENTINEL FAILOVER m COORDINATED')
  for (const [i, [admin]] of pairs.entries()) {
    admin.send(`CLIENT KILL ID ${ids[i]}`)
    world.run(0.25 * (1 + (i >> 2)))
  }
  world.run(2000)
  expect(deployment.primaries[0]).not.toBe(deployment.servers[0])
  expect(pairs.map(([admin, victim]) => [admin.replies, victim.isClosed])).toEqual(
    pairs.map(() => [[':1'], true]),
  )
})

test('a user that is made while a handover waits for a worker is known to the successor', () => {
  const { ask, connect, deployment, servers, world } = start('receipt', ['shared-config yes'])
  const admin = connect()
  world.run(1100)
  connect('RPUSH jobs a', 'BLPOP jobs 0')
  new VirtualClient(world, deployment.sentinels[0].host, 26379).send('SENTINEL FAILOVER m COORDINATED')
  world.runUntil(() => servers[0].node.replication.windDown.awaitsConsumers)
  expect(admin.ask('ACL SETUSER late')).toBe('+OK')
  world.run(3000)
  expect(deployment.primaries[0]).not.toBe(servers[0])
  expect(ask('ACL USERS')).toContain('late')
})

test('CLIENT KILL runs again if the primary dies under it', () => {
  const { connect, failOver, proxy, servers, world } = start('receipt', ['user u on >pw ~* +@all'])
  const [admin, victim] = [connect(), connect('AUTH u pw')]
  world.network.cut(servers[0].host, proxy.host)
  admin.send('CLIENT KILL USER u')
  world.run(30)
  failOver()
  world.run(1000)
  expect([admin.replies, victim.isClosed]).toEqual([[':1'], true])
})

test('CLIENT KILL in a failover finds the connections that return later, and LADDR is that of the URL', () => {
  const { connect, proxy, servers, world } = start('receipt', ['user u on >pw ~* +@all'])
  const [admin, other] = [connect(), connect()]
  const users = [0, 1, 2].map(() => connect('AUTH u pw'))
  servers[0].kill()
  world.run(20)
  expect(admin.ask('CLIENT KILL USER u')).toBe(':3')
  expect(admin.ask('CLIENT INFO')).toContain(` laddr=${proxy.host}:6379 `)
  expect(admin.ask(`CLIENT KILL LADDR ${proxy.host}:6379`)).toBe(':1')
  world.run(200)
  expect([other, ...users].map(({ isClosed }) => isClosed)).toEqual([true, true, true, true])
})
