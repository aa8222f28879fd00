/** The digests of keys: what they tell apart, what they ignore, and that commands do not disturb them. */
import { expect, test } from 'vitest'
import { allCommands } from '../../../server/commands/all.ts'
import { digestForm } from '../../../server/digest/digest-image.ts'
import { ALL_KEYS, differingKeys, differingPrefixes, Tally } from '../../../server/digest/tally.ts'
import { Snapshot } from '../../../server/keyspace/snapshot/snapshot.ts'
import { changesOfValues, NEW_VALUES } from '../../support/all-types.ts'
import { withRepeats } from '../../support/suite.ts'
import { ServerRoom } from '../commands/server-room.ts'
import { leaked, Subject } from '../keyspace/snapshot-scene.ts'

const present = new ServerRoom().engine.commands
const MORE = allCommands.filter(({ name }) => present.get(name.toLowerCase()) === undefined)
const room = new ServerRoom({}, MORE)

function sumsOf({ server, now }: ServerRoom, between = (_bytes: number) => {}, scope = ALL_KEYS) {
  const tally = new Tally(scope)
  tally.addLibraries(server.scripts.functions().codes())
  let image: { bytesWritten: number }
  const form = values => (image = digestForm(tally, now)(values))
  const snapshot = new Snapshot(server.keyspace, form, 'noeviction')
  for (let before = 0; snapshot.step(); before = image.bytesWritten) between(image.bytesWritten - before)
  return tally.sums
}

/** `n*(text)` repeats a text, in which `#` counts; `WAIT` lets a second pass. */
function run(requests: string) {
  const repeated = (_, n, text) =>
    Array.from({ length: n }, (_, at) => text.replaceAll('#', at + 1)).join(' ')
  for (const line of `SELECT 0; FLUSHALL; FUNCTION FLUSH; ${requests}`.split('; ')) {
    if (line === 'WAIT') room.pass(1000)
    else expect(room.raw(line.replace(/(\d+)\*\((.*?)\)/g, repeated).split(' ')), line).not.toMatch(/^-/)
  }
  return room
}

/** The sums with the first, and with the second, of each `<one|other>`. */
const both = (text: string) =>
  ['$1', '$2'].map(side => sumsOf(run(text.replace(/<(.*?)\|(.*?)>/g, side))).buckets.join())

const GROUP = 'XADD k 1 f v; XGROUP CREATE k g 0; XREADGROUP GROUP g c STREAMS k >'

test.each([
  'SET <a|b> v',
  'MSET <a 1 b 2|a 2 b 1>',
  'SELECT <0|1>; SET k v',
  'SET k v PXAT 900000000000<0|1>',
  'SETRANGE k 300000 x; SETBIT k 900000 <0|1>',
  '<SET|RPUSH> k v',
  'RPUSH k <a b|b a>',
  'RPUSH k <ab c|a bc>',
  'RPUSH k 9000*(element#); LSET k 5000 <a|b>',
  'SADD k 5000*(m#) <a|b>',
  'SADD k 5000*(#); SPEXPIREAT k 900000000000<0|1> MEMBERS 1 7',
  'HSET k <a 1 b 2|a 2 b 1>',
  'HSET k a 1; HPEXPIREAT k 900000000000<0|1> FIELDS 1 a',
  'HSET k 5000*(# v); HPEXPIREAT k 900000000000<0|1> FIELDS 1 7',
  'ZADD k <1|1.0000000000000002> a',
  'ZADD k 5000*(# #) <1|2> a',
  'PFADD k <a|b>',
  'XADD k 1 f <a|b>',
  'XADD k 1 f v; XSETID k <2|3>',
  `${GROUP}; XACK k g <1|2>`,
  `${GROUP}; XGROUP CREATECONSUMER k g d; XCLAIM k g <c|d> 0 1`,
  `${GROUP}; XCLAIM k g c 0 1 RETRYCOUNT <2|3>`,
  'JSON.SET k $ <1|2>',
  'ARSET k 900719925474099<2|3> v',
  'BF.ADD k <a|b>',
  'CF.ADD k <a|b>',
  'CMS.INITBYDIM k 9 2; CMS.INCRBY k a <1|2>',
  'TOPK.RESERVE k 2; TOPK.ADD k <a|b>',
  'TDIGEST.CREATE k; TDIGEST.ADD k 1 <2|3> 4',
  'VADD k VALUES 2 1 <2|3> a',
  'VADD k VALUES 2 1 2 a SETATTR {"n":<1|2>}',
  'TS.ADD k 1 <1|2>; TS.ADD k 2 1',
  'TS.CREATE k LABELS a <1|2>',
  "FUNCTION LOAD #!lua\tname=a\nredis.register_function('<a|b>',function()end)",
])('tells apart %j', text => {
  const [one, other] = both(text)
  expect(one).not.toBe(other)
})

