/* Nodes that have lost their data: one that has kept its nodes.conf finds its place without an operator. */
import { expect, test, vi } from 'vitest'
import { clusterOf, idOf, PORT } from '../cluster/shards.ts'
import { KEY, ONE, Scene, SLOT } from './scene.ts'

test('a replica that has synced through the former primary turns to the leader, and counts', () => {
  const it = new Scene(2)
  const [a, b, c] = it.a
  it.demand(a, `SET ${KEY} 1`)
  it.empty(c, true)
  c.boot()
  // The bus hears of the new primary only when its nodes.conf is saved.
  b.disk.slowestMs = 400
  it.world.runUntil(() => c.isReady)
  it.elect(b, '')
  b.disk.slowestMs = 2
  it.heal()
  b.kill()
  expect(it.ask(it.successorOf(b), `GET ${KEY}`)).toBe(ONE)
})

test('a primary stays in its shard when the last slot that it knows has gone to another', () => {
  const it = new Scene(2)
  const [emptied] = it.a
  it.empty(emptied, true)
  const leader = it.successorOf(emptied)
  it.until(() => clusterOf(it.b[0]).topology.owner(SLOT)?.id === idOf(leader))
  it.migrate(leader, it.b[0])
  it.until(() => it.owner(KEY) === it.b[0] && it.job(leader)!.isOver)
  it.cut([emptied], it.b)
  emptied.boot()
  it.world.run(500)
  it.heal()
  expect(clusterOf(emptied).topology.myself.primary?.id).toBe(idOf(leader))
  expect(clusterOf(emptied).topology.owner(SLOT)?.id).toBe(idOf(it.b[0]))
})

test('a replica does not follow the slots that its shard has given away', () => {
  const it = new Scene(2)
  const [a, , c] = it.a
  it.empty(c, true)
  it.migrate(a, it.b[0], `0 ${it.firstSlot(1) - 1}`)
  it.until(() => it.job(a)!.isOver)
  it.cut([c], it.a)
  c.boot()
  it.world.run(500)
  it.heal()
  expect(clusterOf(c).topology.myself.primary?.id).toBe(idOf(a))
})

test.each([
  ['offering', 'the registers'],
  ['committing', 'the registers'],
  ['offering', "Redis's rule"],
  ['committing', "Redis's rule"],
])("an emptied node's takeover costs an isolated leader no keys that it is %s, under %s", (state, rule) => {
  const it = new Scene(3)
  if (rule !== 'the registers') it.unupgraded.add(it.nodesOf(2)[1])
  it.world.run(1000)
  const [leader, member, emptied] = it.a
  const { topology } = clusterOf(leader)
  it.demand(leader, `SET ${KEY} 1`)
  it.empty(emptied, true)
  it.migrate(leader, it.b[0])
  it.reach(() => it.job(leader)!.state === state)
  it.cut([leader], [member, emptied])
  if (state === 'committing') it.b[0].kill()
  it.until(() => leader.node.quorum.state === 'isolated')
  // It has not heard the leader, and so knows of no sync set.
  emptied.boot()
  it.world.runUntil(() => emptied.isReady)
  expect(it.ask(emptied, 'CLUSTER FAILOVER TAKEOVER')).toContain('has not joined the sync set')
  // A node of 0.5.0 takes neither its directive nor the other replicas for signs of one.
  const { facts, myself } = clusterOf(emptied).state
  const signs = [
    vi.spyOn(facts, 'keys').mockReturnValue(1),
    ...myself.primary.replicas.map(node => vi.spyOn(node, 'hasSyncSet', 'get').mockReturnValue(false)),
  ]
  it.demand(emptied, 'CLUSTER FAILOVER TAKEOVER')
  for (const sign of signs) sign.mockRestore()
  it.world.runUntil(() => topology.owner(SLOT) !== topology.myself)
  it.heal()
  expect(it.ask(it.owner(KEY)!, `GET ${KEY}`)).toBe(ONE)
})

test('a shard that is silent is named, without a command that gives it up, once the stop has lasted', () => {
  const it = new Scene(3)
  const [other] = it.b
  const advice = `no replica has taken over from the primary ${it.a[0].host}:${PORT}`
  for (const server of it.a) server.kill()
  it.until(() => !clusterOf(other).topology.isUp)
  expect(it.ask(other, `GET ${KEY}`)).toBe('-CLUSTERDOWN The cluster is down')
  it.world.run(5000)
  expect(it.ask(other, `GET ${KEY}`)).toMatch(/^-CLUSTERDOWN The cluster is down: /)
  expect(it.ask(other, `GET ${KEY}`)).toContain(advice)
  expect(it.world.trace.join()).not.toContain('accept-loss')
  expect(
    it.world.trace.filter(line => line.includes(advice) && line.includes(` ${other.host} `)),
  ).toHaveLength(1)
  it.heal()
  it.world.run(100)
  expect(clusterOf(other).topology.advice).toBe('')
})
