/* What clients and operators see of quorum writes, on real servers in virtual time. */
import { describe, expect, test } from 'vitest'
import { parseInfo } from '../../../shared/health/fields.ts'
import { ofQuorumWrites } from '../../../shared/health/sync-set.ts'
import { summarizeSyncSet } from '../../../shared/replication/sync-set-summary.ts'
import { PROCESS } from '../world/host.ts'
import { Trio, WAITING } from './trio.ts'

const NO_QUORUM =
  '-NOREPLICAS No quorum: 1 of 3 members answer, 2 are needed. Start the missing members with their data, or wait ' +
  'for busy ones: that loses nothing. If they are gone for good, see "Stops that need an operator" in the runbook.'

describe('without a quorum', () => {
  test('an applied write ends with a closed connection, later ones are refused, and INFO answers', () => {
    const it = new Trio()
    const [a] = it.servers
    it.isolate(a)
    expect(it.ask(a, 'SET unknown 1')).toBe(null)
    expect([it.ask(a, 'SET refused 1'), it.ask(a, 'GET unknown')]).toEqual([NO_QUORUM, NO_QUORUM])
    expect([it.ask(a, 'PING'), it.info(a, 'state')]).toEqual(['+PONG', 'isolated'])
    expect([it.info(a, 'refused_requests'), it.info(a, 'closed_connections')]).toEqual(['2', '1'])
    it.world.network.heal()
    it.until(a, 'state', 'leader')
    it.world.run(1000)
    expect(it.ask(a, 'EXISTS refused')).toBe(':0')
  })

  test('for a moment, requests only wait, in their order', () => {
    const it = new Trio()
    const [a, b, c] = it.servers
    const client = it.connect(a)
    for (const replica of [b, c]) replica.pause(1500)
    for (const line of ['INCR n', 'PING', 'INCR n']) client.send(line)
    it.world.run(1200)
    client.send('INCR n')
    it.world.run(100)
    expect(client.replies).toEqual([])
    it.world.run(500)
    expect(client.replies).toEqual([':1', '+PONG', ':2', ':3'])
  })

  test('no reader, woken client or subscriber hears of a write', () => {
    const it = new Trio('quorum-writes receipt\nnotify-keyspace-events KA')
    const [a, b, c] = it.servers
    const [writer, reader, scripted, blocked, subscriber] = Array.from({ length: 5 }, () => it.connect(a))
    blocked.send('BLMOVE list list LEFT LEFT 0')
    subscriber.ask('SUBSCRIBE __keyspace@0__:list')
    for (const replica of [b, c]) replica.pause(500)
    expect(writer.ask('CLIENT QUORUM OFF')).toBe('+OK')
    expect(writer.ask('RPUSH list x')).toBe(':1')
    reader.send('LLEN list')
    scripted.send("EVAL_RO return(redis.call('llen','list')) 0")
    const heard = () => [reader, scripted, blocked, subscriber].map(({ replies }) => replies.length > 0)
    it.world.run(300)
    expect(heard()).toEqual([false, false, false, false])
    it.world.run(300)
    expect(heard()).toEqual([true, true, true, true])
  })

  test('no part of a reply leaves that is larger than the buffer of replies', () => {
    const it = new Trio()
    const [a, b, c] = it.servers
    const client = it.connect(a)
    client.ask('SETRANGE big 3000000 x')
    it.world.run(500)
    for (const replica of [b, c]) replica.pause(500)
    client.send('GETDEL big')
    it.world.run(300)
    expect(client.received).toBe('')
    it.world.runUntil(() => client.replies.length > 0)
  })
})

