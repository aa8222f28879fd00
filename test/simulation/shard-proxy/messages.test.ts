/* Subscribers and publishers at a cluster's URL, while primaries fail and slots move. */
import { expect, test } from 'vitest'
import { idOf, PORT } from '../cluster/shards.ts'
import { changeOf, entryOf } from '../quorum/record.ts'
import { A, B, C, HOME, start } from './start.ts'
import { delay, fail, heard, outcome, SCRIPT, type Setting, subscribeAt } from './subscribers.ts'

/** The messages of scripts cross the bus, as they do when the outbox is full. */
function startWithoutOutbox(): Setting {
  const it = start()
  for (const { node } of it.scene.servers) node.server.clusterMessages!.relay = () => false
  return it
}

test.each([
  ['SUBSCRIBE news', 'PUBLISH news', A],
  ['PSUBSCRIBE *s', 'PUBLISH news', A],
  [`SSUBSCRIBE ${B}`, `SPUBLISH ${B}`, B],
])('after %s, a failover of its shard loses and repeats no message', (subscribe, publish, key) => {
  const it = start()
  const { connect, proxy, scene, world } = it
  const [subscriber, publisher] = [connect(subscribe), connect(`${publish} 1`)]
  const primary = scene.owner(key)!
  world.network.cut(primary.host, proxy.host)
  publisher.send(`${publish} 2`)
  world.run(30)
  primary.losePower()
  publisher.send(`${publish} 3`)
  world.runUntil(() => publisher.replies.length === 2 || publisher.isClosed)
  expect([...outcome(it, subscriber), publisher.replies[0]]).toEqual(['1 2 3', ':1'])
})

test('the clients of a replica get a message from the bus, and not again from the log', () => {
  const it = start()
  const replica = it.scene.nodesOf(0).find(each => each !== it.scene.owner(A))!
  const direct = subscribeAt(it, replica)
  it.connect('SUBSCRIBE news')
  it.connect('PUBLISH news 1')
  expect(outcome(it, direct)).toEqual(['1'])
})

test('a handover does not close the subscriber of a shard channel', () => {
  const it = start()
  const { connect, scene } = it
  const [subscriber, publisher] = [connect(`SSUBSCRIBE ${B}`), connect(`SPUBLISH ${B} 1`)]
  scene.elect(scene.nodesOf(1).find(each => each !== scene.owner(B))!, '')
  publisher.ask(`SPUBLISH ${B} 2`)
  expect(outcome(it, subscriber)).toEqual(['1 2'])
})

test.each([
  ['with', []],
  ['without', ['quorum-writes no']],
])('a handover %s quorum writes loses and repeats no message', (_, directives) => {
  const it = start('', directives)
  const { connect, scene, world } = it
  const [subscriber, publisher] = [connect('SUBSCRIBE news'), connect('PING')]
  const [former, next] = [scene.owner(A)!, scene.nodesOf(0).find(each => each !== scene.owner(A))!]
  const others = [former, next, scene.owner(C)!].map(node => subscribeAt(it, node))
  const numbers = Array.from({ length: 300 }, (_, n) => n)
  for (const n of numbers) {
    if (n === 20) scene.demand(next, 'CLUSTER FAILOVER')
    publisher.send(`PUBLISH news ${n}`)
    world.run(2)
  }
  expect(outcome(it, subscriber)).toEqual([numbers.join(' ')])
  expect([scene.owner(A)!.host, ...others.map(heard)]).toEqual([
    next.host,
    ...others.map(() => numbers.join(' ')),
  ])
})

test.each([A, C])('without quorum writes, a failure of the shard of %s closes a subscriber', key => {
  const it = start('', ['quorum-writes no'])
  const subscriber = it.connect('SUBSCRIBE news')
  it.world.run(200)
  fail(it, key)
  expect(outcome(it, subscriber)).toEqual(['', 'missed-messages'])
})

