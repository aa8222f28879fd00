/* Whoever returns stops no healthy site, and does not serve beside it. Capitals begin a rule's scenario. */
import { expect, test } from 'vitest'
import { logTogether } from '../../../server/catalog/logging.ts'
import { declines } from '../../../server/site/core/learning.ts'
import type { Machine } from '../world/machine.ts'
import { Pair } from './pair.ts'

const WAITS = /^-NOREPLICAS .*site promote --force/

function restart(it: Pair, servers: Machine[]): Machine {
  for (const each of servers) each.kill()
  for (const each of servers) each.boot()
  it.world.run(3000)
  return servers.find(({ node }) => node.quorum.state === 'leader')
}

/** West has been promoted while the sites were apart, and they still are. */
function promoted(): Pair {
  const it = Pair.joined()
  it.sever(...it.east)
  it.order(it.west[0], 'PROMOTE')
  it.demand(it.primary(it.west), 'SET k second')
  return it
}

/** East has detached that west, too. */
function estranged(): Pair {
  const it = promoted()
  it.insist(it.east[0], 'SITE DETACH')
  it.world.run(300)
  return it
}

function foundAnew(it: Pair, id: 'east' | 'west'): void {
  for (const each of it[id]) each.kill()
  it.restartEmpty(...it[id])
  it.insist(it[id][0], it.founding(it[id]))
  it.world.run(300)
}

test('Silence is no answer', () => {
  const it = promoted()
  it.east[2].kill()
  it.wipe(it.east[2])
  const primary = restart(it, it.east)
  expect(it.ask(primary, 'SET k third'), 'a second primary').toMatch(WAITS)
  expect(it.ask(primary, 'INFO health')).toContain('code=site-waiting')
})

test('a removed server that has kept running does not vouch for its site', () => {
  const it = Pair.joined()
  const [primary, second, removed] = it.east
  const { record } = primary.node.deployment
  const members = record.members.filter(({ host }) => host !== removed.host)
  it.insist(primary, `DEPLOYMENT SET ${JSON.stringify({ ...record, version: record.version + 1, members })}`)
  it.world.run(500)
  it.sever(...it.east)
  it.order(it.west[0], 'PROMOTE')
  expect(it.ask(restart(it, [primary, second]), 'SET k third')).toMatch(WAITS)
})

test('without its standby a site restarts one server at a time, or as a whole after one promotion', () => {
  const it = Pair.joined()
  for (const each of it.west) each.kill()
  for (const each of it.east.toReversed()) restart(it, [each])
  it.demand(it.primary(), 'SET k second')
  it.order(restart(it, it.east), 'PROMOTE')
  it.demand(it.primary(), 'SET k third')
  it.demand(restart(it, it.east), 'SET k fourth')
  for (const each of it.west) each.boot()
  it.untilFollowing(it.west)
  expect(it.ask(it.west[0], 'GET k')).toContain('fourth')
  for (const each of it.west) each.kill()
  expect(it.ask(restart(it, it.east), 'GET k')).toMatch(WAITS)
})

test('A refused login hides no promotion', () => {
  const it = promoted()
  it.insist(it.primary(it.west), 'SITE DETACH')
  for (const each of it.west) it.demand(each, 'CONFIG SET masterauth new requirepass new')
  it.world.network.heal()
  it.world.run(5000)
  expect(it.roles(it.east), 'the roles').toBe('detached')
  expect(it.connect(it.west[0]).ask(`SITE RECORD ${'0'.repeat(40)}`)).toMatch(/^-ERR .* no record/)
})

test('A founding counts as a forced promotion', () => {
  const it = Pair.joined()
  for (const each of it.west) each.kill()
  foundAnew(it, 'east')
  it.demand(it.east[0], 'SET k restored')
  restart(it, it.west)
  expect([it.roles(it.east), it.roles(it.west)], 'the roles').toEqual(['active', 'deposed'])
  expect(it.west[0].disk.text(it.site(it.west[0], 'lost_writes').split('/').pop())).toContain('first')
  for (const each of it.west) it.insist(each, 'SITE REJOIN')
  it.untilFollowing(it.west)
  it.order(it.east[0], 'SWITCH')
  expect(it.ask(it.primary(it.west), 'GET k')).toContain('restored')
})

test('a promoted site that returns to a restored one waits, and says why', () => {
  const it = promoted()
  for (const each of it.west) each.kill()
  foundAnew(it, 'east')
  it.demand(it.east[0], 'SET k restored')
  it.world.network.heal()
  const primary = restart(it, it.west)
  expect(it.ask(primary, 'GET k')).toMatch(WAITS)
  expect(it.site(primary, 'trouble')).toContain('has data of its own')
  expect(it.ask(it.east[0], 'GET k')).toContain('restored')
})

test('A wiped server goes by its own primary', () => {
  const it = estranged()
  const [primary, member, wiped] = it.east
  it.world.network.heal()
  for (const each of [primary, member]) it.part(each, wiped)
  it.restartEmpty(wiped)
  it.untilFollowing([wiped])
  it.world.network.heal()
  it.world.run(5000)
  expect(it.roles(it.east), 'the roles').toBe('active')
  expect(it.ask(wiped, 'GET k')).toContain('first')
})

