/* Messages of scripts and transactions at another shard than that of the subscribers. */
import { expect, test } from 'vitest'
import { A, B, C, HOME, start } from './start.ts'
import { delay, fail, heard, outcome, SCRIPT, type Setting, subscribeAt } from './subscribers.ts'

/** A subscriber, and a publisher that has a connection to the third shard. */
function begin(directives: string[] = []) {
  const it = start('', directives)
  return { it, ...it, subscriber: it.connect('SUBSCRIBE news'), publisher: it.connect(`GET ${C}`) }
}

function outboxes({ scene }: Setting): number[] {
  return scene.servers.filter(each => each.isReady).map(({ node }) => node.server.metadata.count('outbox'))
}

test('a transaction in another database reaches the subscribers once, also if its shard fails over', {
  tags: 'release',
}, () => {
  const it = start()
  const { all, connect, proxy, scene, world } = it
  // Database 1 has the slot of this key.
  const primary = scene.owner('1')!
  expect(primary).not.toBe(scene.owner(HOME))
  const [subscriber, worker] = [connect('SELECT 1', 'SUBSCRIBE result'), connect('SELECT 1')]
  const store = (n: number): string[] => ['MULTI', `SETEX result 60 ${n}`, `PUBLISH result ${n}`, 'EXEC']
  all(worker, ...store(1))
  expect(outcome(it, subscriber)).toEqual(['1'])
  world.network.cut(primary.host, proxy.host)
  worker.sendAtOnce(store(2))
  world.run(30)
  primary.losePower()
  world.runUntil(() => worker.replies.length === 4)
  expect(outcome(it, subscriber)).toEqual(['1 2'])
})

test('the clients of every node get it once, and nothing stays in the outbox', { tags: 'release' }, () => {
  const { it, publisher, scene, subscriber } = begin()
  const direct = scene.servers.map(node => subscribeAt(it, node))
  publisher.ask(`${SCRIPT} 1`)
  expect([...outcome(it, subscriber), ...new Set(direct.map(heard))]).toEqual(['1', '1'])
  expect(new Set(outboxes(it))).toEqual(new Set([0]))
})

test('a successor sends what its primary had yet to send', () => {
  const { it, publisher, scene, subscriber } = begin()
  scene.owner(C)!.node.cluster!.relay = () => {}
  for (const n of [1, 2]) publisher.ask(`${SCRIPT} ${n}`)
  scene.owner(C)!.losePower()
  publisher.ask(`${SCRIPT} 3`)
  expect(outcome(it, subscriber)).toEqual(['1 2 3'])
})

test('a batch whose receipt is lost is not logged again, also by a successor', () => {
  const { it, publisher, scene, subscriber, world } = begin()
  scene.owner(A)!.node.cluster!.relay = () => {}
  publisher.ask(`${SCRIPT} 1`)
  world.run(500)
  fail(it, A)
  expect(outcome(it, subscriber)).toEqual(['1'])
  expect(new Set(outboxes(it))).toEqual(new Set([0]))
})

test('a batch that a failover undoes has got no receipt', () => {
  const { it, publisher, scene, subscriber, world } = begin()
  const home = scene.owner(A)!
  world.run(200)
  scene.cut(
    [home],
    scene.nodesOf(0).filter(each => each !== home),
  )
  publisher.ask(`${SCRIPT} 1`)
  world.run(30)
  home.losePower()
  expect(outcome(it, subscriber)).toEqual(['1'])
})

test('a message that a failover undoes is relayed only when it is repeated', () => {
  const { it, publisher, scene, subscriber, world } = begin()
  const primary = scene.owner(C)!
  scene.cut(
    [primary],
    scene.nodesOf(2).filter(each => each !== primary),
  )
  publisher.send(`${SCRIPT} 1`)
  world.run(30)
  primary.losePower()
  world.runUntil(() => publisher.replies.length > 0)
  expect(outcome(it, subscriber)).toEqual(['1'])
})