describe('the mode', () => {
  test('optional: replies wait only for a connection that asks, and writes end with the lease', () => {
    const it = new Trio('quorum-writes optional')
    const [a] = it.servers
    const careful = it.connect(a)
    expect([careful.ask('CLIENT QUORUM ON'), careful.ask('SET a 1')]).toEqual(['+OK', '+OK'])
    it.isolate(a)
    expect(it.ask(a, 'SET b 1')).toBe('+OK')
    expect(careful.ask('SET c 1')).toBe(null)
    it.world.run(1500)
    expect([it.ask(a, 'SET d 1'), it.ask(a, 'GET b')]).toEqual([NO_QUORUM, '$1\r\n1'])
  })

  test('is switched on and off while the primary serves, and outlasts restarts without CONFIG REWRITE', () => {
    const it = new Trio('')
    const [a, b, c] = it.servers
    it.record()
    const client = it.connect(a)
    expect(client.ask('CLIENT QUORUM ON')).toMatch(/^-ERR quorum writes are off/)
    expect([client.ask('CONFIG SET quorum-writes fsync'), client.ask('INCR n')]).toEqual(['+OK', ':1'])
    it.world.run(100)
    for (const server of it.servers) server.losePower()
    for (const server of it.servers) server.boot()
    it.until(a, 'state', 'leader')
    expect([it.ask(a, 'INCR n'), it.info(b, 'mode')]).toEqual([':2', 'fsync'])
    expect(it.ask(a, 'CONFIG SET appendonly no force yes')).toContain("needs 'appendonly yes'")
    c.kill()
    expect(it.ask(a, 'CONFIG SET quorum-writes no')).toBe('+OK')
    it.world.run(100)
    b.kill()
    expect(it.ask(a, 'INCR n')).toBe(':3')
    c.boot()
    it.until(c, 'mode', 'no')
    it.world.run(1000)
    expect(it.ask(c, 'GET n')).toBe('$1\r\n3')
  })

  test('is changed by restarting the servers one by one with another configuration', () => {
    const it = new Trio('')
    const [a, b, c] = it.servers
    it.record()
    const restart = (server, primary) => {
      server.signal('SIGTERM')
      it.world.runUntil(() => !server.isRunning)
      expect(it.ask(primary, 'INCR n')).toMatch(/^:/)
      const config = `protected-mode no\nappendonly yes\nquorum-writes receipt\nreplicaof ${primary.host} 6379\n`
      server.disk.install(PROCESS.configFile, config)
      server.boot()
      it.world.run(1000)
    }
    restart(c, a)
    restart(b, a)
    it.ask(a, `FAILOVER TO ${b.host} 6379`)
    it.world.run(100)
    it.ask(c, `REPLICAOF ${b.host} 6379`)
    restart(a, b)
    it.until(b, 'members_online', '3')
    expect(it.ask(b, 'INCR n')).toBe(':4')
  })

  test('stops no read during such a change while the former primary cannot be reached', () => {
    const it = new Trio('', 1)
    const [a] = it.servers
    const [b, c] = [1, 2].map(() => it.add())
    it.world.run(500)
    it.record()
    for (const server of [b, c]) it.demand(server, 'CONFIG SET quorum-writes receipt')
    it.ask(a, 'CONFIG SET replica-announce-port 1')
    it.world.run(1000)
    it.ask(a, `FAILOVER TO ${b.host} 6379`)
    it.world.run(100)
    it.ask(c, `REPLICAOF ${b.host} 6379`)
    it.until(b, 'trouble', 'the replicas have not joined the sync set yet')
    expect(it.ask(b, 'INCR n')).toBe(':1')
    it.world.run(5000)
    expect(it.ask(c, 'GET n')).toBe('$1\r\n1')
    it.ask(a, 'CONFIG SET replica-announce-port 0')
    it.ask(a, 'CLIENT KILL TYPE master')
    it.until(b, 'members_online', '3')
  })

  test('is refused without a record, and beside replicas and sentinels that do not know it', () => {
    const it = new Trio('', 2)
    const [a] = it.servers
    const switchOn = () => it.ask(a, 'CONFIG SET quorum-writes receipt')
    const foreignReplica = () => {
      const client = it.connect(a)
      client.ask('REPLCONF listening-port 7000')
      return [client, client.ask('PSYNC ? -1')] as const
    }
    expect(switchOn()).toContain('"holdfast members found"')
    it.add()
    it.world.run(500)
    it.record()
    const sentinel = it.connect(a)
    sentinel.ask('CLIENT SETNAME sentinel-0123abcd-cmd')
    expect(switchOn()).toMatch(/the sentinel at \S+ is Redis or Valkey$/)
    sentinel.close()
    const [replica] = foreignReplica()
    expect(switchOn()).toMatch(/the replica \S+:7000 is Redis or Valkey$/)
    replica.close()
    it.world.run(100)
    expect(switchOn()).toBe('+OK')
    expect(foreignReplica()[1]).toMatch(/^-NOMASTERLINK .* "holdfast quorum-writes no" lets it in/)
  })
})

