/*
 * Vector sets beside Redis 8.8: random commands, whose replies must be the same where they do not depend on
 * the graph; and sets that go there and back as payloads and by replication.
 */
import { beforeAll, describe, expect, test } from 'vitest'
import { SeededRandom } from '../simulation/world/random.ts'
import { hasOracles } from '../support/oracles.ts'
import { plain, show } from '../support/reply.ts'
import { direct, startHoldfast, startServer } from '../support/servers.ts'

const random = new SeededRandom(Number(process.env.DIFFERENTIAL_SEED ?? 1))
const LENGTH = Number(process.env.DIFFERENTIAL_LENGTH ?? 1500)
const AT_ONCE = ['--repl-diskless-sync-delay', '0']
const patient = { timeout: 30_000 }

const FORMS = {
  bytes: { before: [], dimensions: 21, after: [] },
  floats: { before: [], dimensions: 7, after: ['NOQUANT', 'M', 4] },
  signs: { before: [], dimensions: 70, after: ['BIN'] },
  reduced: { before: ['REDUCE', 5], dimensions: 16, after: ['NOQUANT'] },
}
const KEYS = Object.keys(FORMS)

const pick = list => list[random.below(list.length)]
const maybe = (...words) => (random.below(2) === 0 ? words : [])
const several = (count, make) => Array.from({ length: count }, make)
const name = () => `e${random.below(30)}`

/** The sums of a projection are exact for these, in whatever order they are taken. */
function vector(dimensions) {
  const numbers = several(dimensions, () => (random.below(2001) - 1000) / 8)
  return pick([
    ['VALUES', dimensions, ...numbers],
    ['FP32', Buffer.from(Float32Array.from(numbers).buffer)],
  ])
}

const VALUES = [0, 1, 2, -1.5, 'a', 'ab', '', '2', true, false, null, [], [1, 'a'], [null, [2]], { a: 1 }]
const attributes = () =>
  JSON.stringify({ a: pick(VALUES), 'b-c': pick(VALUES), n: random.below(4) }, null, random.below(2))
/** Redis needs a blank between `null` and a parenthesis. */
const OPERANDS = `.a;.b-c;.n;.n;.n;.none;0;1;2;-1.5;1e1;"a";'ab';"2";"";null ;[];[1,"a",-1.5]`.split(';')
const OPERATORS = 'and or && || == != < <= > >= in + - * / % **'.split(' ')

function expression(depth = 3) {
  if (depth === 0 || random.below(5) === 0) return pick(OPERANDS)
  const text = `${expression(depth - 1)} ${pick(OPERATORS)} ${expression(depth - 1)}`
  return pick([text, text, `(${text})`, `not (${text})`, `!.n ${pick(OPERATORS)} ${text}`])
}

function add(key, element = name()) {
  const { before, dimensions, after } = FORMS[key]
  return ['VADD', key, ...before, ...vector(dimensions), element, ...after, ...maybe('SETATTR', attributes())]
}

function request() {
  const key = pick(KEYS)
  const bound = () => pick(['-', '+', `[${name()}`, `(${name()}`])
  const query = pick([['ELE', name()], vector(FORMS[key].dimensions)])
  const search = [
    'VSIM',
    key,
    ...query,
    'TRUTH',
    'COUNT',
    99,
    ...maybe('WITHSCORES'),
    ...maybe('WITHATTRIBS'),
  ]
  return pick([
    add(key),
    [...add(key), 'EF', 9],
    ['VREM', key, name()],
    ['VSETATTR', key, name(), pick(['', attributes(), attributes()])],
    [pick(['VGETATTR', 'VISMEMBER', 'VEMB']), key, name()],
    ['VEMB', key, name(), 'RAW'],
    [pick(['VCARD', 'VDIM', 'VINFO']), key],
    ['VRANGE', key, bound(), bound(), ...maybe(random.below(9) - 1)],
    ['VRANDMEMBER', key, pick([0, 99])],
    [...search, ...maybe('EPSILON', 0.45)],
    [...search, 'FILTER', expression()],
    [...search, 'FILTER', expression(1)],
  ])
}

/** A request with one word changed or left out. */
function spoiled(words) {
  // Further words would let chance or the graph decide the reply.
  const at = 1 + random.below({ VRANDMEMBER: 1, VSIM: 2 }[words[0]] ?? Math.min(words.length - 1, 3))
  if (at === 1) return words.with(1, pick(['text', 'none', ...(words[0] === 'VADD' ? [] : KEYS)]))
  return words.toSpliced(at, 1, ...maybe(pick(['x', -1, 1e9, 'FP32'])))
}

/**
 * Sorts what comes in no fixed order, and takes the scores out: those of floats differ in their last bits.
 */