test('a subscription that waits for a failover gets what is published meanwhile', () => {
  const { it, connect, proxy, publisher, scene, subscriber, world } = begin()
  const [home, late] = [scene.owner(A)!, connect(`GET ${A}`)]
  world.run(200)
  home.losePower()
  late.send('SUBSCRIBE news')
  publisher.ask(`${SCRIPT} 1`)
  const release = delay(it, from => from === proxy.host)
  scene.successorOf(home)
  world.run(500)
  release()
  expect([...outcome(it, subscriber), heard(late)]).toEqual(['1', 'news 1'])
})

test('a primary that has restarted relays before it has heard from the shard of slot 0', () => {
  const { it, publisher, scene, subscriber, world } = begin()
  const [home, primary] = [scene.owner(A)!, scene.owner(C)!]
  const release = delay(it, (from, to) => from === home.host && to === primary.host)
  primary.kill()
  primary.boot()
  publisher.ask(`${SCRIPT} 1`)
  expect(scene.owner(C)).toBe(primary)
  release()
  world.run(500)
  fail(it, A)
  expect(outcome(it, subscriber)).toEqual(['1'])
})

test('a subscription does not wait for the replies to earlier ones', () => {
  const { it, connect, proxy, publisher, scene, world } = begin()
  const client = connect('SUBSCRIBE old')
  const release = delay(it, (from, to) => from === scene.owner(A)!.host && to === proxy.host)
  for (const line of ['UNSUBSCRIBE old', 'SUBSCRIBE other', 'SUBSCRIBE news']) client.send(line)
  world.run(5)
  publisher.ask(`${SCRIPT} 1`)
  world.run(20)
  release()
  expect(outcome(it, client)).toEqual(['old other news 1'])
})

test.each([
  ['with', []],
  ['without', ['quorum-writes no']],
])(
  'handovers of both shards %s quorum writes lose and repeat nothing',
  { tags: 'release' },
  (_, directives) => {
    const { it, publisher, scene, subscriber, world } = begin(directives)
    const successor = (shard: number, key: string) =>
      scene.nodesOf(shard).find(each => each !== scene.owner(key))!
    const numbers = Array.from({ length: 300 }, (_, n) => n)
    for (const n of numbers) {
      if (n === 20) scene.demand(successor(0, A), 'CLUSTER FAILOVER')
      if (n === 150) scene.demand(successor(2, C), 'CLUSTER FAILOVER')
      publisher.send(`${SCRIPT} ${n}`)
      world.run(2)
    }
    expect(outcome(it, subscriber)).toEqual([numbers.join(' ')])
  },
)

test.each([
  [3000, ['1']],
  [70_000, ['', 'missed-messages']],
])(
  'a message that is cut off for %i ms arrives, or closes the subscribers',
  { tags: 'release' },
  (ms, expected) => {
    const { it, publisher, scene, subscriber, world } = begin()
    const cluster = scene.owner(C)!.node.cluster!
    cluster.relay = () => {}
    publisher.ask(`${SCRIPT} 1`)
    world.run(ms)
    delete cluster.relay
    expect(outcome(it, subscriber)).toEqual(expected)
  },
)

test('a message that the former shard of slot 0 may have delivered closes the subscribers at the new one', () => {
  const it = start()
  const { connect, move, scene } = it
  scene.owner(HOME)!.node.cluster!.relay = () => {}
  connect(`${SCRIPT} 1`)
  const cluster = scene.owner(C)!.node.cluster!
  cluster.relay = () => {}
  move(HOME, scene.owner(B)!)
  const subscriber = connect('SUBSCRIBE news')
  delete cluster.relay
  expect(outcome(it, subscriber)).toEqual(['', 'missed-messages'])
})

test.each(['news', 'news __keyspace@0__:k'])(
  'SUBSCRIBE %s closes if slot 0 moves before its confirmation arrives',
  channels => {
    const it = start()
    const { connect, move, proxy, scene, world } = it
    const [home, client] = [scene.owner(HOME)!, connect('SUBSCRIBE old', 'UNSUBSCRIBE old')]
    const release = delay(it, (from, to) => from === home.host && to === proxy.host)
    client.send(`SUBSCRIBE ${channels}`)
    world.run(5)
    move(HOME, scene.owner(B)!)
    world.run(100)
    release()
    connect(`${SCRIPT} 1`)
    expect(outcome(it, client).at(-1)).toBe('missed-messages')
  },
)
