/* Subscribers and caches behind a proxy, step by step. */

import { expect, test } from 'vitest'
import { illness } from '../checkers/health.ts'
import { setIllness } from '../quorum/status.ts'
import { endOfReply, VirtualClient } from '../world/client.ts'
import type { Machine } from '../world/machine.ts'
import { attachment } from './attachment.ts'
import { start as startProxied } from './start.ts'
import { asResp2 } from './subscriber.ts'

const MIB = "string.rep('x',2^20)"

function start(...setup: Parameters<typeof startProxied>) {
  const scene = startProxied(...setup)
  const { ask, deployment, proxy, servers, world } = scene
  const { network } = world
  const settle = (): void => world.runUntil(() => (illness(deployment) ?? setIllness(deployment)) === null)
  return {
    ...scene,
    settle,
    connect(...lines: string[]): VirtualClient {
      const client = new VirtualClient(world, proxy.host)
      client.ask('PING')
      client.keepsBytes = true
      for (const line of lines) client.send(line)
      world.run(20)
      expect(heard(client).filter(reply => !reply.startsWith('-')).length).toBeGreaterThanOrEqual(
        lines.length,
      )
      return client
    },
    /** Each is confirmed to a direct client. */
    publish(...messages: string[]): void {
      for (const message of messages) expect(ask(`PUBLISH ${message}`)).toMatch(/^:/)
      world.run(10)
    },
    /** So many messages of 1 MiB, each after its number. */
    flood(channel: string, count: number): void {
      for (let n = 0; n < count; n++) ask(`EVAL redis.call('PUBLISH','${channel}','${n}'..${MIB}) 0`)
    },
    /** The proxy hears no server until `heal`. */
    deafen(these: readonly Machine[] = servers): void {
      for (const { host } of these) network.cut(host, proxy.host)
    },
    /** What is under way to the proxy is lost. */
    cutConnections(): void {
      for (const socket of [...network.sockets])
        if (socket.life.host === proxy.host && socket.addr.endsWith(':6379')) socket.reset()
    },
    heal(): void {
      network.heal()
      world.run(1500)
    },
    failOver(): void {
      deployment.primaries[0].losePower()
      world.run(1500)
    },
    handOver(): void {
      deployment.command(deployment.sentinels[0], 'SENTINEL FAILOVER m')
      world.run(1500)
      expect(deployment.primaries[0]).not.toBe(servers[0])
    },
    restartAll(): void {
      for (const server of servers) server.kill()
      for (const server of servers) server.boot()
      settle()
    },
  }
}

type Scene = ReturnType<typeof start>

/** Takes what has arrived, each value as its words, without the hellos of sentinels. */
function heard(client: VirtualClient): string[] {
  const text = asResp2(client.received)
  const values: string[] = []
  client.received = ''
  for (let at = 0, end = endOfReply(text, 0); end > 0; at = end, end = endOfReply(text, at)) {
    const words = text
      .slice(at, end - 2)
      .split('\r\n')
      .filter(line => !/^[*$]\d/.test(line))
    values.push(
      words.map(word => (word.length > 1000 ? `${word.split('x', 1)}+${word.length}` : word)).join(' '),
    )
  }
  return values.filter(value => !value.includes('__sentinel__:hello'))
}

/** The rules in test/rules/areas/messages.ts are told apart by these two complaints. */
function expectHeard(client: VirtualClient, ...values: string[]): void {
  expect(client.isClosed, 'it is closed although nothing is lost').toBe(false)
  expect(heard(client), 'it hears something else').toEqual(values)
}

function expectClosed(it: Scene, client: VirtualClient, reason = 'missed-messages'): void {
  expect(client.isClosed, 'it stays open although something may be lost').toBe(true)
  expect([heard(client), it.reasons()]).toEqual([[], [reason]])
}

const FAULTS: Record<string, (it: Scene) => void> = {
  'a loss of power': it => it.failOver(),
  'a freeze': it => {
    it.servers[0].pause(1500)
    it.world.run(2000)
  },
  'a planned failover': it => it.handOver(),
  'a cut connection': it => it.cutConnections(),
  'a restart of all': it => it.restartAll(),
  'two failovers': it => {
    it.failOver()
    it.servers[0].boot()
    it.settle()
    it.failOver()
  },
}

