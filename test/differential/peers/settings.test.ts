// What the later directives of Redis 8.8 and Valkey 9.1 do, compared with the peer that has them.
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { Certificates } from '../../support/certificates.ts'
import { freePort } from '../../support/free-port.ts'
import { hasOracles } from '../../support/oracles.ts'
import { plain, show } from '../../support/reply.ts'
import { type ServerProcess, startHoldfast, startSentinel, startServer } from '../../support/servers.ts'
import { ask, talk } from './talk.ts'

let server: ServerProcess
beforeAll(async () => {
  server = await startHoldfast()
})

const payloadOf = async (to, key) => Buffer.from(await ask(to, ['DUMP', key]), 'latin1')

describe.skipIf(!hasOracles)('as in Redis 8.8', () => {
  let redis: ServerProcess
  beforeAll(async () => {
    redis = await startServer('redis-8.8')
  })

  const same = async observe => {
    const [ours, theirs] = await Promise.all([observe(server), observe(redis)])
    expect(ours).toEqual(theirs)
    return ours
  }

  /** The messages that each request causes. PAYLOAD stands for a dumped set. */
  const heard = (letters, requests) => async to => {
    await talk(to, ['FLUSHALL', 'SADD src 1', ['CONFIG', 'SET', 'notify-keyspace-events', letters]])
    const payload = await payloadOf(to, 'src')
    const [listener, client] = await Promise.all([to.connect(), to.connect()])
    await listener.send('PSUBSCRIBE', '*')
    const lines = []
    for (const request of requests) {
      await client.send(...request.split(' ').map(word => (word === 'PAYLOAD' ? payload : word)))
      await client.send('PUBLISH', 'end', '')
      for (;;) {
        const [, , channel, message] = plain(await listener.next())
        if (channel === 'end') break
        lines.push(`${request}: ${channel} ${message}`)
      }
    }
    listener.close()
    return lines
  }

  const OVERWRITES =
    `SET s 1;SET s 2;SET s 3 EX 100;SETEX s 100 v;GETSET s 1;INCR s;INCRBYFLOAT s 1.5;APPEND s x
SETRANGE s 0 y;MSET s 1 s 2;SETNX s 1;SET s 3 IFEQ 2;SET s 1 PXAT 1;RPUSH s a;MSETEX 1 s 4;RPUSH l a;SET l 1 XX
SUNIONSTORE s src;SINTERSTORE s src;SDIFFSTORE s src;SINTERSTORE s none;SET s 1;ZUNIONSTORE s 1 src
ZRANGESTORE l s 0 -1;SORT src STORE l;SORT src STORE l;SET a 1;BITOP NOT l a;BITOP NOT l a;PFADD p a;PFMERGE p p
RENAME s l;SET s 1;RENAME a s;RENAME s s;RENAMENX s l;COPY src s REPLACE;COPY src s REPLACE;COPY p s REPLACE
RESTORE l 0 PAYLOAD REPLACE;RESTORE l 0 PAYLOAD REPLACE;RESTORE l 1 PAYLOAD REPLACE ABSTTL;GEOADD g 1 1 a
GEOSEARCHSTORE s g FROMLONLAT 1 1 BYRADIUS 1 km;GEORADIUS g 1 1 1 km STORE s;SETEX g 100 v`.split(/[;\n]/)

  test.each(['KAnoc', 'Eo', 'Kc'])('overwritten keys and changed types, with %s', async letters => {
    expect((await same(heard(letters, OVERWRITES))).length).toBeGreaterThan(8)
  })

  const FIELDS = [
    'HSET a|b\nc f\ng 1',
    ...`HSET h a 1 b 2 a 3;HMSET h a 1 c 1;HSETNX h d 1;HSETNX h d 2;HINCRBY h a 1;HINCRBYFLOAT h a 1;HDEL h a no a d
HEXPIRE h 100 FIELDS 2 b no;HPERSIST h FIELDS 2 b c;HEXPIRE h 0 FIELDS 2 b no;HSETEX h EX 100 FIELDS 2 x 1 y 2
HSETEX h FIELDS 1 k 1;HSETEX h PXAT 1 FIELDS 1 k 1;HGETEX h PERSIST FIELDS 3 x c no;HGETEX h EX 100 FIELDS 2 x no
HGETEX h PXAT 1 FIELDS 2 x no;HGETDEL h FIELDS 2 y no;HDEL h c`.split(/[;\n]/),
  ]

  test.each(['AKESTIV', 'hS', 'hT', 'hI', 'hV'])('the fields of hashes, with %s', async letters => {
    expect((await same(heard(letters, FIELDS))).length).toBeGreaterThan(15)
  })

  test('channels for fields are silent without the class of hashes', async () => {
    expect(await same(heard('gSTIV', FIELDS))).toEqual([])
  })

  test('a field that expires is named', async () => {
    await same(async to => {
      await talk(to, ['FLUSHALL', 'CONFIG SET notify-keyspace-events hV'])
      const listener = await to.connect()
      await listener.send('SUBSCRIBE', '__subkeyspaceevent@0__:hexpired|h')
      await talk(to, ['HSET h a 1 b 2', 'HPEXPIRE h 5 FIELDS 1 b'])
      return show(await listener.next())
    })
  })

  test('under allkeys-lrm only a change renews a key', async () => {
    const requests =
      `SMEMBERS k;TOUCH k;SADD k a;SADD k c;SREM k no;SREM k a;SET k 1;SET k 1 NX;LPUSH k a;EXPIRE k 100
PERSIST k;COPY k other;SUNIONSTORE k k;SUNIONSTORE other k;SMOVE k other a;SMOVE src k b`.split(/[;\n]/)
    const renewed = await same(async to => {
      await talk(to, ['FLUSHALL', 'SADD k a z', 'CONFIG SET maxmemory-policy allkeys-lrm'])
      const restore = ['RESTORE', 'k', 0, await payloadOf(to, 'k'), 'REPLACE', 'IDLETIME', 1000]
      const found = []
      for (const request of requests) {
        // Redis counts RESTORE itself as a change, whatever IDLETIME says.
        const policy = name => `CONFIG SET maxmemory-policy allkeys-${name}`
        const steps = ['SADD src b', policy('lru'), restore, policy('lrm'), request, 'OBJECT IDLETIME k']
        if (plain((await talk(to, steps)).at(-1)) < 1000) found.push(request)
      }
      return found
    })
    expect(renewed).toContain('SADD k c')
    expect(renewed).not.toContain('SMEMBERS k')
  })

  test.each([
    [2, 1],
    [4, 6],
    [100, 300],
  ])('the slow log keeps %i arguments of %i bytes', async (argc, bytes) => {
    await same(async to => {
      const replies = await talk(to, [
        `CONFIG SET slowlog-entry-max-argc ${argc} slowlog-entry-max-string-len ${bytes} slowlog-log-slower-than 0`,
        ['EXISTS', 'x'.repeat(200), ...Array(40).fill('abcdefg')],
        'SLOWLOG GET 1',
      ])
      return plain(replies[2])[0][3]
    })
  })
})