function comparable(words, reply) {
  // Redis names these commands in upper case.
  if (reply.kind === 'error')
    return { text: reply.text.replace(/'V\w+'/, name => name.toLowerCase()), scores: [] }
  if (reply.items === undefined) return { text: show(reply), scores: [] }
  if (words[0] === 'VINFO') return { text: show(reply).replace(/(max-level|uid)\n:\d+/g, ''), scores: [] }
  if (words[0] !== 'VSIM' && words[0] !== 'VRANDMEMBER') return { text: show(reply), scores: [] }
  const [head, ...lines] = show(reply).split(/\n(?=\$e\d+$)/m)
  const scores = []
  const text = [head, ...lines.sort()].join('\n')
  if (words[1] === 'bytes' || words[1] === 'signs') return { text, scores }
  return {
    text: text.replace(/^[$,]([\d.e-]+)(?<!^.e\d+)$/gm, (_, score) => scores.push(Number(score))),
    scores,
  }
}

describe.skipIf(!hasOracles)('vector sets', () => {
  let [redis, holdfast, theirs, ours] = []
  beforeAll(async () => {
    ;[redis, holdfast] = await Promise.all([
      startServer('redis-8.8', { args: AT_ONCE }),
      startHoldfast({ args: AT_ONCE }),
    ])
    ;[theirs, ours] = await Promise.all([redis.connect(), holdfast.connect()])
  })

  const ask = async (client, ...words) => plain(await client.send(...words))

  test.each([2, 3])('random commands in RESP%i', async version => {
    const requests = [
      ['FLUSHALL'],
      ['SET', 'text', 1],
      ...several(LENGTH, () => (random.below(8) === 0 ? spoiled(request()) : request())),
    ]
    const [expected, actual] = await Promise.all(
      [redis, holdfast].map(async server =>
        (await server.connect({ resp3: version === 3 })).pipeline(requests),
      ),
    )
    for (const [i, words] of requests.entries()) {
      const [a, b] = [comparable(words, expected[i]), comparable(words, actual[i])]
      if (a.text !== b.text) expect(b.text, words.join(' ')).toBe(a.text)
      for (const [k, score] of a.scores.entries()) expect(b.scores[k]).toBeCloseTo(score, 6)
    }
  })

  /** Every element with its stored vector and attributes. */
  async function contents(client) {
    const all = []
    for (const key of KEYS) {
      const names = await ask(client, 'VRANGE', key, '-', '+')
      const requests = names.flatMap(name => [
        ['VEMB', key, name, 'RAW'],
        ['VGETATTR', key, name],
      ])
      all.push(names.join(), (await client.pipeline(requests)).map(show).join())
    }
    return all
  }

  /** Only new elements: Redis 8.8 does not send its replicas a VADD that changes one. */
  const writes = (from, to) =>
    KEYS.flatMap(key =>
      several(to - from, (_, i) => [
        add(key, from + i),
        ...(i % 4 === 0 ? [['VREM', key, random.below(from + i + 1)]] : []),
        ...(i % 9 === 0 ? [['VSETATTR', key, random.below(to), attributes()]] : []),
      ]).flat(),
    )

  async function expectRecall(client) {
    let hits = 0
    for (let n = 0; n < 20; n++) {
      const search = ['VSIM', 'floats', ...vector(FORMS.floats.dimensions), 'EF', 40]
      const exact = await ask(client, ...search, 'TRUTH')
      hits += (await ask(client, ...search)).filter(name => exact.includes(name)).length
    }
    expect(hits).toBeGreaterThan(190)
  }

  test('payloads go there and back with their graphs', async () => {
    await Promise.all([theirs.pipeline([['FLUSHALL'], ...writes(0, 150)]), ours.send('FLUSHALL')])
    const linksOf = async client => (await ask(client, 'VLINKS', 'bytes', 149)).map(list => list.sort())
    for (const [from, to] of [
      [theirs, ours],
      [ours, theirs],
    ]) {
      for (const key of KEYS) {
        const payload = Buffer.from(await ask(from, 'DUMP', key), 'latin1')
        expect(await ask(to, 'RESTORE', key, 0, payload, 'REPLACE')).toBe('OK')
      }
      expect(await contents(to)).toEqual(await contents(from))
      if (to === theirs) expect(await linksOf(to)).toEqual(await linksOf(from))
      await to.pipeline(writes(150, 200))
      await expectRecall(to)
    }
  })

  direct.each(['Redis', 'Holdfast'])('replication from %s', async maker => {
    const [server, primary, replica] = maker === 'Redis' ? [redis, theirs, ours] : [holdfast, ours, theirs]
    await primary.pipeline([['FLUSHALL'], ...writes(0, 80)])
    await replica.send('REPLICAOF', '127.0.0.1', server.port)
    await expect.poll(() => ask(replica, 'INFO', 'replication'), patient).toContain('master_link_status:up')
    const changes = maker === 'Redis' ? [] : KEYS.map(key => add(key, 159))
    await primary.pipeline([...writes(80, 160), ...changes])
    await expect.poll(() => ask(primary, 'WAIT', 1, 100), patient).toBe(1)
    expect(await contents(replica)).toEqual(await contents(primary))
    expect(await ask(replica, 'INFO', 'stats')).toContain('unexpected_error_replies:0')
    await expectRecall(replica)
    await replica.send('REPLICAOF', 'NO', 'ONE')
  })
})