test.each(['SUBSCRIBE news', 'PSUBSCRIBE *'])(
  'after %s, a failover of another shard closes nothing',
  { tags: 'release' },
  line => {
    const it = start()
    const subscriber = it.connect(line)
    const publisher = it.connect('PUBLISH news 1', `SPUBLISH ${C} other`)
    fail(it, C)
    publisher.ask('PUBLISH news 2')
    expect(outcome(it, subscriber)).toEqual(['1 2'])
  },
)

test.each([A, C])('a failover of the shard of %s loses and repeats no notification', key => {
  const it = start('', ['notify-keyspace-events E$'])
  const { connect, proxy, scene, world } = it
  const subscriber = connect('PSUBSCRIBE __keyevent@*')
  const writer = connect(`SET {${key}}1 x`)
  const primary = scene.owner(key)!
  world.network.cut(primary.host, proxy.host)
  for (const line of [`SET {${key}}2 x`, `EVAL redis.call('PUBLISH','__keyevent@0__:own','p') 1 ${key}`])
    writer.send(line)
  world.run(30)
  primary.losePower()
  writer.send(`SET {${key}}3 x`)
  world.runUntil(() => writer.replies.length === 3 || writer.isClosed)
  world.run(500)
  const [words, ...closing] = outcome(it, subscriber)
  expect([words.replaceAll(`{${key}}`, '').split(' ').sort(), closing]).toEqual([['1', '2', '3', 'p'], []])
})

test('a message that a failover undoes reaches the clients of other nodes only when it is repeated', () => {
  const it = start()
  const { connect, scene, world } = it
  const primary = scene.owner(A)!
  const [direct, publisher] = [subscribeAt(it, scene.owner(C)!), connect(`GET ${A}`)]
  scene.cut(
    [primary],
    scene.nodesOf(0).filter(each => each !== primary),
  )
  publisher.send('PUBLISH news 1')
  world.run(30)
  primary.losePower()
  world.runUntil(() => publisher.replies.length > 0)
  expect(outcome(it, direct)).toEqual(['1'])
})

test('the messages of the clients of any node reach all subscribers once', () => {
  const it = start()
  const { connect, scene, world } = it
  const subscribers = [connect('SUBSCRIBE news'), ...scene.servers.map(node => subscribeAt(it, node))]
  for (const [n, node] of scene.servers.entries()) {
    scene.ask(node, `PUBLISH news ${n}`)
    world.run(50)
  }
  expect([...new Set(subscribers.map(heard))]).toEqual(['0 1 2 3 4 5 6 7 8'])
})

test('the log has a message in a form that other replicas pass over', () => {
  const { connect, scene, world } = start()
  connect('SUBSCRIBE news')
  connect('PUBLISH news secret')
  world.run(50)
  const { replicationLog: log } = scene.owner(A)!.node.server
  // Redis and Valkey run a PUBLISH of their primary like any other.
  const text = Buffer.from(log.read(log.start, log.end - log.start)).toString('latin1')
  expect(text).toContain('$4\r\nPING\r\n$40\r\nholdfast-message 7:PUBLISH4:news6:secret\r\n')
})

test('a message that crosses the bus closes no subscriber until something fails', () => {
  const it = startWithoutOutbox()
  const subscriber = it.connect('SUBSCRIBE news')
  fail(it, C)
  it.world.run(3000)
  it.connect(`${SCRIPT} 1`)
  expect(outcome(it, subscriber)).toEqual(['1'])
})

test('a message that has crossed before a subscription does not count', () => {
  const it = startWithoutOutbox()
  it.connect(`${SCRIPT} 1`)
  it.world.run(100)
  const subscriber = it.connect('SUBSCRIBE news')
  fail(it, C)
  it.scene.heal()
  it.world.run(2000)
  fail(it, A)
  expect(outcome(it, subscriber)).toEqual([''])
})

test('a subscriber stays at a primary that has heard messages before it joined the shard', () => {
  const it = start()
  const { connect, scene, world } = it
  const [home, subscriber, added] = [scene.owner(A)!, connect('SUBSCRIBE news'), scene.addServer()]
  added.boot()
  scene.until(() => added.isReady)
  scene.demand(added, `CLUSTER MEET ${home.host} ${PORT}`)
  world.run(2000)
  connect('PUBLISH news 1')
  world.run(100)
  scene.demand(added, `CLUSTER REPLICATE ${idOf(home)}`)
  world.run(3000)
  scene.demand(home, changeOf(home, [...home.node.deployment.record.members, entryOf(added)]))
  world.run(500)
  scene.elect(added, '')
  connect('PUBLISH news 2')
  expect(outcome(it, subscriber)).toEqual(['1 2'])
})