test.each(Object.keys(FAULTS))('each message arrives once and in order through %s', fault => {
  const it = start()
  // The sentinels' hellos have no number in the log.
  const lines = ['SUBSCRIBE a', 'PSUBSCRIBE a* *', 'SSUBSCRIBE a', 'SUBSCRIBE __sentinel__:hello']
  const clients = [it.connect(...lines), it.connect('HELLO 3', ...lines)]
  const ways = (n: number): string[] => [`message a ${n}`, `pmessage * a ${n}`, `pmessage a* a ${n}`]
  it.world.run(2500)
  it.publish('a 1')
  it.deafen()
  it.publish('a 2')
  it.ask('SPUBLISH a 3')
  it.ask("EVAL redis.call('PUBLISH','b',4) 0")
  it.ask("EVAL redis.set_repl(redis.REPL_NONE);redis.call('PUBLISH','b',5) 0")
  FAULTS[fault]!(it)
  it.cutConnections()
  it.publish('a 6')
  it.heal()
  const receivers = it.ask('PUBLISH a 7')
  it.world.run(10)
  expect(clients[1]!.received).not.toMatch(/^\*\d/m)
  for (const client of clients)
    expectHeard(
      client,
      ...[1, 2].flatMap(ways),
      'smessage a 3',
      'pmessage * b 4',
      'pmessage * b 5',
      ...[6, 7].flatMap(ways),
    )
  expect(receivers).toBe(':6')
})

test('a message that has arrived by one pattern still arrives by the other', () => {
  const it = start()
  const client = it.connect('PSUBSCRIBE a* *a')
  new VirtualClient(it.world, it.servers[0].host).send(
    `EVAL redis.call('PUBLISH','a',string.rep('x',60000)) 0`,
  )
  for (let n = 0; n < 5000 && client.received === ''; n++) it.world.run(0.01)
  it.deafen()
  it.world.run(200)
  const first = heard(client)
  it.failOver()
  it.heal()
  expect(first).toHaveLength(1)
  expectHeard(client, ...['pmessage *a a +60000', 'pmessage a* a +60000'].filter(each => each !== first[0]))
})

test('a message that is not committed arrives only when it is published again', () => {
  const it = start()
  const [client, publisher, late] = [it.connect('SUBSCRIBE a'), it.connect(), it.connect()]
  for (const { host } of it.servers.slice(1)) it.world.network.cut(it.servers[0].host, host)
  publisher.send('PUBLISH a 1')
  it.world.run(10)
  late.send('SUBSCRIBE b')
  it.world.run(10)
  it.deafen()
  it.failOver()
  it.publish('b 2')
  it.heal()
  expectHeard(client, 'message a 1')
  expectHeard(late, 'subscribe b :1', 'message b 2')
})

test('messages that arrive while it is being set up again keep their order', () => {
  const it = start()
  const client = it.connect('SUBSCRIBE a')
  const publisher = new VirtualClient(it.world, it.servers[0].host)
  const all = Array.from({ length: 400 }, (_, n) => `a ${n}`)
  for (const [n, message] of all.entries()) {
    if (n === 20) it.cutConnections()
    publisher.send(`PUBLISH ${message}`)
    it.world.run(0.1)
  }
  it.world.run(50)
  expectHeard(client, ...all.map(message => `message ${message}`))
})

test.each(['in flight', 'in the outage'])('a subscription counts from when it was sent: %s', when => {
  const it = start()
  const [first, further] = [it.connect(), it.connect('SUBSCRIBE a')]
  it.deafen()
  if (when === 'in the outage') it.failOver()
  it.publish('result early', 'a 1')
  for (const client of [first, further]) client.send('subscribe result')
  it.world.run(5)
  it.publish('result 2', 'a 3')
  if (when === 'in flight') it.failOver()
  it.publish('result 4')
  it.heal()
  expectHeard(first, 'subscribe result :1', 'message result 2', 'message result 4')
  expectHeard(
    further,
    'message a 1',
    'subscribe result :2',
    'message result 2',
    'message a 3',
    'message result 4',
  )
})

test('subscriptions that arrive during a long replay count from their arrival', { tags: 'release' }, () => {
  const it = start('receipt', ['appendonly no'])
  const client = it.connect('SUBSCRIBE a')
  it.deafen()
  it.failOver()
  it.flood('a', 4)
  it.world.network.heal()
  it.world.runUntil(() => client.received !== '')
  for (const name of ['b', 'c']) {
    client.send(`SUBSCRIBE ${name}`)
    it.world.run(2)
    it.ask(`PUBLISH ${name} x`)
  }
  expect(client.received.length).toBeLessThan(3 << 20)
  it.heal()
  expect(heard(client).slice(4)).toEqual(['subscribe b :2', 'message b x', 'subscribe c :3', 'message c x'])
})

