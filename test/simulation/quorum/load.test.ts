/* Load slows quorum writes down, and does not break them; on real servers in virtual time. */
import { describe, expect, test } from 'vitest'
import { SentinelMachine } from '../world/sentinel-machine.ts'
import { Trio } from './trio.ts'

const KB = 1024
const MB = 1024 * KB
const IMPATIENT = 'quorum-writes receipt\nquorum-timeout 500'

/** Each connection carries about 1 MB a second. */
function slowDown(it: Trio): void {
  it.world.network.slowestMs = 28
}

const troubles = (it: Trio) =>
  it.world.trace.filter(line => /closed \d+ connections|output buffer limits|state isolated/.test(line))

describe('over slow links', () => {
  test.each(['receipt', 'fsync'])('%s: a value above all limits of the replicas is confirmed', mode => {
    const limits = 'repl-backlog-size 16kb\nclient-output-buffer-limit replica 256kb 128kb 1'
    const it = new Trio(`${IMPATIENT}\nquorum-writes ${mode}\n${limits}`)
    const [a, b] = it.servers
    const [writer, other, reader, onReplica] = [a, a, a, b].map(server => it.connect(server))
    other.ask('SET old 1')
    slowDown(it)
    writer.send(`SET big ${'x'.repeat(3 * MB)}`)
    it.world.runUntil(() => a.node.server.keyspace.keys() === 2)
    other.send('SET small 1')
    expect([reader.ask('GET old'), onReplica.ask('GET old'), writer.replies]).toEqual([
      '$1\r\n1',
      '$1\r\n1',
      [],
    ])
    it.world.run(6000)
    expect([writer.replies, other.replies, troubles(it)]).toEqual([['+OK'], ['+OK'], []])
  })

  test('a bulk load waits for the majority, and other writers get their turn', () => {
    const it = new Trio(IMPATIENT)
    const [a] = it.servers
    const [loader, other] = [it.connect(a), it.connect(a)]
    const { confirmation, replicationLog } = a.node.server
    slowDown(it)
    // Short requests that log much, so that the writer's own link does not slow it down.
    const script = "redis.call('set','k',string.rep('x',100000))"
    for (let i = 0; i < 60; i++) loader.send(`EVAL ${script} 0`)
    it.world.run(200)
    expect(other.ask('INCR n')).toBe(':1')
    expect(loader.replies.length).toBeLessThan(30)
    let ahead = 0
    it.world.runUntil(() => {
      ahead = Math.max(ahead, replicationLog.end - confirmation.commit.offset)
      return loader.replies.length === 60 || loader.isClosed
    })
    expect([loader.replies.length, troubles(it)]).toEqual([60, []])
    expect(ahead).toBeLessThan(1.2 * MB)
  })

  test('the deadline runs when the stream stops in the middle of a value', () => {
    const it = new Trio(IMPATIENT)
    const [a] = it.servers
    const writer = it.connect(a)
    slowDown(it)
    writer.send(`SETRANGE big 0 ${'x'.repeat(MB)}`)
    it.world.runUntil(() => a.node.server.keyspace.keys() === 1)
    it.world.run(200)
    it.isolate(a)
    it.world.run(1000)
    expect([writer.replies, writer.isClosed]).toEqual([[], true])
  })
})

test('the deadline runs while members receive a trickle of writes and confirm none', () => {
  const it = new Trio(IMPATIENT)
  const [a, b, c] = it.servers
  const [writer, careless] = [it.connect(a), it.connect(a)]
  careless.ask('CLIENT QUORUM OFF')
  for (const replica of [b, c]) it.ask(replica, 'CLIENT PAUSE 10000 WRITE')
  writer.send('SET key 1')
  for (let i = 0; i < 20; i++) {
    expect(careless.ask(`SET other ${'x'.repeat(10 * KB)}`)).toBe('+OK')
    it.world.run(50)
  }
  expect(writer.isClosed).toBe(true)
})

test.each([1, 2])('after a failover to replica %i, one that is behind needs no full sync', elected => {
  const it = new Trio('quorum-writes receipt\nrepl-backlog-size 16kb')
  const [a, b, c] = it.servers
  c.pause(700)
  for (let i = 0; i < 3; i++) it.ask(a, `SET key${i} ${'x'.repeat(MB)}`)
  it.world.run(300)
  a.kill()
  it.world.run(500)
  it.ask(it.servers[elected], 'REPLICAOF NO ONE')
  it.until(it.servers[elected], 'members_online', '2')
  expect([it.ask(c, 'DBSIZE'), b.node.server.stats.syncFull]).toEqual([':3', 0])
  it.world.run(2000)
  expect(b.node.server.replicationLog.length()).toBeLessThan(MB)
})