test('a subscriber is closed when a shard whose messages it has had is gone', () => {
  const it = startWithoutOutbox()
  const subscriber = it.connect('SUBSCRIBE news')
  it.connect(`${SCRIPT} 1`)
  it.world.run(100)
  for (const node of it.scene.nodesOf(2)) node.losePower()
  expect(outcome(it, subscriber)).toEqual(['1', 'missed-messages'])
})

test('a subscriber is closed when a primary has failed with a message that it had yet to send', () => {
  const it = startWithoutOutbox()
  const { connect, scene, world } = it
  const primary = scene.owner(C)!
  const [subscriber, publisher] = [connect('SUBSCRIBE news'), connect(`GET ${C}`)]
  // Its replicas have only the log.
  primary.node.cluster!.publish = () => {}
  publisher.ask(`${SCRIPT} 1`)
  world.run(10)
  fail(it, C)
  expect(outcome(it, subscriber)).toEqual(['', 'missed-messages'])
})

test('a subscriber that came while another primary was cut off is closed when that is back', () => {
  const it = startWithoutOutbox()
  const { connect, scene, world } = it
  scene.cut([scene.owner(A)!], [scene.owner(C)!])
  world.run(3000)
  const subscriber = connect('SUBSCRIBE news')
  connect(`${SCRIPT} 1`)
  world.run(500)
  expect([subscriber.isClosed, subscriber.replies]).toEqual([false, []])
  world.network.heal()
  expect(outcome(it, subscriber)).toEqual(['', 'missed-messages'])
})

test('a subscriber is closed when a message has crossed while it had no primary', () => {
  const it = startWithoutOutbox()
  const { connect, proxy, scene, world } = it
  const [home, subscriber, publisher] = [scene.owner(A)!, connect('SUBSCRIBE news'), connect(`GET ${C}`)]
  world.run(200)
  home.losePower()
  publisher.ask(`${SCRIPT} 1`)
  // It comes when the successor has long taken over.
  const release = delay(it, from => from === proxy.host)
  scene.successorOf(home)
  world.run(5000)
  release()
  expect(outcome(it, subscriber)).toEqual(['', 'missed-messages'])
})

test('a subscription that waits for a failover is closed when a message has crossed meanwhile', () => {
  const it = startWithoutOutbox()
  const { connect, scene, world } = it
  const [late, publisher] = [connect(`GET ${A}`), connect(`GET ${C}`)]
  world.run(200)
  scene.owner(A)!.losePower()
  late.send('SUBSCRIBE news')
  world.run(5)
  publisher.ask(`${SCRIPT} 1`)
  world.runUntil(() => late.isClosed || late.replies.length > 0)
  expect(outcome(it, late)).toEqual(['', 'missed-messages'])
})

test('a subscriber stays while other slots move, but not if that of its shard channel does', {
  tags: 'release',
}, () => {
  const { connect, move, scene, world } = start()
  const [plain, sharded] = [connect('SUBSCRIBE news'), connect(`SSUBSCRIBE ${A}`)]
  move(A, scene.owner(B)!)
  expect(connect().ask('PUBLISH news 1')).toBe(':1')
  world.run(50)
  expect([plain.isClosed, heard(plain), sharded.isClosed, heard(sharded)]).toEqual([false, '1', true, ''])
})

