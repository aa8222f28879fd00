/* `holdfast import` from real servers that refuse what managed services refuse. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { pipeline } from 'node:stream'
import { beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { changesOfValues, NEW_VALUES } from '../../support/all-types.ts'
import { ClusterServer, eventually, formCluster } from '../../support/cluster.ts'
import { freePort } from '../../support/free-port.ts'
import { hasOracles } from '../../support/oracles.ts'
import type { Arg } from '../../support/raw-client.ts'
import { type ServerProcess, startServer } from '../../support/servers.ts'
import { ask, at, holdfast, launch, mistake, startDeployment } from './tool.ts'

const NO_DELAY = ['--repl-diskless-sync-delay', '0']
const MANAGED = '-sync -psync -replconf -config'
/** None of them may write. */
const USERS = {
  replication: '',
  dump: MANAGED,
  commands: `${MANAGED} -dump`,
  events: `${MANAGED} -client`,
  manual: '-@admin',
  least: '-@dangerous -memory -pexpiretime -time',
}
const FAR = 4_000_000_000_123
const BINARY = '\x00\xff\r\n\xc3( key'
const many = (count: number, make: (n: number) => Arg[]) =>
  Array.from({ length: count }, (_, n) => make(n)).flat()
const noise = (bytes: number) => randomBytes(bytes).latin1Slice()

const CLASSIC: (string | Arg[])[] = [
  ['MSET', BINARY, BINARY, '', '', 'number', 12, 'long', noise(3e6)],
  `SET timed v PXAT ${FAR}`,
  'PFADD counted a b c',
  ['RPUSH', 'list', ...many(3000, n => [n % 7, noise(900)])],
  ['SADD', 'set', ...many(700, n => [`m${n}`])],
  'ZADD scores -inf a 0.5 b 1.0000000000000002 c inf d',
  ['HSET', 'hash', ...many(3000, n => [`${BINARY}${n}`, noise(1000)])],
  `PEXPIREAT hash ${FAR}`,
  ...[1, 2, 3, 4, 5].map(n => `XADD stream ${n}-18446744073709551615 f ${n} f again`),
  'XGROUP CREATE stream readers 0',
  'XREADGROUP GROUP readers ann COUNT 4 STREAMS stream >',
  'XGROUP CREATECONSUMER stream readers idle',
  'XTRIM stream MAXLEN 4',
  'XDEL stream 3-18446744073709551615',
  'XGROUP CREATE empty waiting $ MKSTREAM',
  ['FUNCTION', 'LOAD', "#!lua name=lib\nredis.register_function('one', function() return 1 end)"],
  'SELECT 5',
  'SADD number 1 2 3',
]
const QUESTIONS = [
  'DEBUG DIGEST',
  'PEXPIRETIME timed',
  'PEXPIRETIME hash',
  'XPENDING stream readers',
  'XPENDING empty waiting',
  'FCALL one 0',
]

async function withUsers(server: ServerProcess): Promise<ServerProcess> {
  for (const [name, rules] of Object.entries(USERS))
    await ask(server, `ACL SETUSER ${name} on >s3cret ~* &* +@all -@write ${rules}`.trim())
  return server
}

const url = (server: ServerProcess, user: string) => `redis://${user}:s3cret@${at(server)}`
const answers = (server: ServerProcess, questions: string[]) =>
  Promise.all(questions.map(each => ask(server, each)))
const EQUAL = { code: 0, out: expect.stringMatching(/^Equal: /), err: expect.not.stringContaining('s3cret') }

async function follow(...args: string[]) {
  const run = launch(['import', ...args, '--follow'], { timeoutMs: 300_000 })
  onTestFinished(() => void run.child.kill('SIGKILL'))
  await eventually(async () => expect(run.said.err).toContain('To cut over'))
  const cutOver = () => {
    run.child.kill('SIGTERM')
    return run.ended
  }
  return { ...run, cutOver }
}

