/*
 * Tries the claims of holdings.ts in a failover. Scripts, subscriptions and tracking have their own scenarios.
 * Simulated servers share a hash seed, so test/integration/server/cursors.release.test.ts has the scans of processes.
 */

import { describe, expect, test } from 'vitest'
import { kindOf } from '../../../proxy/core/notable.ts'
import { allCommands } from '../../../server/commands/all.ts'
import { Args } from '../../../shared/resp/args.ts'
import { VirtualClient } from '../world/client.ts'
import { attachment } from './attachment.ts'
import { HOLDINGS } from './holdings.ts'
import { start } from './start.ts'

type Scene = ReturnType<typeof start>

const commands = allCommands
  .flatMap(each => [
    each,
    ...(each.subcommands ?? []).map(sub => ({ ...sub, name: `${each.name}|${sub.name}` })),
  ])
  .filter(({ name, run }) => run !== undefined && !name.endsWith('|HELP'))
const members = Array.from({ length: 600 }, (_, i) => `m${i}`)
const FILL = [
  `MSET ${members.join(' 0 ')} 0`,
  `SADD set ${members.join(' ')}`,
  `HSET hash ${members.join(' 0 ')} 0`,
  `ZADD zset 0 ${members.join(' 0 ')}`,
]
const cursorIn = (reply: string | null): string => reply!.split('\r\n')[2]
const idOf = (client: VirtualClient): string => client.ask('CLIENT ID')!.slice(1)

/** Demands a request for each command of a kind. */
function covering(kind: keyof typeof HOLDINGS, lines: string[]): string[] {
  const isTried = (name: string) => lines.some(line => `${line} `.startsWith(`${name.replace('|', ' ')} `))
  expect(HOLDINGS[kind].filter(name => !isTried(name))).toEqual([])
  return lines
}

test('every command says once what its client holds', () => {
  expect(Object.values(HOLDINGS).flat().sort()).toEqual(commands.map(({ name }) => name).sort())
})

test('none that waits, or takes a cursor or the ID of a client, claims to hold nothing', () => {
  const holding = commands
    .filter(
      ({ flags, syntax }) => flags.includes('blocking') || /cursor|iterator|client-id/i.test(syntax ?? ''),
    )
    .map(({ name }) => name)
  // This one ignores its argument.
  expect([...HOLDINGS.data, ...HOLDINGS.server].filter(name => holding.includes(name))).toEqual([
    'FT.CURSOR|GC',
  ])
  expect(HOLDINGS.data.filter(name => kindOf(Args.of(...name.split('|'))) !== undefined)).toEqual([])
})

test('settings and the ID are as before', () => {
  const it = start('receipt', ['user app on >pw ~* &* +@all', 'import-mode yes'])
  const lines = covering('setting', [
    ...['AUTH app pw', 'HELLO 2 SETNAME a', 'SELECT 3', 'CLIENT CAPA x redirect', 'READONLY', 'READWRITE'],
    ...[
      'IMPORT-SOURCE ON',
      'NO-EVICT ON',
      'NO-TOUCH ON',
      'QUORUM OFF',
      'REPLY ON',
      'SETINFO LIB-NAME l',
      'SETNAME b',
      'CAPA y',
    ].map(words => `CLIENT ${words}`),
    ...['HIMPORT PREPARE a f', 'HIMPORT DISCARD a', 'HIMPORT DISCARDALL'],
    'RESET',
  ])
  const clients = lines.map((line, at) => {
    const client = it.connect(...lines.slice(0, at))
    expect(client.ask(line)).not.toMatch(/^-/)
    return client
  })
  const shown = (client: VirtualClient) => [
    client.ask('CLIENT INFO')!.match(/\s(id|name|flags|capa|db|user|resp|lib-name)=\S*/g),
    it.deployment.primaries[0].node.server.clients.byId.get(Number(idOf(client)))!.quorumWrites,
  ]
  const before = clients.map(shown)
  it.failOver()
  expect(clients.map(shown)).toEqual(before)
})

