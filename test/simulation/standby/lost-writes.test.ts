/* The file in which a deposed server keeps what only it had. */
import { expect, test } from 'vitest'
import { request } from '../world/client.ts'
import { Pair } from './pair.ts'

const CONFIG = 'quorum-writes receipt\nshared-config yes\nmasteruser holdfast-node\nmasterauth inner'

/** West is promoted without the `lost` requests. */
function forked(shared: string[], lost: string[], meanwhile = (_: Pair) => {}) {
  const it = Pair.joined(CONFIG)
  const client = it.connect(it.east[0])
  const send = (lines: string[]) => {
    for (const line of lines) expect(client.ask(line), line).not.toMatch(/^-/)
    it.world.run(1500)
  }
  send(shared)
  it.sever(...it.west)
  send(lost)
  meanwhile(it)
  it.order(it.west[0], 'PROMOTE')
  it.primary(it.west)
  it.world.network.heal()
  it.eventually(() => it.roles(it.east) === 'deposed')
  it.world.run(1000)
  return it
}

const textOn = (it: Pair, server) => server.disk.text(it.site(server, 'lost_writes').slice(1))
/** Without the title. */
const writesOn = (it: Pair, server) => textOn(it, server).replace(/^.*?lost-writes-2-\d+\r\n/s, '')
const encoded = (lines: string[]) => lines.map(line => request(line.split(' '))).join('')
const restartAll = (it: Pair) => it.east.map(each => it.restart(each))

test.each([
  ['memory', undefined],
  ['the files', restartAll],
])('from %s it has the writes in their databases and transactions, and nothing else', (_, meanwhile) => {
  const decoy = `SET decoy ${request(['SELECT', '9'])}`
  const kept = ['INCR n', 'MULTI', 'SET a 1', 'SELECT 5', `SET b ${'x'.repeat(300_000)}`, 'EXEC']
  const noise = ['PUBLISH news 1', 'MULTI', 'PUBLISH news 2', 'DEL b', 'EXEC', 'WAIT 2 10']
  const it = forked(['SELECT 3', 'INCR n', decoy], [...kept, ...noise], meanwhile)
  for (const each of it.east) expect(writesOn(it, each)).toBe(encoded(['SELECT 3', ...kept, 'DEL b']))
})

test('indexes, users and settings are there as commands, and the site rejoins without them', () => {
  const lines = [
    'FT.CREATE i SCHEMA t TEXT',
    'FT.ALTER i SCHEMA ADD n NUMERIC',
    'FT.ALIASUPDATE j i',
    'FT.SYNUPDATE i g word',
    'FT.DICTADD d word',
    'CONFIG SET timeout 77',
  ]
  const it = forked([], [...lines, 'ACL SETUSER ann on >secret +get'])
  expect(writesOn(it, it.east[1])).toContain(encoded(lines))
  expect(writesOn(it, it.east[1])).toMatch(/SETUSER.*ann.*reset.*\+get/s)
  for (const each of it.east) it.insist(each, 'SITE REJOIN')
  it.untilFollowing(it.east)
  for (const each of it.east)
    for (const line of ['ACL USERS', 'CONFIG GET timeout', 'FT._LIST'])
      expect(it.ask(each, line)).toBe(it.ask(it.west[0], line))
})

test('a drop of a temporary index that has kept its documents keeps them in a replay', () => {
  const it = forked(['FT.CREATE i PREFIX 1 d: TEMPORARY 9000 SCHEMA t TAG'], ['FT.DROP i KEEPDOCS'])
  expect(writesOn(it, it.east[1])).toContain(encoded(['FT.DROPINDEX i _FORCEKEEPDOCS']))
})

test('there is none if no write was lost', () => {
  const it = forked([], ['PUBLISH news 1'])
  it.insist(it.east[0], 'SITE REJOIN')
  expect(it.site(it.east[0], 'lost_writes')).toBe('')
})

test('it is a snapshot if the log is gone', () => {
  const it = forked([], ['SET k precious', 'BGREWRITEAOF'], restartAll)
  expect(textOn(it, it.east[0])).toMatch(/^REDIS.*precious/s)
})

test('a server does not rejoin until its disk has taken it, and a later loss has another', () => {
  const write = `SET k ${'x'.repeat(200_000)}`
  const it = forked([], [write], ({ east }) => (east[1].disk.room = 100_000))
  const [, server] = it.east
  expect(it.ask(server, 'SITE REJOIN')).toMatch(/^-TRYAGAIN/)
  server.disk.room = Infinity
  for (const each of it.east) it.insist(each, 'SITE REJOIN')
  const first = it.site(server, 'lost_writes')
  it.untilFollowing(it.east)
  it.order(it.primary(), 'SWITCH')
  it.untilFollowing(it.west)
  it.sever(...it.west)
  it.demand(it.primary(it.east), 'SET k again')
  it.order(it.west[0], 'PROMOTE')
  it.primary(it.west)
  it.world.network.heal()
  it.eventually(() => ![first, ''].includes(it.site(server, 'lost_writes')))
  server.disk.losePower()
  expect(textOn(it, server)).toContain('again')
  expect(server.disk.text(first.slice(1))).toContain(encoded([write]))
})