/** A way to the server on which `edit` sees the requests first. */
async function through(server: ServerProcess, edit: (text: string) => string | Promise<string>) {
  async function* edited(requests: AsyncIterable<Buffer>) {
    for await (const bytes of requests) yield Buffer.from(await edit(bytes.latin1Slice()), 'latin1')
  }
  const relay = createServer(client => {
    const upstream = connect(server.port, '127.0.0.1')
    upstream.on('error', () => client.destroy()).pipe(client)
    pipeline(client, edited, upstream, () => {})
  })
  onTestFinished(() => void relay.close())
  await once(relay.listen(0, '127.0.0.1'), 'listening')
  return relay.address() as AddressInfo
}

/** A write precedes the next request every two seconds, at any load. */
function withSlowWriter(server: ServerProcess): Promise<AddressInfo> {
  let last = performance.now()
  return through(server, async text => {
    if (performance.now() - last > 2000) {
      last = performance.now()
      await ask(server, 'INCR n')
    }
    return text
  })
}

/** Acts when a comparison of a new import has read all keys, and asks whether the source is in place. */
function afterComparisons(server: ServerProcess, act: (round: number) => unknown): Promise<AddressInfo> {
  let round = -1
  let isDue = false
  return through(server, async text => {
    if (/SCAN.*\n1000\r/s.test(text)) isDue = ++round > 0
    else if (isDue && text.includes('replication')) {
      isDue = false
      await act(round)
    }
    return text
  })
}

const statistic = async (server: ServerProcess, name: string) =>
  Number(new RegExp(`${name}:(\\d+)`).exec(await ask(server, 'INFO stats'))[1])

const library = (name: string, result: number) => [
  'FUNCTION',
  'LOAD',
  `#!lua name=${name}\nredis.register_function('${name}', function() return ${result} end)`,
]