test.each(['allkeys-lrm', 'volatile-lrm'])('%s evicts the keys that were only read', async policy => {
  await talk(server, ['FLUSHALL', ['SET', 'k', 'x'.repeat(2000)], `CONFIG SET maxmemory-policy ${policy}`])
  const payload = await payloadOf(server, 'k')
  const names = kind => Array.from({ length: 500 }, (_, i) => `${kind}:${i}`)
  const old = (kind, idle) => names(kind).map(key => ['RESTORE', key, 1_000_000, payload, 'IDLETIME', idle])
  await talk(server, [
    ...old('read', 1000),
    ...old('changed', 2000),
    ...names('changed').map(key => `SETRANGE ${key} 0 y`),
    ...names('read').map(key => `STRLEN ${key}`),
  ])
  const used = Number(/used_memory:(\d+)/.exec(await ask(server, 'INFO memory'))[1])
  await talk(server, [
    `CONFIG SET maxmemory-samples 64 maxmemory ${used - 300_000}`,
    'SET k v',
    'CONFIG SET maxmemory 0',
  ])
  expect(await ask(server, ['EXISTS', ...names('changed')])).toBe(500)
  expect(await ask(server, ['EXISTS', ...names('read')])).toBeLessThan(450)
})

test.skipIf(!hasOracles)(
  "log lines have Valkey's form in each format, which changes at run time",
  async () => {
    const forms = async to => {
      const found = []
      for (const format of ['legacy', 'logfmt', 'json']) {
        for (const time of ['legacy', 'iso8601', 'milliseconds']) {
          const mark = `${format}-${time}`
          await talk(to, [
            `CONFIG SET log-format ${format} log-timestamp-format ${time}`,
            `DEBUG LOG "${mark}"`,
          ])
          await expect.poll(() => to.output).toMatch(new RegExp(`${mark}.*\n`))
          let line = to.output.split('\n').find(each => each.includes(mark))
          if (format === 'json') {
            const { pid, timestamp, level, message } = JSON.parse(line)
            line = JSON.stringify({ pid, timestamp, level, message })
          }
          found.push(line.replace(String(to.pid), 'PID').replace(/\d/g, '0'))
        }
      }
      return found
    }
    expect(await forms(server)).toEqual(await forms(await startServer('valkey-9.1')))
  },
)