test('the fieldsets of HIMPORT are as before', () => {
  const it = start()
  const prepared = ['HIMPORT PREPARE a old', 'himport prepare a x y', 'HIMPORT PREPARE b z']
  const endings = [
    [],
    ['HIMPORT DISCARD b'],
    ['HIMPORT DISCARDALL'],
    ['RESET'],
    ['MULTI', 'HIMPORT DISCARD a', 'EXEC'],
  ]
  const clients = endings.map(lines => it.connect(...prepared, ...lines))
  expect(clients[0].ask('HIMPORT PREPARE a twice twice')).toContain('duplicate')
  it.failOver()
  const results = clients.map(client => ['a 1 2', 'b 3'].map(rest => client.ask(`HIMPORT SET k ${rest}`)![0]))
  expect(results.map(each => each.join(''))).toEqual(['++', '+-', '--', '--', '-+'])
})

test('a full server takes small fieldsets, so that their client stays connected in a failover', () => {
  const it = start('receipt', ['maxmemory 1'])
  const client = it.connect()
  expect(client.ask('HIMPORT PREPARE small f')).toBe('+OK')
  expect(client.ask(`HIMPORT PREPARE large ${'f'.repeat(20_000)}`)).toMatch(/^-OOM/)
  it.failOver()
  expect(client.ask('HIMPORT DISCARDALL')).toBe(':1')
})

test('a transaction goes on, unless it watches a key', () => {
  const it = start()
  const clients = [['WATCH k', 'UNWATCH'], ['WATCH k', 'MULTI', 'DISCARD'], ['WATCH k']].map(lines =>
    it.connect(...lines, 'MULTI', 'INCR n'),
  )
  it.failOver()
  expect(clients.map(client => client.ask('EXEC'))).toEqual(['*1\r\n:1', '*1\r\n:2', '*-1'])
})

test('every wait ends when it would have', () => {
  const it = start()
  it.ask('XGROUP CREATE s g $ MKSTREAM')
  const lines = covering('wait', [
    ...['BLPOP a', 'BRPOP a', 'BRPOPLPUSH a b', 'BLMOVE a b LEFT LEFT', 'BZPOPMIN a', 'BZPOPMAX a'].map(
      words => `${words} 3`,
    ),
    ...['BLMOVEM a b LEFT LEFT 3 COUNT 2 BULK', 'BLMPOP 3 1 a LEFT', 'BZMPOP 3 1 a MIN'],
    'BZMOVE a b MIN 3 COUNT 2',
    ...['BLPOP a 3e0', 'BLPOP a 3.', 'BLPOP a +0.3E+1', 'WAIT 5 3000', 'WAITAOF 0 5 3000'],
    ...['XREAD BLOCK 3000 STREAMS s $', 'XREADGROUP GROUP g block BLOCK 3000 STREAMS s >'],
    'TS.READ series $ BLOCK 3000 1',
  ])
  const clients = lines.map(() => it.connect())
  for (const [at, client] of clients.entries()) client.send(lines[at])
  it.world.run(500)
  it.failOver()
  it.world.run(900)
  expect(clients.flatMap(({ replies }) => replies)).toEqual([])
  it.world.run(250)
  expect(lines.filter((_, at) => !/^[*$:]/.test(clients[at].replies.join()))).toEqual([])
})

