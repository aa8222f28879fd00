/* Whole nodes in one process, on virtual time, network and disks: they replicate, save, shut down and recover. */
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { dataDigest } from '../../../server/keyspace/digest.ts'
import { VirtualClient } from '../../simulation/world/client.ts'
import { Life } from '../../simulation/world/life.ts'
import type { Machine } from '../../simulation/world/machine.ts'
import { World } from '../../simulation/world/world.ts'

const digest = ({ node }: Machine): string => dataDigest(node.server.keyspace)

function ready(world: World, machine: Machine): VirtualClient {
  world.runUntil(() => machine.isReady)
  return new VirtualClient(world, machine.host)
}

function terminate(world: World, machine: Machine): void {
  machine.signal('SIGTERM')
  world.runUntil(() => !machine.isRunning)
}

/** A primary `a` with data of several types, and its replicas `b` and `c`, which have all of it. */
function group(seed: number, config = '') {
  const world = new World(seed)
  const a = world.boot('a', `repl-diskless-sync-delay 0\n${config}`)
  const client = ready(world, a)
  for (let i = 0; i < 20; i++) client.ask(`SET key:${i} ${String(i).repeat(3000)}`)
  const [b, c] = ['b', 'c'].map(host => world.boot(host, `replicaof a 6379\n${config}`)) as [Machine, Machine]
  for (const line of ['RPUSH list 1 2 3', 'HSET hash f v', 'ZADD zset 1 m', 'XADD stream * f v'])
    client.ask(line)
  expect(client.ask('WAIT 2 0')).toBe(':2')
  return { world, a, b, c, client }
}

describe('shutdown and restart', () => {
  test.each([
    ['an RDB file', 'save 3600 1', 'DB loaded from disk'],
    ['an append only file', 'save ""\nappendonly yes', 'DB loaded from append only file'],
  ])('all three come back from %s, and the replicas continue where they were', (_, config, loaded) => {
    const { world, a, b, c } = group(1, config)
    const before = digest(a)
    // After a full sync, a replica does not shut down before its append only file has a base.
    world.run(1000)
    for (const machine of [a, b, c]) terminate(world, machine)
    expect([a, b, c].map(({ exitCode }) => exitCode)).toEqual([0, 0, 0])
    for (const machine of [a, b, c]) machine.boot()
    world.runUntil(() => b.node.replication.linkUp() && c.node.replication.linkUp())
    expect([a, b, c].map(digest)).toEqual([before, before, before])
    expect(a.log.join('\n')).toContain(loaded)
    expect(ready(world, a).ask('INFO stats')).toContain('sync_full:0\r\nsync_partial_ok:2')
  })

  test('sentinels are told of it before their connections end', () => {
    const { world, a, client } = group(1)
    client.ask('SUBSCRIBE __sentinel__:hello')
    terminate(world, a)
    world.runUntil(() => client.isClosed)
    expect(client.replies).toEqual([expect.stringMatching(/\r\nshutting-down$/)])
  })

  test('a primary waits for a replica that lags, and goes on the moment it has caught up', () => {
    const { world, a, b, client } = group(2)
    world.network.cut('a', 'b')
    client.ask('SET late 1')
    a.signal('SIGTERM')
    world.run(3000)
    expect(a.isRunning).toBe(true)
    world.network.heal()
    world.runUntil(() => !a.isRunning, 250)
    expect(a.log).toContain('2 of 2 replicas are in sync when shutting down.')
    expect(ready(world, b).ask('GET late')).toBe('$1\r\n1')
  })

  test('it waits no longer than shutdown-timeout, wherever its wall clock jumps', () => {
    const { world, a, client } = group(3, 'shutdown-timeout 2')
    world.network.cut('a', 'b')
    client.ask('SET late 1')
    a.signal('SIGTERM')
    world.run(1500)
    a.skewMs = -3_600_000
    expect(a.isRunning).toBe(true)
    world.runUntil(() => !a.isRunning, 600)
    expect(a.log).toContain('1 of 2 replicas are in sync when shutting down.')
  })

  test('with a full disk the shutdown fails, and the server goes on', () => {
    const { world, a, client } = group(4)
    a.disk.room = 100
    expect(client.ask('SHUTDOWN SAVE')).toBe('-ERR Errors trying to SHUTDOWN. Check logs.')
    a.disk.room = Number.POSITIVE_INFINITY
    expect(ready(world, a).ask('SHUTDOWN SAVE')).toBe(null)
    expect(a.exitCode).toBe(0)
  })

  test('a shutdown that fails after it has waited for the replicas lets writes go on', () => {
    const { world, a, client } = group(4, 'stop-writes-on-bgsave-error no')
    client.ask('SET late 1')
    a.disk.room = 100
    expect(client.ask('SHUTDOWN SAVE')).toBe('-ERR Errors trying to SHUTDOWN. Check logs.')
    expect(a.log).toContain('Waiting for replicas before shutting down.')
    expect(ready(world, a).ask('SET later 1')).toBe('+OK')
  })

  test('a pause lasts its time when the wall clock is set back', () => {
    const { a, client } = group(4)
    client.ask('CLIENT PAUSE 500 WRITE')
    a.skewMs = -3_600_000
    expect(client.ask('SET later 1')).toBe('+OK')
  })

  test('a damaged file ends the start with code 1', () => {
    const { world, a } = group(5)
    terminate(world, a)
    const dump = a.disk.root.names.get('dump.rdb')
    dump.content = dump.content.subarray(0, 100)
    a.boot()
    world.runUntil(() => !a.isRunning)
    expect(a.exitCode).toBe(1)
    expect(a.log.join('\n')).toContain('dump.rdb')
  })
})