test('a first subscription in flight closes the connection if only the files know its time', () => {
  const it = start()
  const client = it.connect()
  it.deafen()
  client.send('SUBSCRIBE a')
  it.world.run(5)
  it.publish('a 1')
  it.restartAll()
  it.cutConnections()
  it.heal()
  expectClosed(it, client)
})

test('PING and UNSUBSCRIBE overtake no message', () => {
  const it = start()
  const client = it.connect('SUBSCRIBE a b')
  it.deafen()
  it.publish('a 1')
  client.sendAtOnce(['PING x', 'UNSUBSCRIBE a'])
  it.failOver()
  it.heal()
  it.publish('a 2', 'b 3')
  expectHeard(client, 'message a 1', 'pong x', 'unsubscribe a :1', 'message b 3')
})

test('a blocked request with a subscription behind it holds up no message', () => {
  const it = start()
  const client = it.connect('HELLO 3', 'SUBSCRIBE a')
  client.sendAtOnce(['BLPOP q 0', 'SUBSCRIBE b'])
  it.failOver()
  it.publish('b 1', 'a 2')
  expectHeard(client, 'message a 2')
})

test('a write after a change of the subscriptions loses no message', () => {
  const it = start()
  const [joining, leaving] = [it.connect('HELLO 3'), it.connect('HELLO 3', 'SUBSCRIBE a')]
  it.deafen()
  it.publish('a 1')
  joining.sendAtOnce(['SUBSCRIBE a', 'PUBLISH a 2'])
  it.world.run(10)
  leaving.sendAtOnce(['UNSUBSCRIBE a', 'INCR n'])
  it.world.run(10)
  it.failOver()
  it.heal()
  expectHeard(joining, 'subscribe a :1', ':2', 'message a 2')
  expectHeard(leaving, 'message a 1', 'message a 2', 'unsubscribe a :0', ':1')
})

test('an idle subscriber outlasts more messages than are kept, and large ones are replayed slowly', () => {
  const it = start('receipt', ['appendonly no', 'client-output-buffer-limit pubsub 3mb 0 0'])
  const client = it.connect('SUBSCRIBE a')
  it.flood('other', 66)
  it.deafen()
  it.failOver()
  it.flood('a', 8)
  it.heal()
  expectHeard(client, ...Array.from({ length: 8 }, (_, n) => `message a ${n}+${2 ** 20 + 1}`))
})

test('it closes if the messages are no longer kept, and its requests do not run', () => {
  const it = start('receipt', ['appendonly no'])
  const client = it.connect('HELLO 3', 'SUBSCRIBE a')
  it.deafen()
  it.failOver()
  client.send('INCR n')
  it.publish('a 1')
  it.flood('other', 66)
  it.heal()
  expectClosed(it, client)
  expect(it.ask('GET n')).toBe('$-1')
})

test.each(['yes', 'no'])('a snapshot has the count, but no message (aof-use-rdb-preamble %s)', preamble => {
  const it = start('receipt', [`aof-use-rdb-preamble ${preamble}`])
  const client = it.connect('SUBSCRIBE a')
  const restart = (): void => {
    for (const server of it.servers) it.ask('BGREWRITEAOF', server)
    it.world.run(300)
    it.restartAll()
    it.cutConnections()
    it.heal()
  }
  it.publish('a 1')
  restart()
  expectHeard(client, 'message a 1')
  it.deafen()
  it.publish('a 2')
  restart()
  expectClosed(it, client)
})

test('nothing is replayed to a user who has lost the right', () => {
  const it = start('receipt', ['user ann on >pw +@all &a'])
  const client = it.connect('AUTH ann pw', 'SUBSCRIBE a')
  const late = it.connect('AUTH ann pw')
  it.deafen()
  it.failOver()
  it.ask('ACL SETUSER ann resetchannels')
  late.send('SUBSCRIBE a')
  it.world.run(10)
  it.publish('a 1')
  it.heal()
  expectClosed(it, client, 'state')
  expectHeard(late, expect.stringMatching(/^-NOPERM/))
})

test('without quorum writes it outlasts a cut connection and a planned failover', () => {
  const it = start('no')
  const client = it.connect('SUBSCRIBE a')
  it.deafen()
  it.publish('a 1')
  it.cutConnections()
  it.heal()
  it.deafen(it.servers.slice(1))
  it.handOver()
  it.publish('a 2')
  it.heal()
  expectHeard(client, 'message a 1', 'message a 2')
})