describe('XREAD', () => {
  const READ = 'XREAD BLOCK 0 STREAMS s $'

  /** The next primary serves others before the proxy reaches it. */
  function failOverLate(it: Scene, meanwhile: () => void): void {
    for (const { host } of it.servers) it.world.network.cut(it.proxy.host, host)
    it.failOver()
    meanwhile()
    it.world.network.heal()
    it.world.run(4000)
  }

  test.each(['receipt', 'no'] as const)(
    'reads from when it was sent in an outage (quorum-writes %s)',
    mode => {
      const it = start(mode)
      const reader = it.connect('XADD s 1 f v')
      failOverLate(it, () => {
        it.ask('XADD s 2 f v')
        reader.sendAtOnce([READ, READ])
        it.world.run(50)
        for (const line of ['XADD other 1 f v', 'XADD s 3 f v', 'XADD s 4 f v']) it.ask(line)
      })
      expect(reader.replies).toEqual([it.ask('XREAD STREAMS s 2')])
    },
  )

  test('that waits with + for a first entry gets that one', () => {
    const it = start()
    const reader = it.connect()
    reader.send('XREAD COUNT 1 BLOCK 0 STREAMS s +')
    it.world.run(30)
    failOverLate(it, () => [1, 2].map(id => it.ask(`XADD s ${id} f v`)))
    expect(reader.replies).toEqual([it.ask('XREAD COUNT 1 STREAMS s 0')])
  })

  test('in flight gets an error if the old primary has added to its stream, and else waits', () => {
    const it = start()
    const [reader, other] = [it.connect(), it.connect('XADD other 1 f v')]
    it.world.run(30)
    it.unheard(reader, READ)
    it.unheard(other, 'XREAD BLOCK 0 STREAMS other $')
    it.ask('XADD s 1 f v')
    it.failOver()
    expect([reader.replies, other.replies]).toEqual([[expect.stringMatching(/^-UNBLOCKED/)], []])
    expect(it.reasons()).toEqual([])
  })

  test('gets an error if the stream has come from a file since', () => {
    const it = start()
    const reader = it.connect()
    it.world.network.cut(it.proxy.host, it.servers[0].host)
    it.unheard(reader, READ)
    it.ask('XADD s 1 f v')
    it.world.run(50)
    for (const server of it.servers) server.kill()
    for (const socket of it.world.network.sockets) if (socket.life.host === it.servers[0].host) socket.reset()
    for (const server of it.servers) server.boot()
    it.world.network.heal()
    it.world.run(5000)
    expect(reader.replies).toEqual([expect.stringMatching(/^-UNBLOCKED/)])
  })

  test('gets an error if more was added meanwhile than a server remembers', () => {
    const it = start()
    const reader = it.connect()
    failOverLate(it, () => {
      reader.send(READ)
      it.world.run(50)
      it.ask("EVAL for\ti=1,9000\tdo\tredis.call('XADD','s',i,'f','v')end 0")
    })
    expect(reader.replies).toEqual([expect.stringMatching(/^-UNBLOCKED/)])
  })
})

test('a scan begins again', () => {
  const it = start()
  const client = it.connect(...FILL)
  client.ask("EVAL for\ti=0,599\tdo\tredis.call('BLESS','SET','m'..i,'NO-EVICT')end 0")
  const lines = covering('scan', [
    'SCAN #',
    'SSCAN set #',
    'HSCAN hash #',
    'ZSCAN zset #',
    'BLESS SCAN # NO-EVICT',
  ])
  const rests = lines.map(
    line => `${line.replace('#', cursorIn(client.ask(`${line.replace('#', '0')} COUNT 300`)))} COUNT 1000`,
  )
  it.failOver()
  for (const line of rests) expect(client.ask(line)!.match(/m\d+/g)).toHaveLength(members.length)
})

test('a place in the data means the same', () => {
  const it = start()
  const client = it.connect(
    ...['BF.ADD b x', 'CF.ADD c x', 'ARSET a 0 x y', 'VADD v VALUES 1 1 x', 'VADD v VALUES 1 1 y'],
    ...['XADD s 1 f v', 'XADD s 2 f v', 'XGROUP CREATE s g 0', 'XREADGROUP GROUP g c STREAMS s >'],
    'RESTORE-CHUNK chunks 0 x',
  )
  const lines = [
    'BF.SCANDUMP b 1',
    'CF.SCANDUMP c 1',
    'ARSCAN a 1 9',
    'VRANGE v (x +',
    'XAUTOCLAIM s g c 0 2',
  ]
  const before = lines.map(line => client.ask(line))
  for (const reply of before) expect(reply).toMatch(/^\*[1-9]/)
  it.failOver()
  expect(lines.map(line => client.ask(line))).toEqual(before)
  expect(client.ask('RESTORE-CHUNK chunks 1 y')).toBe('+OK')
})

