/* A killed server continues from its own files, and gets the rest from those of its primary. */
import { describe, expect, test } from 'vitest'
import { dataDigest } from '../../../server/keyspace/digest.ts'
import { encodeRequest } from '../../../shared/resp/request.ts'
import { unframed } from '../../support/frames.ts'
import { withRepeats } from '../../support/suite.ts'
import { VirtualClient } from '../world/client.ts'
import type { Machine } from '../world/machine.ts'
import { World } from '../world/world.ts'
import { statusOf } from './status.ts'
import { Trio } from './trio.ts'

const command = (line: string) => Buffer.from(encodeRequest(line.split(' '))).toString('latin1')

class Scene extends Trio {
  private readonly since: number

  constructor(mode: string, more = '') {
    super(`quorum-writes ${mode}\nsave ""\nrepl-backlog-size 16kb\n${more}`)
    this.write(this.servers[0], 3)
    this.world.run(1500)
    this.since = this.world.trace.length
  }

  /** Each write has 10 kB, is not in database 0, and would show if it were applied twice. */
  write(server: Machine, count: number) {
    const client = this.connect(server)
    client.ask('SELECT 3')
    for (let i = 0; i < count; i++)
      expect(client.ask(`RPUSH list ${`${i}`.padEnd(10_000, 'x')}`)).toMatch(/^:/)
    client.close()
    this.world.run(300)
  }

  count(text: string) {
    return this.world.trace.slice(this.since).filter(line => line.includes(text)).length
  }

  /** Waits until all have the data of that server. Returns the number of full syncs so far. */
  settle(primary: Machine) {
    const place = ({ node }: Machine) => `${node.replication.history.id} ${node.server.replicationLog.end}`
    const isSettled = () => this.servers.every(each => each.isReady && place(each) === place(primary))
    for (let ms = 0; !isSettled() && ms < 30_000; ms += 50) this.world.run(50)
    expect(isSettled(), this.world.trace.slice(-40).join('\n')).toBe(true)
    expect(new Set(this.servers.map(({ node }) => dataDigest(node.server.keyspace))).size).toBe(1)
    return this.count('Full resync requested')
  }

  promote(server: Machine) {
    this.ask(server, 'REPLICAOF NO ONE')
    if (server.node.quorum.governs) this.until(server, 'state', 'leader')
    else for (const other of this.servers) if (other !== server && other.isReady) this.follow(other, server)
  }

  follow(server: Machine, primary: Machine) {
    this.world.runUntil(() => server.isReady)
    if (!server.node.quorum.governs) this.ask(server, `REPLICAOF ${primary.host} 6379`)
  }

  files({ disk }: Machine, pattern: RegExp) {
    const names = [...disk.root.names.get('appendonlydir').names].filter(([name]) => pattern.test(name))
    return names.map(([name, { content }]) => ({ name, text: content.toString('latin1') }))
  }

  edit(server: Machine, change: (text: string) => string) {
    const { name, text } = this.files(server, /incr\.aof$/).at(-1)
    server.disk.install(`/appendonlydir/${name}`, change(text))
  }

  /** The first server is killed with a write that no other has, and the second goes on. */
  leaveTail(before = () => {}) {
    const [a, b] = this.servers
    this.isolate(a)
    this.connect(a).send('SET uncommitted 1')
    this.world.run(20)
    before()
    this.world.run(1500)
    a.losePower()
    this.promote(b)
    this.write(b, 4)
    this.world.network.heal()
  }
}

