/* Faults and commands that the random runs do not have, on real servers in virtual time. */
import { describe, expect, test } from 'vitest'
import type { Machine } from '../world/machine.ts'
import { found } from './record.ts'
import { Trio, WAITING } from './trio.ts'

const ONE = '$1\r\n1'

function elect(it: Trio, server: Machine): void {
  it.ask(server, 'REPLICAOF NO ONE')
  it.until(server, 'state', 'leader')
}

/**
 * The first two servers confirm a write. The second is shut down and restarted, the first dies, and the third
 * stands for election. Returns its state, and what it has of the write.
 */
function restartsWithoutWrite(it: Trio, meanwhile: (stopped: Machine) => void): unknown[] {
  const [a, b, c] = it.servers
  it.world.run(1000)
  it.isolate(c)
  expect(it.ask(a, 'SET kept 1')).toBe('+OK')
  b.signal('SIGTERM')
  it.world.runUntil(() => !b.isRunning)
  meanwhile(b)
  a.losePower()
  c.kill()
  it.world.network.heal()
  for (const server of [b, c]) server.boot()
  it.world.run(500)
  it.ask(c, 'REPLICAOF NO ONE')
  it.world.run(3000)
  return [it.info(c, 'state'), it.ask(c, 'GET kept')]
}

describe('confirmed writes', () => {
  test('a leader that has dissolved its set unheard is not promoted past the set', () => {
    const it = new Trio()
    const [a, b] = it.servers
    it.isolate(a)
    it.ask(a, 'CONFIG SET quorum-writes no')
    a.losePower()
    elect(it, b)
    it.world.run(10_000)
    it.world.network.heal()
    a.boot()
    it.world.run(3000)
    it.ask(a, `REPLICAOF ${b.host} 6379`)
    it.world.run(20_000)
    it.isolate(a)
    const mode = it.info(b, 'mode')
    expect(it.ask(b, 'SET kept 1')).toBe('+OK')
    b.kill()
    it.ask(a, 'REPLICAOF NO ONE')
    expect([mode, it.ask(a, 'SET other 1')]).toEqual(['receipt', expect.stringMatching(/^-READONLY/)])
  })

  test('a member whose file is shorter than at its shutdown does not count', () => {
    const it = new Trio('quorum-writes fsync')
    const reply = restartsWithoutWrite(it, ({ node }) => {
      const { directory, manifest } = node.persistence.aof.files
      const path = directory.file(manifest.incremental.at(-1)!.name)
      const file = path
        .split('/')
        .filter(Boolean)
        .reduce((entry, name) => entry.names.get(name), it.servers[1]!.disk.root)
      file.content = file.content.subarray(0, file.content.indexOf('kept'))
      file.synced = file.content
    })
    expect(reply[0]).toBe('candidate')
  })

  test('a member does not leave its state file behind in another directory', () => {
    const it = new Trio('quorum-writes receipt\nenable-protected-configs yes')
    const [, b] = it.servers
    b.disk.install('/moved/empty', '')
    expect(it.ask(b, 'CONFIG SET dir /moved')).toMatch(/a member of a sync set cannot move$/)
  })

  test('a writable replica does not take its own changes into an election', () => {
    const it = new Trio('quorum-writes receipt\nreplica-read-only no')
    const [a, b] = it.servers
    it.ask(a, 'SET kept 1')
    it.world.run(200)
    it.ask(b, 'DEL kept')
    a.kill()
    elect(it, b)
    expect(it.ask(b, 'GET kept')).toBe(ONE)
  })

  test('a reply that waits is not released by a later end of the mode elsewhere', () => {
    const it = new Trio('quorum-writes receipt\nquorum-timeout 10000')
    const [a, b] = it.servers
    const client = it.connect(a)
    it.isolate(a)
    client.send('SET lost 1')
    elect(it, b)
    it.world.run(3000)
    it.ask(b, 'CONFIG SET quorum-writes no')
    it.world.network.heal()
    it.world.run(5000)
    expect([client.replies, client.isClosed]).toEqual([[], true])
  })
})