test('an ID names the same client of the proxy, or nobody', () => {
  const it = start()
  const [admin, waiter] = [it.connect(), it.connect()]
  const direct = () => new VirtualClient(it.world, it.deployment.primaries[0].host)
  const [kept, gone] = [waiter, direct()].map(idOf)
  waiter.send('BLPOP q 0')
  it.failOver()
  for (let n = 0; n < 50; n++) direct().send('BLPOP q 0')
  const uses = (id: string) =>
    ['UNBLOCK', 'TRACKING ON REDIRECT', 'KILL ID'].map(words => admin.ask(`CLIENT ${words} ${id}`))
  expect(uses(gone)).toEqual([':0', expect.stringContaining('does not exist'), ':0'])
  expect(uses(kept)).toEqual([':1', '+OK', ':1'])
  it.world.run(200)
  expect(waiter).toMatchObject({ replies: ['*-1'], isClosed: true })
})

test('an ID is kept only for a proxy that is believed, and never taken from another session', () => {
  const it = start('no', ['user front on >pw +proxy', 'user default on nopass ~* &* +@all -proxy'])
  const attached = (secret: string, attempt: number, password: string): VirtualClient => {
    const client = new VirtualClient(it.world, it.servers[0].host)
    client.ask(attachment({ user: 'front', secret, attempt, password, clientId: 7 }))
    return client
  }
  expect(idOf(attached('a', 1, 'wrong'))).not.toBe('7')
  expect([1, 2].map(attempt => idOf(attached('b', attempt, 'pw')))).toEqual(['7', '7'])
  expect(idOf(attached('c', 1, 'pw'))).not.toBe('7')
})

test('other cursors are refused, also when the next server has some of its own', () => {
  const it = start()
  const client = it.connect(...FILL, 'FT.CREATE i PREFIX 1 d SCHEMA n NUMERIC', 'HSET d1 n 1', 'HSET d2 n 2')
  const open = (): string[] => {
    const id = client.ask('FT.AGGREGATE i * LOAD 1 n WITHCURSOR COUNT 1')!.split(':').at(-1)
    const cursor = cursorIn(client.ask('MEMORY SCAN 0 0'))
    return [`FT.CURSOR READ i ${id}`, `MEMORY SCAN 0 ${cursor}`, `FT.CURSOR DEL i ${id}`]
  }
  const old = open()
  it.failOver()
  const own = open().slice(0, 2)
  expect([...old, ...own].map(line => client.ask(line)![0])).toEqual([...'---**'])
})

test('what cannot be moved closes the connection, but not when it is over', () => {
  const it = start()
  const spared = [it.connect('CLIENT PAUSE 1 WRITE'), it.connect('CLIENT PAUSE 9000 WRITE', 'CLIENT UNPAUSE')]
  const lines = covering('closes', [
    ...['MONITOR', 'SYNC', 'PSYNC ? -1', 'REPLCONF capa eof', 'PROXY x', 'SCRIPT DEBUG YES'],
    'CLIENT PAUSE 9000 WRITE',
  ])
  const clients = lines.map(() => Object.assign(it.connect(), { keepsBytes: true }))
  for (const [at, client] of clients.entries()) client.send(lines[at])
  it.world.run(30)
  expect(it.reasons()).toEqual([])
  it.failOver()
  expect(lines.filter((_, at) => !clients[at].isClosed)).toEqual([])
  expect(spared.map(client => client.ask('PING'))).toEqual(['+PONG', '+PONG'])
})