test.each([
  ['SUBSCRIBE news', 'PUBLISH news 1', HOME],
  [`SSUBSCRIBE ${A}`, `SPUBLISH ${A} 1`, A],
])('after %s, a slot that has left and returned unseen closes the subscriber', (subscribe, publish, key) => {
  const it = start()
  const { connect, freezeMap, move, proxy, scene, world } = it
  const [subscriber, home] = [connect(subscribe), scene.owner(key)!]
  freezeMap()
  world.network.reject(proxy.host, home.host)
  world.network.reject(home.host, proxy.host)
  for (const client of home.node.server.clients.byId.values()) client.link?.dismiss()
  world.run(2000)
  move(key, scene.owner(B)!)
  // It is lost on the bus.
  scene.owner(B)!.node.cluster!.publish = () => {}
  scene.ask(scene.owner(B)!, publish)
  move(key, home)
  world.network.heal()
  world.run(5000)
  expect(outcome(it, subscriber)).toEqual(['', 'missed-messages'])
})

test('a move of slot 0 closes the subscribers, and its new shard keeps the messages', {
  tags: 'release',
}, () => {
  const it = start()
  const { connect, move, scene, world } = it
  const [first, publisher] = [connect('SUBSCRIBE news'), connect('PUBLISH news 1')]
  move(HOME, scene.owner(B)!)
  expect(outcome(it, first)).toEqual(['1', 'missed-messages'])
  const second = connect('SUBSCRIBE news')
  expect(publisher.ask('PUBLISH news 2')).toBe(':1')
  scene.owner(B)!.losePower()
  publisher.send('PUBLISH news 3')
  world.runUntil(() => publisher.replies.length > 0)
  expect(outcome(it, second)).toEqual(['2 3', 'missed-messages'])
})

test('a message that is published at the former owner of slot 0 closes the subscribers at the new one', () => {
  const it = start()
  const { connect, freezeMap, move, proxy, scene } = it
  const [former, stale] = [scene.owner(HOME)!, connect('PUBLISH news 0')]
  move(HOME, scene.owner(B)!)
  it.world.run(100)
  const subscriber = connect('SUBSCRIBE news')
  // As another proxy would, whose map is older.
  freezeMap()
  const { map } = proxy.node.backend
  const shard = map.shards.get(former.node.cluster!.state.myself.shardId)
  map.owner = () => shard
  stale.ask('PUBLISH news 1')
  expect(outcome(it, subscriber)).toEqual(['', 'missed-messages'])
})

test.each([
  ['SUBSCRIBE news', 'PUBLISH news'],
  [`SSUBSCRIBE ${A}`, `SPUBLISH ${A}`],
])('after %s, a late copy from the former primary is not delivered', (subscribe, publish) => {
  const it = start()
  const { connect, scene } = it
  const former = scene.owner(A)!
  const cluster = former.node.cluster!
  const [subscriber, publisher] = [connect(subscribe), connect('PING')]
  const late: Parameters<typeof cluster.publish>[0][] = []
  const send = cluster.publish.bind(cluster)
  cluster.publish = publication => void late.push(publication)
  publisher.ask(`${publish} 1`)
  scene.elect(scene.nodesOf(0).find(each => each !== former)!, '')
  publisher.ask(`${publish} 2`)
  it.world.run(500)
  for (const publication of late) send(publication)
  expect([late.length, ...outcome(it, subscriber)]).toEqual([1, '1 2'])
})

test('a subscriber at a primary that has handed over gets what the log brings, until it has moved', () => {
  const it = start('', ['quorum-writes no'])
  const { connect, proxy, scene, world } = it
  const [former, subscriber] = [scene.owner(A)!, connect('SUBSCRIBE news')]
  const next = scene.nodesOf(0).find(each => each !== former)!
  world.run(200)
  const release = delay(it, (_, to) => to === proxy.host)
  scene.demand(next, 'CLUSTER FAILOVER')
  scene.until(() => former.node.replication.linkUp())
  scene.ask(next, 'PUBLISH news 1')
  world.run(300)
  release()
  expect(outcome(it, subscriber)).toEqual(['1'])
})

test('a subscriber of notifications stays when two primaries without slot 0 lose their link', () => {
  const { connect, scene, world } = start('', ['enable-debug-command yes'])
  const subscriber = connect('PSUBSCRIBE *')
  world.run(200)
  scene.demand(scene.owner(B)!, `DEBUG CLUSTERLINK KILL FROM ${idOf(scene.owner(C)!)}`)
  world.run(3000)
  expect(subscriber.isClosed).toBe(false)
})
