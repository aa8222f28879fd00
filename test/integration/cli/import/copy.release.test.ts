/* `holdfast import` copies each type by each method, and finds each difference. */
import { randomBytes } from 'node:crypto'
import { describe, expect, onTestFinished, test } from 'vitest'
import { changesOfValues, NEW_VALUES } from '../../../support/all-types.ts'
import { ClusterServer, eventually, formCluster } from '../../../support/cluster.ts'
import { hasOracles } from '../../../support/oracles.ts'
import type { Arg } from '../../../support/raw-client.ts'
import { startServer } from '../../../support/servers.ts'
import { withRepeats } from '../../../support/suite.ts'
import { ask, at, holdfast, launch, mistake } from '../tool.ts'
import {
  answers,
  BINARY,
  EQUAL,
  expectSame,
  follow,
  many,
  NO_DELAY,
  noise,
  ours,
  redis,
  url,
  useServers,
  withUsers,
} from './sides.ts'

const FAR = 4_000_000_000_123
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

describe.skipIf(!hasOracles)('an import', () => {
  useServers()

  withRepeats(
    test,
    [
      ['redis-8.8', 'replication', 'by replication'],
      ['valkey-9.1', 'dump', 'by SCAN and DUMP'],
      ['redis', 'commands', 'by SCAN and the read commands'],
    ],
    [
      ['redis-8.8', 'dump', 'by SCAN and DUMP'],
      ['redis-8.8', 'commands', 'by SCAN and the read commands'],
    ],
  )('the classic types come from %s with %s', async (maker, user, way) => {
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
    expect(await holdfast('import', url(redis, 'least'), at(old), '--unlocked')).toEqual(EQUAL)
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
})