describe('promotion', () => {
  test('a replica that is behind copies the data of the one that has the write', () => {
    const it = new Trio()
    const [a, b, c] = it.servers
    it.isolate(c)
    expect(it.ask(a, 'SET kept 1')).toBe('+OK')
    a.losePower()
    c.kill()
    it.world.network.heal()
    c.boot()
    it.until(c, 'state', 'follower')
    it.ask(c, 'REPLICAOF NO ONE')
    it.until(c, 'state', 'leader')
    expect([it.ask(c, 'GET kept'), it.info(b, 'state')]).toEqual(['$1\r\n1', 'follower'])
  })

  test('a replica without a majority stays a replica, and disturbs nobody', () => {
    const it = new Trio()
    const [a, , c] = it.servers
    it.isolate(c)
    expect(it.ask(c, 'REPLICAOF NO ONE')).toBe('+OK')
    it.world.run(6000)
    expect(it.world.trace.join('\n')).toContain('not elected, this server stays a replica: 1 of 3 members')
    it.world.network.heal()
    it.until(a, 'members_online', '3')
    expect(it.info(a, 'epoch')).toBe('1')
  })

  test('a primary that returns takes no write, and its clients are sent away', () => {
    const it = new Trio()
    const [a, b] = it.servers
    a.kill()
    it.ask(b, 'REPLICAOF NO ONE')
    it.until(b, 'state', 'leader')
    it.isolate(a)
    a.boot()
    it.until(a, 'state', 'candidate')
    const client = it.connect(a)
    expect(client.ask('SET a 1')).toMatch(/^-NOREPLICAS No quorum: 1 of 3 members can answer for their data/)
    it.world.network.heal()
    it.until(a, 'state', 'follower')
    it.world.run(10)
    expect(client.isClosed).toBe(true)
  })

  test('after a loss of power everywhere, receipt can wait for the operator', () => {
    const it = new Trio(WAITING)
    const [a, b] = it.servers
    expect(it.ask(b, 'QUORUM ACCEPT-LOSS')).toMatch(/^-ERR the sync set has a leader/)
    // So that all files have the same.
    it.world.run(1500)
    for (const server of it.servers) server.losePower()
    for (const server of it.servers) server.boot()
    it.world.run(5000)
    expect(it.ask(a, 'SET a 1')).toMatch(/^-NOREPLICAS .* may have lost writes\. .* quorum accept-loss"/)
    expect([it.ask(b, 'QUORUM ACCEPT-LOSS'), it.ask(b, 'SET a 1')]).toEqual(['+OK', '+OK'])
    it.until(b, 'members_online', '3')
    expect(it.info(a, 'generation')).toBe('2')
  })

  test.each([
    ['a kill', 'appendonly yes', server => server.kill()],
    ['a shutdown and a reboot', 'appendonly yes', server => server.signal('SIGTERM')],
    ['a shutdown and a reboot with only snapshots', 'appendonly no', server => server.signal('SIGTERM')],
  ])('after %s of all servers, they go on by themselves', (_, config, stop) => {
    const it = new Trio(`quorum-writes receipt\n${config}`)
    const [a] = it.servers
    it.ask(a, 'INCR n')
    for (const server of it.servers) stop(server)
    it.world.runUntil(() => it.servers.every(({ isRunning }) => !isRunning))
    for (const server of it.servers) {
      if (server.exitCode === 0) server.losePower()
      server.boot()
    }
    it.until(a, 'state', 'leader')
    expect(it.ask(a, 'INCR n')).toBe(':2')
  })
})

describe('the sync set', () => {
  test('grows and shrinks only with its record, and leaves out unannounced replicas', () => {
    const it = new Trio()
    const [a, b, c] = it.servers
    const more = [it.add(), it.add()]
    const hidden = it.add('replica-announced no\n')
    it.world.run(3000)
    expect(it.info(a, 'members')).toBe('3')
    it.list([a, b, c, ...more])
    it.until(a, 'members', '5')
    expect(it.info(hidden, 'state')).toBe('pending')
    for (const server of more) server.kill()
    it.world.run(15_000)
    expect([it.info(a, 'members'), it.ask(a, 'SET a 1')]).toEqual(['5', '+OK'])
    it.list([a, b, c])
    it.until(a, 'members', '3')
  })

  test('a member follows no other primary until it has left', () => {
    const it = new Trio()
    const [a, , c] = it.servers
    const other = it.world.boot('10.0.9.1')
    it.ask(a, 'SET a 1')
    it.ask(c, `REPLICAOF ${other.host} 6379`)
    it.world.run(1000)
    expect(it.ask(c, 'GET a')).toBe('$1\r\n1')
    expect(it.ask(a, 'QUORUM LEAVE')).toMatch(/^-ERR a primary can't leave/)
    expect(it.ask(c, 'QUORUM LEAVE')).toBe('+OK')
    it.world.run(1000)
    it.ask(c, `REPLICAOF ${other.host} 6379`)
    it.world.run(1000)
    expect([it.ask(c, 'GET a'), it.info(c, 'mode')]).toEqual(['$-1', 'no'])
  })

  test('status says that a member has left, until it is back as a new one', () => {
    const it = new Trio()
    const [a, , c] = it.servers
    const problems = () => {
      const info = parseInfo(it.ask(a, 'INFO quorum')!)
      const servers = [{ address: { host: a.host, port: 6379 }, where: `${a.host}:6379`, answer: info }]
      const set = summarizeSyncSet([{ address: servers[0].where, info }])
      return [...ofQuorumWrites({ servers }, set)].map(({ message }) => message)
    }
    // An empty server would follow the leader that calls it.
    it.demand(a, 'SET k v', 'WAIT 2 0')
    it.ask(c, 'QUORUM LEAVE')
    it.ask(c, 'REPLICAOF NO ONE')
    // Within its last lease, and after it.
    for (const ms of [400, 3000]) {
      it.world.run(ms)
      expect(problems()).toEqual([expect.stringMatching(/10.0.1.3:6379 has left the sync set.*; 2 of 3 /)])
    }
    it.ask(c, 'CONFIG SET quorum-writes receipt')
    it.ask(c, `REPLICAOF ${a.host} 6379`)
    it.world.run(7000)
    expect(problems()).toEqual([])
  })

  test('needs no rights beyond those of a replica', () => {
    const it = new Trio(
      'quorum-writes receipt\nuser default on nopass ~* +@all -replconf -psync\n' +
        'user copy on >secret +psync +replconf +ping\nmasteruser copy\nmasterauth secret',
    )
    const [a, b] = it.servers
    a.kill()
    it.ask(b, 'REPLICAOF NO ONE')
    it.until(b, 'state', 'leader')
    expect(it.ask(b, 'SET a 1')).toBe('+OK')
  })

  test('a damaged state file makes a new member, and a malformed request gets an error', () => {
    const it = new Trio()
    const [a, b] = it.servers
    for (const text of ['{', 'null', '{"kind":"fence"}', '[]']) {
      expect(it.ask(a, `REPLCONF QUORUM ${text}`)).toBe('-ERR REPLCONF QUORUM: not a request of a member')
    }
    const { memberId } = b.node.quorum
    b.node.quorum.file.files.truncateNow('quorum.state', 20)
    b.kill()
    b.boot()
    it.until(b, 'intact', '1')
    expect(b.node.quorum.memberId).not.toBe(memberId)
    expect(b.disk.text('quorum.state.damaged')).toHaveLength(20)
  })
})