describe('replies', () => {
  test('a read that has waited on a deposed primary does not get old data', () => {
    const it = new Trio()
    const [a, b] = it.servers
    const client = it.connect(a)
    client.ask('SET key old')
    it.isolate(a)
    elect(it, b)
    expect(it.ask(b, 'SET key new')).toBe('+OK')
    client.send('GET key')
    it.world.run(50)
    it.world.network.heal()
    it.world.run(3000)
    expect([client.replies, client.isClosed]).toEqual([[], true])
  })

  test('a subscriber gets an answer to PING without a quorum', () => {
    const it = new Trio()
    const [a] = it.servers
    const subscriber = it.connect(a)
    subscriber.ask('SUBSCRIBE channel')
    it.isolate(a)
    it.world.run(4000)
    expect(subscriber.ask('PING')).toContain('pong')
  })

  test('CONFIG REWRITE is answered without a quorum', () => {
    const it = new Trio()
    const [a] = it.servers
    it.isolate(a)
    it.until(a, 'state', 'isolated')
    expect(it.ask(a, 'CONFIG REWRITE')).toBe('+OK')
  })

  test('the others follow a replica that has accepted a loss before it had any link', () => {
    const it = new Trio(WAITING)
    const [a, b, c] = it.servers
    it.ask(a, 'SET kept 1')
    it.world.run(2000)
    for (const server of it.servers) server.losePower()
    for (const server of it.servers) server.boot()
    it.world.run(2000)
    expect(it.ask(b, 'QUORUM ACCEPT-LOSS')).toBe('+OK')
    for (const server of [a, c]) it.until(server, 'intact', '1')
    expect([it.info(b, 'state'), it.info(b, 'epoch')]).toEqual(['leader', '1'])
    expect(it.ask(c, 'GET kept')).toBe(ONE)
  })

  test('a new replica shows nothing that its primary could not commit', () => {
    const it = new Trio()
    const [a] = it.servers
    const client = it.connect(a)
    it.isolate(a)
    client.send('SET dirty 1')
    it.world.run(3000)
    const joiner = it.add()
    it.world.runUntil(() => joiner.isReady && joiner.node.server.keyspace.keys() === 1)
    expect(it.ask(joiner, 'GET dirty') ?? '-NOREPLICAS').toMatch(/^-NOREPLICAS/)
  })

  test('a replica of an asynchronous primary serves reads although it has the directive', () => {
    const it = new Trio('')
    const [a, b] = it.servers
    it.ask(a, 'SET kept 1')
    it.ask(b, 'CONFIG SET quorum-writes receipt')
    expect(it.ask(b, 'GET kept')).toBe(ONE)
  })

  test('an emptied replica does not show its lack of keys as the data', () => {
    const it = new Trio()
    const [a, , c] = it.servers
    it.ask(a, 'SET kept 1')
    c.kill()
    c.replaceDisk('quorum-writes receipt\nreplicaof 10.0.1.1 6379')
    it.isolate(c)
    c.boot()
    it.world.run(500)
    expect(it.ask(c, 'GET kept')).toMatch(/^-MASTERDOWN .* has no data yet/)
    expect(it.ask(c, 'PING')).toBe('+PONG')
    it.world.network.heal()
    it.until(c, 'intact', '1')
    expect(it.ask(c, 'GET kept')).toBe(ONE)
  })

  test('nor to a script, on a replica that stays outside the set', () => {
    const it = new Trio()
    const script = "EVAL return(redis.call('get','kept')) 0"
    it.ask(it.servers[0], 'SET kept 1')
    const outside = it.add('replica-announced no\ndeployment-id ""')
    it.isolate(outside)
    it.world.run(500)
    expect(it.ask(outside, script)).toMatch(/^-MASTERDOWN .* has no data yet/)
    it.world.network.heal()
    it.world.run(5000)
    expect(it.ask(outside, script)).toBe(ONE)
  })

  test('FUNCTION LIST shows no uncommitted library', () => {
    const it = new Trio()
    const [a] = it.servers
    it.isolate(a)
    it.connect(a).send("FUNCTION LOAD #!lua\tname=dirty\nredis.register_function('f',function()end)")
    it.world.run(100)
    expect(it.ask(a, 'FUNCTION LIST')).toBe(null)
  })

  test('an invalidation names no key of an uncommitted write', () => {
    const it = new Trio()
    const [a] = it.servers
    const client = it.connect(a)
    client.send('HELLO 3')
    client.send('CLIENT TRACKING ON BCAST')
    it.world.run(100)
    it.isolate(a)
    it.connect(a).send('SET dirty 1')
    it.world.run(100)
    expect(client.replies.join() + client.received).not.toContain('dirty')
  })
})