describe.each(['receipt', 'no'])('with quorum-writes %s', mode => {
  test.each(['kill', 'losePower'])(
    'a replica continues after %s, far behind the backlog',
    { tags: 'release' },
    fault => {
      const it = new Scene(mode, 'aof-timestamp-enabled yes')
      const [a, b] = it.servers
      for (let round = 0; round < 3; round++) {
        const { end } = b.node.server.replicationLog
        b[fault]()
        // A host without power closes no connection, for which the log would stay in memory.
        it.ask(a, 'CLIENT KILL TYPE replica')
        it.write(a, 60)
        expect(a.node.server.replicationLog.start).toBeGreaterThan(end)
        b.boot()
        expect(it.settle(a)).toBe(0)
      }
    },
  )

  test.each([
    [1, 1000, 0],
    [2, 1000, 1],
    [1, 601_000, 1],
  ])('after %i rewrites and %i ms, it needs %i full syncs', { tags: 'release' }, (rewrites, ms, syncs) => {
    const it = new Scene(mode)
    const [a, b] = it.servers
    it.ask(b, 'BGREWRITEAOF')
    it.world.run(500)
    b.kill()
    it.write(a, 30)
    for (let i = 0; i < rewrites; i++) {
      it.ask(a, 'BGREWRITEAOF')
      it.write(a, 30)
    }
    it.world.run(ms)
    b.boot()
    expect(it.settle(a)).toBe(syncs)
  })

  test('a former primary continues, although it has missed three promotions', () => {
    const it = new Scene(mode, 'backup-to /backups')
    const [a, b, c] = it.servers
    it.ask(a, 'SET brief 1 PX 500')
    it.world.run(50)
    a.kill()
    for (const next of [b, c, b]) {
      it.promote(next)
      it.write(next, 20)
    }
    a.boot()
    it.world.run(1000)
    it.ask(a, 'PUBLISH __sentinel__:hello hello')
    it.follow(a, b)
    expect(it.settle(b)).toBe(0)
  })

  test('all are killed at different offsets, twice', () => {
    const it = new Scene(mode)
    const [a, b, c] = it.servers
    for (let round = 0; round < 2; round++) {
      c.kill()
      it.write(a, 5)
      for (const server of [a, b]) server.kill()
      for (const server of it.servers) server.boot()
      it.world.run(3000)
      expect(it.settle(a)).toBe(0)
    }
  })

  test.each([1, 3])('%i servers are killed just after a rewrite on the primary', count => {
    const it = new Scene(mode)
    const [a] = it.servers
    it.ask(a, 'BGREWRITEAOF')
    it.world.run(500)
    it.ask(a, 'SET k v')
    it.world.run(100)
    for (const server of it.servers.slice(0, count)) server.kill()
    for (const server of it.servers.slice(0, count)) server.boot()
    it.world.run(3000)
    expect(it.settle(a)).toBe(0)
  })

  test('a base from another time needs a full sync', () => {
    const it = new Scene(mode)
    const [a, b] = it.servers
    const [old] = it.files(b, /base\.rdb$/)
    it.ask(b, 'BGREWRITEAOF')
    it.write(a, 5)
    b.kill()
    b.disk.install(`/appendonlydir/${it.files(b, /base\.rdb$/)[0].name}`, old.text)
    b.boot()
    expect(it.settle(a)).toBe(1)
  })

  test('a command that fails in the load needs a full sync, however early it is', () => {
    const it = new Scene(mode)
    const [a, b] = it.servers
    for (const line of ['SET n 4242', 'INCR n']) it.ask(a, line)
    it.write(a, 10)
    b.kill()
    it.edit(b, text => text.replace('\n4242\r', '\nfour\r'))
    b.boot()
    expect(it.settle(a)).toBe(1)
  })

  test.each([
    ['continued', (text: string) => text + command('SELECT 0') + command('SET foreign 1')],
    ['shortened in the middle', (text: string) => text.replace(/\*3\r\n\$5\r\nRPUSH[^*]*/, '')],
    ['changed', (text: string) => text.replace('2xxx', '2xyx')],
    ['written by an earlier release', (text: string) => text.replace(/#HISTORY.*\r\n/g, '')],
  ])('a file that was %s needs a full sync', (_, change) => {
    const it = new Scene(mode)
    const [a, b] = it.servers
    b.kill()
    it.edit(b, change)
    it.write(a, 5)
    b.boot()
    expect(it.settle(a)).toBe(1)
  })
})

test('no removed file stays open while all replicas are there', () => {
  const it = new Scene('receipt')
  const starts = () => it.servers.map(({ node }) => node.server.replicationLog.onDisk.start)
  expect(Math.max(...starts())).toBeLessThan(30_000)
  for (const server of it.servers) it.ask(server, 'BGREWRITEAOF')
  it.world.run(1000)
  expect(Math.min(...starts())).toBeGreaterThan(30_000)
})

test('a shutdown goes on when a full sync replaces the file that it is flushing', () => {
  const it = new Scene('no', 'shutdown-on-sigterm failover')
  const [a, b] = it.servers
  b.disk.syncMs = 2000
  it.write(a, 1)
  b.signal('SIGTERM')
  b.node.replication.history.renew()
  it.ask(a, 'CLIENT KILL TYPE replica')
  it.world.run(1500)
  b.disk.repair()
  it.world.run(10_000)
  expect([b.exitCode, it.count(`${b.host} Calling fsync()`)]).toEqual([0, 2])
  b.boot()
  expect(it.settle(a)).toBe(1)
})

test('a file that a script has made differ from the stream is not sent as the stream', () => {
  const it = new Scene('no')
  const [a, b] = it.servers
  b.kill()
  it.ask(a, "EVAL redis.set_repl(redis.REPL_REPLICA);redis.call('set','k','v') 0")
  it.write(a, 60)
  b.boot()
  expect(it.settle(a)).toBe(1)
})

describe('an uncommitted tail', () => {
  test('is cut before it is applied, and kept beside the file', () => {
    const it = new Scene('fsync')
    const [a, b] = it.servers
    it.leaveTail()
    a.boot()
    expect(it.settle(b)).toBe(0)
    expect(it.files(a, /\.cut-/).map(({ text }) => unframed(text))).toEqual([
      command('SELECT 0') + command('SET uncommitted 1'),
    ])
    expect(it.count('may have lost writes that')).toBe(0)
  })

  test('needs a full sync if it is in the base', () => {
    const it = new Scene('fsync')
    const [a, b] = it.servers
    it.leaveTail(() => it.connect(a).send('BGREWRITEAOF'))
    a.boot()
    expect(it.settle(b)).toBe(1)
  })

  withRepeats(
    test,
    ['losePower'],
    ['kill'],
  )('nothing is lost by %s at any call to the disk during the return', fault => {
    let step = 0
    for (let isReached = true; isReached && step < 200; step++) {
      const it = new Scene('fsync')
      const [a, b] = it.servers
      it.leaveTail()
      const stops = a.disk.stops.bind(a.disk)
      let calls = 0
      a.disk.stops = kind => {
        if (calls++ !== step) return stops(kind)
        a[fault]()
        it.world.time.after(10, () => a.boot())
        return false
      }
      a.boot()
      it.world.run(500)
      isReached = calls > step
      a.disk.stops = stops
      expect(it.settle(b), `step ${step}`).toBe(0)
      expect(it.files(a, /\.cut-/).some(({ text }) => text.includes('uncommitted'))).toBe(true)
      expect(it.count('may have lost writes that')).toBe(0)
    }
    expect(step).toBeGreaterThan(20)
    expect(step).toBeLessThan(200)
  })
})

test('an append only file that gets its base between two leaders counts after a kill', () => {
  const it = new Trio('quorum-writes receipt\nappendonly no\nsave ""\nrdb-key-save-delay 500000')
  const [leader, ...others] = it.servers
  it.ask(leader, 'MSET a 1 b 1 c 1')
  for (const server of others) {
    it.ask(server, 'CONFIG SET appendonly yes')
    it.ask(server, 'CONFIG REWRITE')
  }
  expect(it.ask(leader, 'INCR a')).toBe(':2')
  leader.kill()
  // This ends the leader's term for them, as a vote does.
  for (const server of others) it.ask(server, 'REPLICAOF 10.0.1.9 6379')
  const states = () => others.map(({ node }) => node.persistence.aof.state)
  expect(states()).toEqual(['starting', 'starting'])
  it.world.run(3000)
  expect(states()).toEqual(['on', 'on'])
  for (const server of others) server.kill()
  for (const server of others) server.boot()
  it.world.runUntil(() => others.every(({ isReady }) => isReady))
  it.ask(others[0], 'REPLICAOF NO ONE')
  it.until(others[0], 'state', 'leader')
  expect(it.ask(others[0], 'INCR a')).toBe(':3')
})

test('a member whose sync fails between two leaders does not count after a kill', () => {
  const it = new Trio('quorum-writes receipt\nrdb-key-save-delay 1000000')
  const [leader, member] = it.servers
  it.ask(leader, 'SET a 1')
  it.world.run(5)
  leader.kill()
  it.ask(member, 'REPLICAOF 10.0.1.9 6379')
  member.disk.failsSyncs = true
  it.world.runUntil(() => member.node.persistence.aof.suspect)
  member.disk.failsSyncs = false
  it.world.run(500)
  expect(member.node.persistence.aof.suspect).toBe(true)
  member.kill()
  member.boot()
  it.world.runUntil(() => member.isReady)
  expect(statusOf(member).isIntact).toBe(false)
})

describe('after a kill of all', () => {
  test('the election waits for a member that has loaded the longest log, and still syncs it', () => {
    const it = new Scene('receipt')
    const [a, b] = it.servers
    it.isolate(a)
    it.connect(a).send('SET uncommitted 1')
    it.world.run(20)
    for (const server of it.servers) server.kill()
    it.world.network.heal()
    a.disk.syncMs = 400
    for (const server of it.servers) server.boot()
    it.world.run(500)
    it.promote(b)
    expect(it.settle(b)).toBe(0)
  })

  test('a rewrite before the election keeps the log that another member lacks', () => {
    const it = new Scene('receipt')
    const [a, b, c] = it.servers
    c.kill()
    it.write(a, 10)
    for (const server of [a, b]) server.kill()
    for (const server of [b, c]) server.boot()
    it.world.run(500)
    it.ask(b, 'BGREWRITEAOF')
    it.world.run(12_000)
    it.promote(b)
    a.boot()
    expect(it.settle(b)).toBe(0)
  })
})

test('members whose state files are all damaged found no set, and keep their data', () => {
  const it = new Scene('receipt')
  const [a, b, c] = it.servers
  a.kill()
  it.promote(b)
  it.write(b, 2)
  for (const server of it.servers) {
    server.kill()
    server.disk.install('/quorum.state', server.disk.text('quorum.state').replaceAll('true', 'trve'))
  }
  for (const _ of ['start', 'restart']) {
    for (const server of it.servers) server.kill()
    for (const server of it.servers) server.boot()
    it.world.run(25_000)
    expect(it.ask(a, 'SET k v')).toMatch(/^-NOREPLICAS .*its state file was damaged/)
  }
  it.promote(b)
  it.demand(b, 'QUORUM ACCEPT-LOSS')
  it.until(b, 'state', 'leader')
  it.settle(b)
  const client = it.connect(c)
  expect([client.ask('SELECT 3'), client.ask('LLEN list')]).toEqual(['+OK', ':5'])
})

test('a file that was begun just before the first replica came keeps its history', () => {
  const world = new World(1)
  const primary = world.boot('10.0.0.1', 'appendonly yes\nrepl-diskless-sync-delay 0')
  const ask = (line: string) => {
    world.run(2000)
    return new VirtualClient(world, primary.host).ask(line)
  }
  ask('SET a 1')
  ask('BGREWRITEAOF')
  world.run(2000)
  world.boot('10.0.0.2', 'replicaof 10.0.0.1 6379')
  ask('SET b 2')
  world.run(100)
  primary.kill()
  primary.boot()
  expect(ask('INFO stats')).toContain('sync_partial_ok:1')
})