test('a sentinel follows log-format, acl-pubsub-default and acllog-max-len, and counts refusals', async () => {
  const config = 'log-format logfmt\nlog-timestamp-format milliseconds\nacl-pubsub-default allchannels\n'
  const sentinel = await startSentinel({ config: `${config}acllog-max-len 1\nuser u on\n` })
  expect(sentinel.output).toMatch(/^pid=\d+ role=sentinel timestamp="\d{13}" level=/)
  const [, , log, users, stats] = (
    await talk(sentinel, ['AUTH a x', 'AUTH b x', 'ACL LOG', 'ACL LIST', 'INFO stats'])
  ).map(plain)
  expect(log).toHaveLength(1)
  expect(users[1]).toContain('&*')
  expect(stats).toContain('acl_access_denied_auth:2')
})

test('a replica counts its attempts to connect', async () => {
  const replica = await startHoldfast({ args: ['--replicaof', '127.0.0.1', String(server.port)] })
  await ask(server, 'CONFIG SET repl-diskless-sync-delay 0')
  const link = async () =>
    (await ask(replica, 'INFO replication')).match(/(?<=(link_status|sync_attempts):)\w+/g)
  await expect.poll(link).toEqual(['up', '1', '1'])
  await ask(server, 'CLIENT KILL TYPE replica')
  await expect.poll(link).toEqual(['up', '1', '2'])
})

test.skipIf(!hasOracles)('INFO tls names the certificates in use, as in Valkey 9.1', async () => {
  const files = new Certificates()
  onTestFinished(() => files.remove())
  const factsOf = async to => {
    const names = {
      cert: 'server.crt',
      key: 'server.key',
      'client-cert': 'client.crt',
      'client-key': 'client.key',
      'ca-cert': 'ca.crt',
    }
    const pairs = Object.entries(names).flatMap(([name, file]) => [`tls-${name}-file`, files.path(file)])
    const before = await ask(to, 'INFO tls')
    expect(await ask(to, ['CONFIG', 'SET', ...pairs, 'tls-port', await freePort()])).toBe('OK')
    const inDays = (await ask(to, 'INFO tls')).replace(/(?<=seconds:)\d+/g, seconds =>
      Math.round(seconds / 86400),
    )
    return [before, inDays, (await ask(to, 'INFO')).includes('# TLS')]
  }
  const ours = await factsOf(server)
  expect(ours[1]).not.toContain('none')
  expect(ours).toEqual(await factsOf(await startServer('valkey-9.1')))
})