describe('handover on SIGTERM', () => {
  const FAILOVER = 'shutdown-on-sigterm failover'

  test('without sentinels a replica takes over, with every write that was confirmed', () => {
    const { world, a, b, c, client } = group(6, FAILOVER)
    a.signal('SIGTERM')
    let confirmed = 0
    while (client.ask('INCR counter') === `:${confirmed + 1}`) confirmed++
    expect(client.isClosed).toBe(true)
    world.runUntil(() => !a.isRunning, 100)
    const primaries = [b, c].filter(({ node }) => !node.replication.isReplica())
    expect(primaries).toHaveLength(1)
    expect(ready(world, primaries[0]!).ask('INCR counter')).toBe(`:${confirmed + 1}`)
  })

  test.each([
    ['is silent', null, 'no answer within 1000 ms'],
    ['refuses the password', '-WRONGPASS no\r\n', 'WRONGPASS no'],
    ['speaks another protocol', 'HTTP/1.1 400 Bad Request\r\n', 'Protocol error: unexpected byte 0x48'],
    ['does not stop', `+${'x'.repeat(20_000)}`, 'Protocol error: reply too large'],
  ])('a sentinel that %s is given up', (_, reply, reason) => {
    const { world, a, client } = group(7, FAILOVER)
    let heard = ''
    world.network.listen(new Life(world.time, 's'), 26379, connection => {
      const data = (chunk: Uint8Array, n: number): void => {
        heard += Buffer.from(chunk).latin1Slice(0, n)
        if (reply !== null && heard.endsWith('\xe9\r\n')) connection.send(Buffer.from(reply), 0, reply.length)
      }
      connection.open({ data, closed() {} })
    })
    client.ask('CONFIG SET masterauth caf\xe9')
    client.ask('PUBLISH __sentinel__:hello s,26379,id,0,group,a,6379,0')
    terminate(world, a)
    expect(heard).toBe('*2\r\n$4\r\naUTH\r\n$4\r\ncaf\xe9\r\n')
    expect(a.log).toContain(`Sentinel s:26379 does not take us over: ${reason}`)
    expect(a.exitCode).toBe(0)
  })
})

describe('a node that is stopped at any instant', () => {
  /** Writes and rewrites until `stop`, ten times over; returns how many confirmed writes were lost. */
  function lostWrites(seed: number, fsync: string, stop: (machine: Machine) => void): number {
    const world = new World(seed)
    const machine = world.boot('a', `appendonly yes\nappendfsync ${fsync}`)
    let confirmed = 0
    let lost = 0
    for (let round = 0; round < 10; round++) {
      const client = ready(world, machine)
      const found = Number(client.ask('INCRBY counter 0')!.slice(1))
      lost += Math.max(0, confirmed - found)
      confirmed = found
      world.time.after(world.random.below(40_000) / 1000, () => {
        stop(machine)
        // A host without power closes no connection.
        world.time.after(5, () => client.close())
      })
      if (round % 2 === 1) client.ask('BGREWRITEAOF')
      while (client.ask('INCR counter') !== null) confirmed++
      machine.boot()
    }
    expect(confirmed).toBeGreaterThan(0)
    return lost
  }

  test('keeps what appendfsync promises', () => {
    expect(lostWrites(1, 'always', machine => machine.losePower())).toBe(0)
    expect(lostWrites(2, 'everysec', machine => machine.kill())).toBe(0)
    expect(lostWrites(3, 'everysec', machine => machine.node.close())).toBe(0)
  })

  test('and no more than that', () => {
    expect(lostWrites(1, 'everysec', machine => machine.losePower())).toBeGreaterThan(0)
  })
})

test('a client that wrote before a full sync to a lower offset still gets replies', () => {
  const { world, a, client } = group(10, 'appendonly yes')
  const other = world.boot('other')
  ready(world, other).ask('SET mine 1')
  client.ask('REPLICAOF other 6379')
  world.run(2000)
  expect(a.node.persistence.aof.state).toBe('on')
  expect(client.ask('GET mine')).toBe('$1\r\n1')
})

test.each([
  ['a save', 'BGSAVE'],
  ['a rewrite', 'BGREWRITEAOF'],
  ['a full sync', 'PSYNC ? -1'],
])('%s takes the time of rdb-key-save-delay, and the server sleeps meanwhile', (_, request) => {
  const world = new World(1)
  const server = world.boot('a', 'rdb-key-save-delay 1000')
  const client = ready(world, server)
  for (let i = 0; i < 1000; i++) client.send(`SET key:${i} v`)
  world.run(100)
  const rounds = vi.spyOn(Life.prototype, 'soon')
  onTestFinished(() => rounds.mockRestore())
  client.send(request)
  world.run(900)
  expect(rounds.mock.calls.length).toBeLessThan(200)
  expect(server.node.server.keyspace.snapshotRunning).toBe(true)
  world.run(300)
  expect(server.node.server.keyspace.snapshotRunning).toBe(false)
})

test('a seed replays exactly', () => {
  const trace = (seed: number): string[] => {
    const { world, a, b } = group(seed, 'appendonly yes\nshutdown-on-sigterm failover')
    b.losePower()
    b.boot()
    terminate(world, a)
    world.run(2000)
    return world.trace
  }
  expect(trace(8)).toEqual(trace(8))
  expect(trace(9)).not.toEqual(trace(8))
})

test('save points go on after the clock is set back', () => {
  const world = new World(1)
  const server = world.boot('10.0.0.1', 'save 1 1')
  world.run(100)
  server.skewMs = -3_600_000
  new VirtualClient(world, server.host).ask('SET k v')
  world.run(2000)
  expect(server.log).toContain('Background saving terminated with success')
})