test('without quorum writes it outlasts a second planned failover that its proxy has missed', () => {
  const it = start('no')
  const client = it.connect('SUBSCRIBE a')
  it.deafen(it.servers.slice(1))
  it.handOver()
  it.publish('a 1')
  it.deployment.command(it.deployment.sentinels[0], 'SENTINEL FAILOVER m')
  it.deafen()
  it.world.run(1500)
  it.publish('a 2')
  it.heal()
  expectHeard(client, 'message a 1', 'message a 2')
})

test('without quorum writes it is closed if it has heard a primary whose handover was aborted', () => {
  const it = start('no')
  const { network, onNote } = it.world
  const [a, b] = it.servers
  const client = it.connect('SUBSCRIBE a')
  // The successor takes over, but its answer is lost, so both go on.
  onNote.add((_, line) => line.includes('Failover request received') && network.cut(b.host, a.host))
  it.ask(`FAILOVER TO ${b.host} 6379 TIMEOUT 100`)
  new VirtualClient(it.world, a.host).send('PUBLISH a undone')
  it.world.runUntil(() => client.received.includes('undone'))
  expectHeard(client, 'message a undone')
  a.losePower()
  expect(it.ask('PUBLISH a 1', b)).toBe(':0')
  it.world.run(3000)
  expectClosed(it, client)
})

test('without quorum writes any other failover closes it', () => {
  const it = start('no')
  const client = it.connect('SUBSCRIBE a')
  it.failOver()
  expectClosed(it, client)
})

test('a client that has been shown uncommitted messages is closed', () => {
  const it = start()
  const client = it.connect('HELLO 3', 'SUBSCRIBE a', 'CLIENT QUORUM OFF')
  for (const { host } of it.servers.slice(1)) it.world.network.cut(it.servers[0].host, host)
  new VirtualClient(it.world, it.servers[0].host).send('PUBLISH a undone')
  it.world.run(5)
  expectHeard(client, 'message a undone')
  it.deafen()
  it.failOver()
  it.publish('a 1')
  it.heal()
  expectClosed(it, client)
})

test('an accepted loss closes it', () => {
  const it = start()
  const client = it.connect('SUBSCRIBE a')
  it.servers[1].kill()
  it.failOver()
  expect(it.ask('QUORUM ACCEPT-LOSS', it.servers[2])).toMatch(/^\+/)
  it.world.run(8000)
  expectClosed(it, client)
})

test.each([['SUBSCRIBE a'], ['CLIENT TRACKING ON']])(
  'silence lasts no longer than hold-timeout: %s',
  { tags: 'release' },
  line => {
    const it = start('receipt', [], 'hold-timeout 2000')
    const client = it.connect('HELLO 3', line)
    it.world.run(5000)
    expectHeard(client)
    it.deafen()
    it.world.run(4100)
    expectClosed(it, client, 'hold-timeout')
  },
)

test.each(['', ' OPTIN', ' OPTOUT', ' BCAST PREFIX k'])(
  'a cache is dropped before and after the gap:%s',
  mode => {
    const it = start()
    const client = it.connect(
      'HELLO 3',
      `CLIENT TRACKING ON${mode}`,
      ...(mode === ' OPTIN' ? ['CLIENT CACHING YES'] : []),
    )
    it.deafen()
    it.failOver()
    expectHeard(client, 'invalidate _')
    client.send('GET k')
    it.heal()
    it.ask('SET k 1')
    it.world.run(10)
    expectHeard(client, 'invalidate _', '_', 'invalidate k')
  },
)

test("a connection that gets another's invalidations is closed", () => {
  const it = start()
  const target = it.connect('HELLO 3')
  target.send('CLIENT ID')
  it.world.run(10)
  expect(it.ask(`CLIENT TRACKING ON REDIRECT ${heard(target)[0]!.slice(1)}`)).toBe('+OK')
  it.world.run(10)
  it.failOver()
  expectClosed(it, target, 'state')
})

test('a proxy from before 0.7.0 is refused, and a malformed PROXY LISTEN gets an error', () => {
  const it = start()
  const [old, current] = [1, 2].map(() => new VirtualClient(it.world, it.servers[0].host))
  expect(old.ask(attachment({ version: 3 }))).toMatch(/^-DENIED .* older than Holdfast 0.7.0/)
  expect(current.ask(attachment({}))).toMatch(/^\*/)
  for (const text of ['{', 'null', '{"mark":"x","heard":0,"late":[]}', '{"mark":"","heard":0,"late":[{}]}'])
    expect(current.ask(`PROXY LISTEN ${text}`)).toBe('-ERR syntax error')
})