test('sentinels and the deadline wait for servers that work on a very large value', () => {
  const it = new Trio(`${IMPATIENT}\nquorum-lease 200\nappendonly no`)
  const [a, b, c] = it.servers
  const config = `sentinel monitor m ${a.host} 6379 1\nsentinel down-after-milliseconds m 200\n`
  new SentinelMachine(it.world, '10.0.2.1', config).boot()
  it.world.run(500)
  const writer = it.connect(a)
  const value = 'x'.repeat(MB)
  writer.write(`*3\r\n$3\r\nSET\r\n$3\r\nbig\r\n$${60 * MB}\r\n`)
  for (let i = 0; i < 60; i++) {
    writer.write(value)
    it.world.run(30)
  }
  a.life.work(800)
  writer.write('\r\n')
  it.world.runUntil(() => b.node.replication.link.received > 59 * MB)
  for (const replica of [b, c]) replica.pause(1450)
  it.world.run(4000)
  expect([writer.replies, it.info(a, 'state')]).toEqual([['+OK'], 'leader'])
  expect(it.world.trace.filter(line => line.includes('+sdown master'))).toEqual([])
  a.pause(10_000)
  it.world.run(3000)
  expect([b, c].map(server => it.info(server, 'state'))).toContain('leader')
})

test('a client whose requests wait is not read without end', () => {
  const it = new Trio('quorum-writes receipt\nclient-query-buffer-limit 17mb')
  const [a] = it.servers
  const client = it.connect(a)
  it.ask(a, 'CLIENT PAUSE 2000 WRITE')
  client.send('SET first 1')
  const request = `EXISTS ${'x'.repeat(MB)}`
  for (let i = 0; i < 18; i++) client.send(request)
  it.world.runUntil(() => client.replies.length === 19 || client.isClosed)
  expect(client.replies.length).toBe(19)
})

test('before a slow command the replicas learn what is committed', () => {
  const it = new Trio()
  const [a, b] = it.servers
  const [writer, reader] = [it.connect(a), it.connect(b)]
  writer.ask('SET new 1')
  writer.ask('KEYS *')
  a.pause(5000)
  expect(reader.ask('GET new')).toBe('$1\r\n1')
})

describe('a backup', () => {
  const ask = (it: Trio, server, lines: string[]) => {
    const tool = it.connect(server)
    for (const line of lines) tool.ask(line)
    tool.keepsBytes = true
    tool.send('SYNC')
    return tool
  }

  test.each([
    ['with a length', [], /^\$\d+\r\nREDIS.*paid/s],
    ['with a mark', ['REPLCONF capa eof'], /^\$EOF:(\w{40}).*paid.*\1$/s],
  ])('%s is complete only when its writes are committed', (_, lines, complete) => {
    const it = new Trio()
    const [a, b, c] = it.servers
    for (const replica of [b, c]) replica.pause(600)
    it.connect(a).send('SET paid 1')
    it.world.run(10)
    const tool = ask(it, a, lines)
    it.world.run(400)
    expect(tool.received).not.toMatch(complete)
    it.world.run(400)
    expect(tool.received).toMatch(complete)
  })

  test('is given up and then refused without a quorum, unless it asks for what there is', () => {
    const it = new Trio()
    const [a] = it.servers
    it.isolate(a)
    it.connect(a).send('SET dirty 1')
    it.world.run(10)
    const early = ask(it, a, [])
    it.world.run(4000)
    const [late, careless] = [ask(it, a, []), ask(it, a, ['CLIENT QUORUM OFF'])]
    it.world.run(500)
    expect([early.isClosed, early.received.trim()]).toEqual([true, ''])
    expect(late.received).toMatch(/^-NOREPLICAS .*--uncommitted/)
    expect(careless.received).toContain('dirty')
  })

  test('is followed by committed writes only', () => {
    const it = new Trio()
    const [a, b, c] = it.servers
    const tool = ask(it, a, [])
    it.world.run(200)
    for (const replica of [b, c]) replica.pause(600)
    it.connect(a).send('SET paid 1')
    it.world.run(400)
    expect(tool.received).not.toContain('paid')
    it.world.run(400)
    expect(tool.received).toContain('paid')
  })
})