describe.skipIf(!hasOracles)('import', () => {
  let redis: ServerProcess
  let ours: ServerProcess
  const expectSame = async (source: ServerProcess, questions = ['DEBUG DIGEST']) =>
    expect(await answers(ours, questions)).toEqual(await answers(source, questions))

  beforeAll(async () => {
    redis = await withUsers(await startServer('redis-8.8', { args: NO_DELAY }))
    ours = await startServer('holdfast', { args: NO_DELAY })
  })

  beforeEach(async () => {
    for (const server of [redis, ours])
      await ask(server, 'CONFIG SET maxmemory 0', 'FLUSHALL', 'FUNCTION FLUSH')
  })

  test.each([
    ['redis-8.8', 'replication', 'by replication'],
    ['redis-8.8', 'dump', 'by SCAN and DUMP'],
    ['redis-8.8', 'commands', 'by SCAN and the read commands'],
    ['valkey-9.1', 'dump', 'by SCAN and DUMP'],
    ['redis', 'commands', 'by SCAN and the read commands'],
  ] as const)('the classic types come from %s with %s', async (maker, user, way) => {
    const source = maker === 'redis-8.8' ? redis : await withUsers(await startServer(maker))
    await ask(source, ...CLASSIC)
    const result = await holdfast('import', url(source, user), at(ours))
    expect(result).toEqual(EQUAL)
    expect(result.err).toContain(way)
    await expectSame(source, QUESTIONS)
    if (source !== redis) await source.stop()
  })

  test.each(['dump', 'commands'])(
    'what Redis 8 adds comes with %s, and each difference is found',
    async user => {
      await ask(
        redis,
        'HSET fields a 1 b 2',
        `HPEXPIREAT fields ${FAR} FIELDS 1 a`,
        'ARINSERT array x y',
        'ARSET array 18446744073709551614 last',
        'VADD vectors VALUES 3 1 0.3 -2 one SETATTR {"a":1}',
        'XADD stream 1 f v',
        'XADD stream 2 f v',
        'XGROUP CREATE stream g 0',
        'XREADGROUP GROUP g ann STREAMS stream >',
        'XNACK stream g FAIL IDS 1 2-0',
        'RPUSH list ab c',
        'MSET timed v kind v',
        'ZADD scores 1 a',
      )
      const questions = [
        'HPEXPIRETIME fields FIELDS 2 a b',
        'ARSCAN array 0 18446744073709551614',
        'ARNEXT array',
        'VGETATTR vectors one',
        'XPENDING stream g',
        'DEBUG DIGEST-VALUE list timed kind scores stray',
      ]
      const command = ['import', url(redis, user), at(ours)]
      expect(await holdfast(...command)).toEqual(EQUAL)
      await expectSame(redis, questions)
      await ask(
        ours,
        `HPEXPIREAT fields ${FAR + 1} FIELDS 1 a`,
        'ARSEEK array 7',
        'VADD vectors VALUES 3 1 0.4 -2 one',
        'XACK stream g 1',
        'DEL list kind',
        'RPUSH list a bc',
        'RPUSH kind v',
        'EXPIRE timed 9000',
        'ZADD scores 1.0000000000000002 a',
        'SET stray 1',
      )
      expect(await holdfast(...command, '--replace')).toEqual(EQUAL)
      await expectSame(redis, questions)
      expect(Number((await ask(ours, 'VEMB vectors one'))[1])).toBeCloseTo(0.3)
    },
  )

  test('indexes and the further types come over, or are named', async () => {
    const source = await startServer('holdfast', { args: NO_DELAY })
    const schema =
      't TEXT WEIGHT 2 NOSTEM SORTABLE g TAG SEPARATOR ; ' +
      'v VECTOR HNSW 8 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2 M 5'
    await ask(source, ...NEW_VALUES, ...changesOfValues(1), `FT.CREATE texts STOPWORDS 0 SCHEMA ${schema}`)
    await ask(source, 'FT.SYNUPDATE texts s the a', 'FT.ALIASADD other index', 'HSET doc t the g x;y')
    await ask(source, [
      'JSON.SET',
      'large',
      '$',
      JSON.stringify(many(30, () => [randomBytes(5e4).toString('hex')])),
    ])
    const searches = [
      'FT.SEARCH texts @g:{y} NOCONTENT',
      'FT.SEARCH texts a NOCONTENT',
      'FT.SEARCH index @tag:{x}',
    ]
    const command = ['import', at(source), at(ours), '--replace', '--method']
    expect(await holdfast(...command, 'commands', '--dry-run')).toMatchObject({
      code: 2,
      out: expect.stringMatching(/^Would copy 10 keys, 2 indexes .*would be left out: the type CMSk-TYPE/s),
    })
    expect(await ask(ours, 'KEYS *')).toEqual([])
    const { code, out, err } = await holdfast(...command, 'commands')
    expect([code, out.match(/\{b\}\w+/g).sort()], out).toEqual([
      2,
      ['{b}counts', '{b}digest', '{b}series', '{b}top'],
    ])
    expect(err).toContain('does not tell aliases')
    await expectSame(source, [...searches, 'TS.RANGE {b}series - +', 'BF.EXISTS {b}bloom item1'])
    expect(await holdfast(...command, 'dump')).toEqual(EQUAL)
    await expectSame(source, ['CMS.QUERY {b}counts item1', 'DEBUG DIGEST-VALUE large {b}series {b}top'])
    await ask(ours, 'FLUSHALL')
    const run = await follow(at(source), at(ours))
    await ask(source, 'JSON.NUMINCRBY {b}json $.n 1')
    await eventually(() => expectSame(source, [...searches, 'FT.SEARCH other @tag:{x}']))
    expect(await run.cutOver()).toEqual(EQUAL)
    await source.stop()
  })

  test('a format that the target lacks comes by commands, also with few rights', async () => {
    const old = await startServer('redis')
    await ask(redis, ...CLASSIC)
    expect(await holdfast('import', url(redis, 'least'), at(old))).toEqual(EQUAL)
    expect(await ask(old, 'DEBUG DIGEST')).toBe(await ask(redis, 'DEBUG DIGEST'))
    await old.stop()
  })

  test('an interruption leaves no half value, and the next run finds what has changed', async () => {
    const command = ['import', url(redis, 'dump'), at(ours)]
    await ask(redis, 'MSET gone 1 changed 1', ['RPUSH', 'list', ...many(3000, () => [noise(10_000)])])
    const first = launch([...command, '--bandwidth', '500kb'])
    onTestFinished(() => void first.child.kill('SIGKILL'))
    await eventually(async () => expect(await ask(ours, 'KEYS holdfast:import:*')).toHaveLength(1))
    first.child.kill('SIGKILL')
    await first.ended
    expect(await answers(ours, ['TYPE list', 'GET gone'])).toEqual(['none', '1'])
    await ask(redis, 'FLUSHALL')
    expect(await mistake(...command)).toContain('has the source lost its data')
    await ask(redis, 'SET changed 2', 'RPUSH list a')
    expect(await holdfast(...command)).toEqual(EQUAL)
    await expectSame(redis)
    await ask(ours, 'SET own 1')
    expect(await mistake(...command)).toContain('holds 3 keys; --replace')
    expect(await holdfast(...command, '--merge')).toEqual(EQUAL)
    expect(await ask(ours, 'GET own')).toBe('1')
  })

  test.each([
    ['replication', 'the replication log'],
    ['dump', 'CLIENT TRACKING'],
    ['events', 'keyspace notifications'],
  ])('--follow keeps up for the user %s', async (user, feed) => {
    await ask(redis, 'CONFIG SET notify-keyspace-events EA', 'MSET a 1 b 2 c 3')
    // With --merge no comparison deletes a key, so only the feed can. Tracking names no database for that.
    const run = await follow(url(redis, user), at(ours), user === 'dump' ? '--replace' : '--merge')
    expect(run.said.err).toContain(feed)
    await ask(redis, ['RENAME', 'a', BINARY], 'DEL b', 'INCR c', ['SET', 'long', noise(3e6)])
    await eventually(() => expectSame(redis))
    expect(await run.cutOver()).toEqual(EQUAL)
  })

  test('--follow survives a flush, SWAPDB and a failover of the source', async () => {
    const { servers, sentinels } = await startDeployment('redis', 1, 1)
    await ask(servers[0], 'SET old 1')
    const run = await follow(`redis+sentinel://${at(sentinels[0])}/shop`, at(ours), '--method', 'dump')
    await ask(servers[0], 'FLUSHALL', 'MSET a 1 b 2', 'MOVE b 2', 'WAIT 1 0')
    await eventually(() => expectSame(servers[0]))
    await eventually(async () => void (await ask(sentinels[0], 'SENTINEL FAILOVER shop')))
    await eventually(async () =>
      expect(await ask(sentinels[0], 'INFO')).toContain(`address=${at(servers[1])}`),
    )
    await ask(servers[1], 'INCR a', 'SWAPDB 0 7')
    expect(await run.cutOver()).toEqual(EQUAL)
    await expectSame(servers[1])
    for (const each of [...sentinels, ...servers]) await each.stop()
  })

  test('a cluster is a target, and a source whose slots move', async () => {
    const nodes = await Promise.all([0, 1].map(() => ClusterServer.start('redis')))
    await formCluster(nodes, 2)
    await ask(redis, ...CLASSIC, 'SELECT 0', 'SET b 1')
    expect(await mistake('import', url(redis, 'dump'), at(nodes[0]))).toContain('Database 5 is refused')
    expect(await holdfast('import', `${url(redis, 'dump')}/0`, at(nodes[0]))).toEqual(EQUAL)
    const run = await follow(at(nodes[1]), at(ours))
    await nodes[1].demand('CLUSTER', 'SETSLOT', 3300, 'IMPORTING', nodes[0].id)
    await nodes[0].demand('CLUSTER', 'SETSLOT', 3300, 'MIGRATING', nodes[1].id)
    await nodes[0].demand('MIGRATE', '127.0.0.1', nodes[1].port, 'b', 0, 60_000)
    expect(await mistake('import', at(nodes[0]), at(redis), '--dry-run')).toContain('is being moved')
    for (const node of nodes.toReversed()) await node.demand('CLUSTER', 'SETSLOT', 3300, 'NODE', nodes[1].id)
    expect(await run.cutOver()).toEqual(EQUAL)
    await ask(redis, 'SELECT 5', 'FLUSHDB')
    await expectSame(redis, QUESTIONS)
    for (const node of nodes) await node.process.stop()
  })

  test('--follow finds a change that nothing announces', async () => {
    await ask(redis, 'SET a 1')
    const run = await follow(url(redis, 'dump'), at(ours))
    await ask(redis, 'SWAPDB 0 1')
    await eventually(() => expectSame(redis))
    expect(await run.cutOver()).toEqual(EQUAL)
  })

  test('what only the clock of the target has expired is a difference', async () => {
    const ahead = encodeURIComponent('const { now } = Date; Date.now = () => now() + 7.2e6')
    const target = await startServer('holdfast', {
      env: { NODE_OPTIONS: `--import=data:text/javascript,${ahead}` },
    })
    await ask(
      redis,
      'SET soon v EX 3600',
      'SET late v EX 9000',
      'HSET h a 1 b 2',
      'HEXPIRE h 3600 FIELDS 1 a',
    )
    const { code, out, err } = await holdfast('import', url(redis, 'dump'), at(target))
    expect(err).toMatch(/clock is 7\d{3} s ahead/)
    expect([code, out.match(/^1 key.*/gm).sort()]).toEqual([
      2,
      ['1 key missing on the target ("soon").', '1 key with another value ("h").'],
    ])
    await target.stop()
  })

  describe('a source in production', () => {
    test('is not read while it is idle, and not for each job of a queue', async () => {
      await ask(redis, 'DEBUG POPULATE 2000', ['RPUSH', 'jobs', ...many(3000, () => [noise(100)])])
      const run = await follow(url(redis, 'manual'), at(ours))
      const commands = await statistic(redis, 'total_commands_processed')
      await eventually(async () => expect(run.said.err).toContain('Following: '))
      const bytes = await statistic(redis, 'total_net_output_bytes')
      for (let n = 0; n < 20; n++) {
        await ask(redis, ['LPUSH', 'jobs', noise(1000)], `SET n ${n}`)
        await eventually(async () => expect(await ask(ours, 'GET n')).toBe(`${n}`))
      }
      expect.soft((await statistic(redis, 'total_net_output_bytes')) - bytes).toBeLessThan(30 * 20_000)
      expect.soft((await statistic(redis, 'total_commands_processed')) - commands).toBeLessThan(2000)
      expect(await run.cutOver()).toEqual(EQUAL)
      await expectSame(redis)
    })

    test('keeps its keys when it is full, and what stays behind is named', async () => {
      const source = await withUsers(await startServer('valkey-9.1', { args: NO_DELAY }))
      await ask(source, 'DEBUG POPULATE 12000 key 3000', 'DBSIZE', 'INFO')
      await ask(
        source,
        'CONFIG SET maxmemory-eviction-tenacity 100 maxmemory-policy allkeys-lru maxmemory 32mb',
      )
      const keys = Number(await ask(source, 'DBSIZE'))
      const command = ['import', url(source, 'replication'), at(ours)]
      const [plan, result] = [await holdfast(...command, '--dry-run'), await holdfast(...command)]
      expect(result).toEqual(EQUAL)
      expect(Number(await ask(source, 'DBSIZE'))).toBeGreaterThan(0.99 * keys)
      expect(plan.out).toMatch(/The copy takes about [\d,]{6} commands/)
      for (const { err } of [plan, result])
        expect(err).toMatch(/lacks 6 users \(commands, .*maxmemory-policy is allkeys-lru at the source/s)
      await source.stop()
    })

    test('may evict keys during the comparison', async () => {
      await ask(redis, 'MSET a 1 b 2', 'SET timed 1 EX 9000')
      let scans = 0
      const way = await through(redis, async text => {
        if (/SCAN.*\n1000\r/s.test(text) && ++scans === 2)
          await ask(redis, 'CONFIG SET maxmemory-policy volatile-lru maxmemory 1', 'CONFIG SET maxmemory 0')
        return text
      })
      const result = await holdfast('import', at(way), at(ours), '--method', 'dump')
      await expectSame(redis)
      expect(result).toEqual({ ...EQUAL, err: expect.stringContaining('has evicted 1 key') })
    })

    test('does not wait for the tool at its shutdown', async () => {
      const source = await startServer('redis-8.8', { args: [...NO_DELAY, '--shutdown-timeout', '60'] })
      const run = await follow(at(source), at(ours))
      expect(Number(await ask(source, 'SET a 1', 'WAIT 1 300'))).toBe(0)
      await expect(ask(source, 'SHUTDOWN')).rejects.toThrow()
      await eventually(async () => expect(source.output).toContain('ready to exit'))
      expect(source.output).not.toContain('Lagging replica')
      run.child.kill('SIGKILL')
      await run.ended
    })

    test('may be a cluster behind a tunnel, whose token expires', async () => {
      const hidden = `--cluster-enabled yes --cluster-port ${await freePort()} --cluster-announce-port ${redis.port}`
      const source = await withUsers(await startServer('valkey-9.1', { args: hidden.split(' ') }))
      await ask(source, 'CLUSTER ADDSLOTSRANGE 0 16383')
      await eventually(async () => void (await ask(source, 'SET a 1')))
      const run = await follow(url(source, 'manual'), at(ours))
      expect(await ask(ours, 'GET a')).toBe('1')
      await ask(source, 'ACL SETUSER manual resetpass >next')
      await ask(ours, 'CLIENT KILL TYPE normal')
      await ask(source, 'SET a 2')
      await eventually(() => expectSame(source))
      expect(await run.cutOver()).toEqual(EQUAL)
      await source.stop()
    })

    test('has indexes and keys that it does not list', async () => {
      const source = await withUsers(await startServer('holdfast'))
      await ask(source, 'SET a 1', 'FT.CREATE te:x%ts SCHEMA t TEXT')
      expect.soft(await holdfast('import', url(source, 'manual'), at(ours))).toEqual(EQUAL)
      const way = await through(source, text =>
        text.replace('FT._LIST', 'FT._LOST').replace('search', 'absent').replace('COUNT', 'MATCH'),
      )
      expect(await holdfast('import', at(way), at(ours), '--replace', '--method', 'dump')).toMatchObject({
        code: 2,
        out: expect.stringMatching(/indexes of the source could not be read.*1 key more than its SCAN/s),
      })
      expect(await ask(ours, 'FT._LIST')).toEqual(['te:x%ts'])
      await source.stop()
    })
  })

  describe('safety', () => {
    const stopped = (why: string) => ({ code: 1, out: '', err: expect.stringContaining(why) })
    const endAnnouncement = async () => {
      const id = (await ask(ours, ['REPLCONF', 'RESTORE-PENDING', ''])).split(' ')[1]
      if (id) await ask(ours, ['REPLCONF', 'RESTORE-END', `${id} 0`])
    }
    beforeEach(endAnnouncement)

    test('swapped arguments are refused', async () => {
      await ask(redis, 'MSET a 1 b 2 c 3')
      for (const request of ['PING', 'SET trial 1']) {
        await ask(ours, request)
        expect(await mistake('import', at(ours), at(redis), '--replace')).toContain('swapped')
      }
    })

    test('a source that comes back with few keys takes none from the target', async () => {
      await ask(redis, 'MSET a 1 b 2 c 3')
      const run = await follow(url(redis, 'dump'), at(ours))
      await ask(redis, 'MULTI', 'CLIENT KILL USER dump', 'FLUSHALL', 'SET new 1', 'EXEC')
      expect(await run.cutOver()).toEqual(stopped('has shrunk'))
      expect(await mistake('import', url(redis, 'dump'), at(ours))).toContain('has shrunk')
      expect(await ask(ours, 'MGET a b c')).toEqual(['1', '2', '3'])
    })

    test('a second import is refused', async () => {
      const run = await follow(url(redis, 'dump'), at(ours))
      expect(await mistake('import', url(redis, 'dump'), at(ours))).toContain('Another import')
      run.child.kill('SIGKILL')
      await run.ended
    })

    test.each(['PING', 'CLIENT KILL USER dump'])('a follower ends with its announcement: %s', async event => {
      await ask(redis, 'SET a 1')
      const run = await follow(url(redis, 'dump'), at(ours))
      await endAnnouncement()
      await ask(ours, 'SET own 1')
      await ask(redis, event)
      expect(await run.cutOver()).toEqual(stopped('no longer knows'))
      expect(await ask(ours, 'GET own')).toBe('1')
    })

    test.each(['dump', 'least'])('the user %s notices a slow writer', async user => {
      await ask(redis, 'SET n 0')
      const source = `redis://${user}:s3cret@${at(await withSlowWriter(redis))}`
      expect(await holdfast('import', source, at(ours))).toMatchObject({
        code: 2,
        out: expect.stringContaining('still being written to'),
      })
    })

    test('a save does not hide a late write', async () => {
      await ask(redis, 'SET n 0', 'SAVE')
      const way = await afterComparisons(redis, round => round === 2 && ask(redis, 'INCR n', 'SAVE'))
      expect(await holdfast('import', at(way), at(ours), '--method', 'dump')).toMatchObject({
        code: 2,
        out: expect.stringContaining('still being written to'),
      })
    })

    test('a target that loses compared keys is not equal', async () => {
      await ask(redis, 'MSET a 1 b 2')
      const way = await afterComparisons(redis, () => ask(ours, 'FLUSHALL'))
      expect(await holdfast('import', at(way), at(ours), '--method', 'dump')).toMatchObject({
        code: 2,
        out: expect.stringContaining('lacks at least 2 keys'),
        err: expect.stringContaining('Comparing again'),
      })
    })

    test('--merge gets the last deletions of all databases', async () => {
      const inEach = (request: string) => [0, 1, 2, 3, 4, 5].flatMap(db => [`SELECT ${db}`, request])
      await ask(redis, 'CONFIG SET notify-keyspace-events EA', ...inEach('SET a 1'))
      const run = await follow(url(redis, 'events'), at(ours), '--merge')
      run.child.kill('SIGSTOP')
      await ask(redis, ...inEach('DEL a'))
      // The notifications have left by the next reply.
      await ask(redis, 'PING')
      const ended = run.cutOver()
      run.child.kill('SIGCONT')
      expect(await ended).toEqual(EQUAL)
      await expectSame(redis)
    })

    test('--merge keeps a key whose name comes and goes in another database', async () => {
      await ask(redis, 'SET a 1')
      await ask(ours, 'SET own 1')
      const run = await follow(url(redis, 'dump'), at(ours), '--merge')
      await ask(redis, 'MULTI', 'SELECT 3', 'SET own 2', 'DEL own', 'EXEC', 'SELECT 0', 'SET a 2')
      await eventually(async () => expect(await ask(ours, 'GET a')).toBe('2'))
      expect(await run.cutOver()).toEqual(EQUAL)
      expect(await ask(ours, 'GET own')).toBe('1')
    })

    test('the import of one database overwrites no library', async () => {
      await ask(redis, library('both', 1))
      await ask(ours, library('both', 2))
      expect(await holdfast('import', `${url(redis, 'dump')}/0`, at(ours))).toMatchObject({
        code: 2,
        out: expect.stringContaining('its own library both'),
      })
      expect(Number(await ask(ours, 'FCALL both 0'))).toBe(2)
    })

    test('what the target loses is named', async () => {
      await ask(redis, 'SET a 1', library('both', 1))
      await ask(ours, 'SET a 2', library('both', 2), library('own', 2), 'FT.CREATE texts SCHEMA t TEXT')
      const command = ['import', url(redis, 'dump'), at(ours)]
      const plan = await holdfast(...command, '--dry-run')
      expect(plan).toMatchObject({ code: 1, out: expect.stringContaining('overwrite up to 1 key') })
      const { err } = await holdfast(...command, '--replace')
      for (const loss of ['overwrite the library both', 'delete the library own', 'delete the index texts'])
        for (const text of [plan.out, err]) expect(text).toContain(loss)
    })

    test('--source-password gets advice', async () => {
      expect(await mistake('import', at(redis), at(ours), '--source-password', 'x')).toContain(
        '_SOURCE_PASSWORD',
      )
    })
  })

  test('it refuses itself, keeps the logins apart, and stops at an eviction', async () => {
    expect(await mistake('import', `localhost:${ours.port}`, at(ours), '--replace')).toContain(
      'the target itself',
    )
    expect(await mistake('import', `redis://dump:@${at(redis)}`, at(ours), '-a', 's3cret')).toMatch(
      /refused the user dump .* HOLDFAST_SOURCE_PASSWORD/,
    )
    expect((await holdfast('check', url(redis, 'dump'))).out).toContain('"holdfast import" copies')
    await ask(ours, ['MSET', ...many(1000, n => [n, noise(20_000)])])
    await ask(redis, 'CONFIG SET maxmemory 16mb maxmemory-policy allkeys-lru')
    expect(await holdfast('import', at(ours), at(redis), '--method', 'dump', '--rate', 500)).toEqual({
      code: 1,
      out: '',
      err: expect.stringContaining('has evicted'),
    })
  })
})