test('A record of an earlier standby is no news', () => {
  const it = estranged()
  const late = JSON.stringify(it.west[0].node.pairing.site.greeting())
  foundAnew(it, 'west')
  it.world.network.heal()
  it.insist(it.east[0], it.joining())
  it.untilFollowing(it.west)
  it.ask(it.east[0], `REPLCONF SITE ${late}`)
  it.world.run(100)
  expect(it.roles(it.east), 'the roles').toBe('active')
})

test('A replica that is not listed yet hears of a switch', () => {
  const it = Pair.joined()
  const config = 'appendonly yes\ndeployment-id east\nquorum-writes receipt\nreplicaof 10.0.1.1 6379\n'
  const newcomer = it.world.boot('10.0.1.4', config)
  it.eventually(() => newcomer.node.quorum.state === 'follower')
  it.order(it.east[0], 'SWITCH')
  it.world.run(2500)
  expect(it.roles([newcomer]), 'the roles').toBe('standby')
})

test('A greeting does not break up a founding', () => {
  const it = Pair.joined()
  const [primary, founder] = it.east
  const greeting = JSON.stringify(it.west[0].node.pairing.site.greeting())
  for (const each of it.servers) each.kill()
  it.restartEmpty(...it.east)
  it.connect(primary).send(it.founding(it.east))
  it.world.runUntil(() => founder.node.deployment.record !== null)
  const site = founder.node.pairing.open()
  site.greetings.hear(greeting)
  site.review()
  it.world.run(1000)
  expect(founder.node.quorum.state, 'the founder').toBe('follower')
})

test("a server that has joined a candidate's set is no new deployment", () => {
  const it = Pair.joined()
  const { site } = it.west[0].node.pairing
  it.isolate(it.west[0])
  it.order(it.west[0], 'PROMOTE')
  const facts = site.facts()
  const wiped = { ...facts, state: undefined, self: { ...facts.self, id: '0'.repeat(40) } }
  expect(declines(wiped, site.greeting())).toBe(false)
  expect(declines(wiped, { ...site.greeting(), bid: undefined })).toBe(true)
})

/** One replica has taken the old standby's record when the founding reaches it. */
function foundAfterGreeting(isRestored: boolean): void {
  const it = Pair.joined()
  const [primary, founder] = it.east
  const greeting = it.west[0].node.pairing.site.greeting()
  for (const each of it.servers) each.kill()
  it.restartEmpty(...it.east)
  const { quorum, server } = primary.node
  if (isRestored)
    logTogether(quorum, () => server.metadata.set('site', 'record', JSON.stringify(greeting.record)))
  const client = it.connect(primary)
  it.world.run(1000)
  client.send(it.founding(it.east))
  const site = founder.node.pairing.open()
  site.greetings.hear(JSON.stringify(greeting))
  site.review()
  expect(site.status().role).toBe('active')
  it.world.run(2000)
  expect(founder.node.quorum.state, 'the founder').toBe('follower')
  it.demand(primary, 'SET k restored')
  restart(it, it.west)
  expect([it.roles(it.east), it.roles(it.west)]).toEqual(['active', 'deposed'])
}

test('A founder forgets the record of its predecessor', () => foundAfterGreeting(false))

test('it does so also if the restored data has that record', () => foundAfterGreeting(true))

function foundWithoutStandby(lose: (it: Pair) => void): Pair {
  const it = Pair.joined()
  const [primary] = it.east
  it.restartEmpty(...it.east)
  const founding = it.founding(it.east)
  expect(it.ask(primary, `${founding} ACCEPT-LOSS`)).toMatch(/stop 10.1.1.1:6379, /)
  lose(it)
  it.world.run(5000)
  expect(it.ask(primary, founding)).toMatch(/If that is gone, run "holdfast members found --accept-loss"/)
  expect(it.ask(primary, `${founding} FORCE`)).toMatch(/syntax/)
  expect(it.ask(primary, `${founding} ACCEPT-LOSS`), 'the founding').toBe('+OK')
  it.world.run(2000)
  it.demand(primary, 'SET k restored')
  return it
}

test('A standby that is gone bars no founding', () => {
  const it = foundWithoutStandby(pair => pair.sever(...pair.west))
  it.world.network.heal()
  restart(it, it.west)
  expect([it.roles(it.east), it.roles(it.west)]).toEqual(['active', 'deposed'])
})

test('nor does one that has lost its disks too', () => {
  const it = foundWithoutStandby(pair => pair.restartEmpty(...pair.west))
  it.untilFollowing(it.west)
  expect(it.ask(it.west[0], 'GET k')).toContain('restored')
})

test('without a login SITE tells the record, and does nothing else', () => {
  const it = Pair.joined()
  const [primary] = it.east
  const { record } = primary.node.pairing.site.greeting()
  it.demand(primary, 'CONFIG SET masterauth new requirepass new')
  const client = it.connect(primary)
  const told = JSON.parse(client.ask(`SITE RECORD ${record.id}`).slice(1))
  expect(told).toMatchObject({ record: { id: record.id }, rank: [0, 0, 0], offset: 0, isSure: false })
  expect(told.lead).toBeUndefined()
  for (const rest of ['CHANGED 1 0 k', 'DETACH', 'HELP', 'JOIN {}', 'PROMOTE 1', 'REJOIN', 'SWITCH 1'])
    expect(client.ask(`SITE ${rest}`), rest).toMatch(/^-NOAUTH/)
})