describe('writes go on', () => {
  test('after FAILOVER to a replica that dies', () => {
    const it = new Trio()
    const [a, b] = it.servers
    it.world.onNote.add((_, text) => text.includes('is synced, failing over') && b.kill())
    it.ask(a, `FAILOVER TO ${b.host} 6379`)
    it.world.run(30_000)
    const client = it.connect(a)
    client.send('SET key 1')
    it.world.run(10_000)
    expect([it.info(a, 'state'), client.replies]).toEqual(['leader', ['+OK']])
  })

  test('after FAILOVER to a replica outside the set', () => {
    const it = new Trio()
    const [a] = it.servers
    const hidden = it.add('replica-announced no\n')
    it.world.run(1000)
    it.ask(a, `FAILOVER TO ${hidden.host} 6379`)
    it.world.run(30_000)
    const client = it.connect(a)
    client.send('SET key 1')
    it.world.run(10_000)
    expect(client.replies).toEqual(['+OK'])
  })

  test.each(['no', 'receipt'])('when fsync is asked for after %s, and the replicas have no file', mode => {
    const it = new Trio(`quorum-writes ${mode}\nappendonly no`)
    const [a] = it.servers
    if (mode === 'no') it.record()
    it.ask(a, 'CONFIG SET appendonly yes')
    it.world.run(500)
    const reply = it.ask(a, 'CONFIG SET quorum-writes fsync')
    it.world.run(20_000)
    expect(it.ask(a, 'SET key 1'), `CONFIG SET: ${reply}`).toBe('+OK')
  })

  test('when the mode is asked for on a primary without masterauth', () => {
    const it = new Trio('deployment-id one', 1)
    const [a] = it.servers
    for (let i = 0; i < 2; i++) it.add('requirepass secret\n')
    found(it.world, it.servers)
    it.world.run(500)
    it.ask(a, 'CONFIG SET quorum-writes receipt')
    expect(it.ask(a, 'SET key 1')).toMatch(/^-NOREPLICAS .* \(10.0.1.2:6379 answers NOAUTH/)
    expect([it.ask(a, 'CONFIG SET quorum-writes no'), it.ask(a, 'SET key 1')]).toEqual(['+OK', '+OK'])
    expect(it.ask(a, 'CONFIG SET requirepass secret')).toBe('+OK')
    const client = it.connect(a)
    client.ask('AUTH secret')
    expect(client.ask('CONFIG SET quorum-writes receipt')).toMatch(/masterauth, which this server lacks$/)
  })

  test('when a candidate cannot copy the data that it lacks', () => {
    const it = new Trio()
    const [a, , c] = it.servers
    it.ask(a, `SET big ${it.world.random.hex(100_000)}`)
    it.world.run(500)
    c.disk.room = 20_000
    it.ask(c, 'BGSAVE')
    it.world.run(2000)
    it.ask(a, 'SET key 1')
    c.disk.room = 20_000
    it.ask(c, 'REPLICAOF NO ONE')
    it.world.run(60_000)
    expect(
      it.servers.map(server => it.info(server, 'state')),
      it.info(c, 'trouble'),
    ).toContain('leader')
  })

  test('without full syncs when a killed primary is back at once', () => {
    const it = new Trio()
    const [a] = it.servers
    it.ask(a, 'SET key 1')
    a.kill()
    a.boot()
    it.until(a, 'state', 'leader')
    expect(it.ask(a, 'SET key 2')).toBe('+OK')
    expect(it.ask(a, 'INFO stats')!.match(/sync_full:\d+/)![0]).toBe('sync_full:0')
  })
})

describe('the sync set', () => {
  test('gets no rival from ACCEPT-LOSS on an empty server that has not heard of it', () => {
    const it = new Trio()
    const empty = it.world.boot('10.0.1.9', 'quorum-writes receipt')
    it.world.run(100)
    expect(it.ask(empty, 'QUORUM ACCEPT-LOSS')).toMatch(/^-ERR this server knows no sync set/)
  })

  test('that can confirm nothing in the mode fsync serves once a weaker mode is set', () => {
    const it = new Trio('deployment-id one\nquorum-writes fsync', 1)
    const [a] = it.servers
    for (let n = 0; n < 2; n++) it.add('quorum-writes no\nappendonly no\n')
    found(it.world, it.servers)
    it.world.run(2000)
    expect(it.ask(a, 'SET k v')).not.toBe('+OK')
    expect([it.ask(a, 'CONFIG SET quorum-writes receipt'), it.ask(a, 'SET k v')]).toEqual(['+OK', '+OK'])
  })

  test('takes back a removed member that has promised a later epoch to itself', () => {
    const it = new Trio('quorum-writes receipt', 4)
    const [a, , , d] = it.servers
    it.until(a, 'members', '4')
    it.world.onNote.add((_, text) => {
      if (!text.includes('standing for election')) return
      it.isolate(d)
      it.world.time.after(10, () => d.losePower())
    })
    it.ask(d, 'REPLICAOF NO ONE')
    it.world.run(3000)
    it.list(it.servers.slice(0, 3))
    it.until(a, 'members', '3')
    it.world.onNote.clear()
    it.world.network.heal()
    d.boot()
    it.world.run(10_000)
    it.list()
    it.until(a, 'members', '4')
    expect([it.info(a, 'members'), it.info(d, 'trouble')]).toEqual(['4', undefined])
  })
})

test('a handover without quorum writes holds, though the old primary must first save its state', () => {
  const it = new Trio()
  const [a, b] = it.servers
  it.demand(a, 'CONFIG SET quorum-writes no')
  it.untilLogged(b, 'Quorum: state off')
  it.demand(a, `FAILOVER TO ${b.host} 6379`)
  it.world.run(200)
  expect(it.ask(a, 'SET lost 1')).toMatch(/^-READONLY/)
  it.demand(b, 'SET kept 1')
  it.world.run(1000)
  expect(it.ask(a, 'GET kept')).toBe(ONE)
})

test('after FAILOVER FORCE to a replica that is behind, the old primary takes its data', () => {
  const it = new Trio('quorum-writes no', 2)
  const [a, b] = it.servers
  it.demand(a, 'SET kept 1', 'WAIT 1 0')
  it.demand(b, 'CLIENT PAUSE 2000 WRITE')
  it.demand(a, 'SET lost 1', `FAILOVER TO ${b.host} 6379 TIMEOUT 100 FORCE`)
  it.world.run(4000)
  expect(it.ask(a, 'SET k 1')).toMatch(/^-READONLY/)
  expect([it.ask(a, 'GET kept'), it.ask(a, 'EXISTS lost'), it.ask(b, 'SET k 1')]).toEqual([ONE, ':0', '+OK'])
})