test.each([
  'SADD k <a b|b a>',
  'CONFIG SET set-max-intset-entries <9999|512>; SADD k 5000*(#)',
  'CONFIG SET hash-max-listpack-entries <0|128>; HSET k <a 1 b 2|b 2 a 1>',
  'CONFIG SET zset-max-listpack-entries <0|128>; ZADD k -0 a 1.5 7',
  'CONFIG SET list-max-listpack-size <3|-2> list-compress-depth <1|0>; RPUSH k 9000*(#)',
  'CONFIG SET hll-sparse-max-bytes <0|3000>; PFADD k a b; <PFCOUNT|TYPE> k',
  'CONFIG SET stream-node-max-entries <1|100>; XADD k 1 f v; XADD k 2 f v; XDEL k 1',
  `WAIT; ${GROUP}`,
  'SET k <a|b> PX 1; WAIT',
  'HSET k a 1 b 2; <HPEXPIRE k 1 FIELDS 1|HDEL k> a; WAIT',
  'HSET k a 1; <HPEXPIRE k 1 FIELDS 1|HDEL k> a; WAIT',
  'WAIT; RESTORE-CHUNK holdfast:chunks:{a}:1 0 x',
  'VADD k VALUES 2 1 <2 a|3 b>; VADD k VALUES 2 1 <3 b|2 a>',
  'TS.CREATE k RETENTION 20 <CHUNK_SIZE 48 ENCODING UNCOMPRESSED|CHUNK_SIZE 4096>; TS.MADD 99*(k # #)',
])('takes for equal %j', text => {
  const [one, other] = both(text)
  expect(one).toBe(other)
})

withRepeats(
  test,
  [1],
  [2, 3],
)('they are those of the first moment, while large values change: seed %i', seed => {
  const subject = new Subject(seed, MORE)
  subject.fill(1, 1500)
  subject.fill(0, 1500)
  for (const line of NEW_VALUES.slice(1)) subject.room.say(line)
  const atRest = sumsOf(subject.room)
  let n = 0
  const disturbed = sumsOf(subject.room, () => {
    subject.say('SELECT', 0)
    for (const line of changesOfValues(n++)) subject.room.say(line)
    subject.say('SELECT', n % 2)
    subject.say('SET', `key${n}`, 'new')
    subject.change()
  })
  expect(differingKeys(atRest, disturbed)).toEqual([])
  expect(sumsOf(subject.room).buckets).not.toEqual(atRest.buckets)
  expect(leaked(subject.keyspace)).toBe(0)
})

test('no step reads much of a large value', () => {
  const many = `20000*(#${'x'.repeat(20)})`
  const steps: number[] = []
  sumsOf(
    run(
      `SETRANGE a 2000000 x; RPUSH b ${many}; SADD c ${many}; HSET d ${many}; ARSET e 0 ${many}; BF.RESERVE f 0.01 999999`,
    ),
    bytes => steps.push(bytes),
  )
  expect(Math.max(...steps)).toBeLessThan(100_000)
  expect(steps.reduce((a, b) => a + b)).toBeGreaterThan(5e6)
})

test('ever smaller scopes lead to the key that differs', () => {
  let scope = ALL_KEYS
  for (let depth = 1; depth <= 4; depth++) {
    const [a, b] = ['a', 'b'].map(value => sumsOf(run(`MSET 500*(# v) odd ${value}`), undefined, scope))
    expect(differingKeys(a, b)).toEqual([{ db: 0, name: 'odd', how: 'differs' }])
    if (depth > 2) expect(a.keys).toBe(1)
    scope = { depth, prefixes: differingPrefixes(scope, a, b) }
  }
})

test('whoever changes these digests must raise DIGEST_VERSION', () => {
  const classic = 'SET a 1; RPUSH b 1; SADD c 1; HSET d 1 1; ZADD e 1 1; PFADD f 1'
  const { buckets } = sumsOf(run([classic, GROUP, ...NEW_VALUES.slice(1), ...changesOfValues(1)].join('; ')))
  expect(buckets.map(sum => sum.slice(0, 4)).join('')).toMatchInlineSnapshot(
    `"402db6c2c5001dd705fdb7ba93ff2b75948d4fef27d0702470069b7d4ee73397d4abb71c"`,
  )
})
