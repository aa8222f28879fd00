/* Without quorum writes, WAIT after a failover is answered only if the primary has the client's writes. */
import { expect, test } from 'vitest'
import { start } from './start.ts'

test.each(['planned', 'unplanned'])('connections that have lost nothing may wait: %s', kind => {
  const it = start('no')
  const pasts = [
    [],
    ['INCR n'],
    ['INCR n', 'GET n'],
    ['DEL none'],
    ['BLPOP none 0.01'],
    ['MULTI', 'INCR n', 'EXEC'],
  ]
  const clients = pasts.map(lines => it.connect(...lines))
  it.world.run(10)
  if (kind === 'planned') it.deployment.command(it.deployment.sentinels[0], 'SENTINEL FAILOVER m')
  else it.failOver()
  it.world.run(2000)
  for (const client of clients)
    expect(`${client.ask('SET k v')} ${client.ask('WAIT 1 0')}`).toMatch(/OK :[12]/)
  expect([it.proxy.node.stats.primaryChanges, it.reasons()]).toEqual([1, []])
})

test('WAIT does not vouch for a write whose reply has arrived without its note', () => {
  const it = start('no')
  const pasts = [['INCR n'], ['MULTI', 'INCR n', 'EXEC'], ["EVAL redis.call('INCR','n') 0"], ['BLPOP q 0']]
  const clients = pasts.map(() => it.connect('SET k v', 'WAIT 2 0'))
  it.world.network.splitsPackets = false
  for (const { host } of it.servers.slice(1)) it.world.network.cut(it.servers[0].host, host)
  for (const [at, client] of clients.entries()) for (const line of pasts[at].slice(0, -1)) client.ask(line)
  clients[3].send('BLPOP q 0')
  it.world.run(10)
  const sessions = [...it.proxy.node.backend.sessions]
  for (const session of sessions) {
    const received = session.received.bind(session)
    session.received = (chunk, n) => {
      const noteAt = Buffer.from(chunk.subarray(0, n)).indexOf('@wrote')
      received(chunk, noteAt < 0 ? n : noteAt)
    }
  }
  for (const at of [0, 1, 2]) clients[at].send(pasts[at].at(-1))
  it.ask('RPUSH q job')
  it.world.runUntil(() => clients.every(({ replies }) => replies.length === 1))
  for (const session of sessions) delete session.received
  it.failOver()
  for (const client of clients) client.replies.length = 0
  expect(
    clients.map(client => client.ask('WAIT 1 0')),
    'what WAIT says',
  ).toEqual([null, null, null, null])
  expect(new Set(it.reasons())).toEqual(new Set(['unknown-outcome']))
})

test('no note reaches a client, within a reply or on a connection that is only passed on', () => {
  const it = start('no')
  const blocked = it.connect()
  const id = blocked.ask('CLIENT ID').slice(1)
  blocked.send('BLPOP q 0')
  expect(it.connect('MULTI', 'INCR m', `CLIENT UNBLOCK ${id}`).ask('EXEC')).toBe('*2\r\n:1\r\n:1')
  const opaque = it.connect('PROXY NOTHING')
  const session = [...it.proxy.node.backend.sessions].at(-1)
  const received = session.received.bind(session)
  session.received = (chunk, n) => {
    for (let at = 0; at < n; at++) received(Buffer.of(chunk[at]), 1)
  }
  for (let n = 1; n <= 3; n++) expect(opaque.ask('INCR n')).toBe(`:${n}`)
  const muted = it.connect('MULTI', 'INCR m', 'CLIENT REPLY OFF', 'PING')
  muted.keepsBytes = true
  muted.sendAtOnce(['EXEC', 'CLIENT REPLY ON'])
  it.world.run(20)
  expect(muted.received).toBe('*3\r\n:2\r\n+OK\r\n')
})
