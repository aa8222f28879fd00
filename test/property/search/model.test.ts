/* Random writes and queries, beside a plain scan of the keys as the ordinary commands show them. */
import { expect, test } from 'vitest'
import { Eviction } from '../../../server/keyspace/eviction/eviction.ts'
import { distance } from '../../../server/values/geo/distance.ts'
import { SeededRandom } from '../../simulation/world/random.ts'
import { Shaker } from '../../support/shaker.ts'
import { floats, objectOf, SearchRoom } from '../../unit/commands/search/search-room.ts'

const SEED = Number(process.env.HOLDFAST_SEED ?? 1)
const KEYS = 60
/** Words that have one stem. */
const FAMILIES = [['walk', 'walks', 'walked'], ['cat', 'cats'], ['red'], ['bed'], ['wall'], ['catalog']]
const WORDS = FAMILIES.flat()
const TAGS = ['a', 'ab', 'b c', 'B', 'x-y']
const FIELDS = {
  t: 'TEXT',
  u: 'TEXT NOSTEM',
  g: 'TAG SEPARATOR , INDEXMISSING',
  n: 'NUMERIC',
  p: 'GEO',
  v: 'VECTOR HNSW 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2',
}

type Document = { t?: string; u?: string; g?: string; n?: number; p?: string; v?: number }
type Clause = [query: string, matches: (document: Document) => boolean]

class Subject extends SearchRoom {
  readonly random = SeededRandom.fromState(SEED)
  readonly isJson: boolean

  constructor(on: string) {
    super({ 'search-min-prefix': '1' })
    this.isJson = on === 'JSON'
    const schema = Object.entries(FIELDS).map(
      ([name, type]) => `${this.isJson ? '$.' : ''}${name} AS ${name} ${type}`,
    )
    this.load(`FT.CREATE i ON ${on} PREFIX 1 d SCHEMA ${schema.join(' ')}`)
  }

  times<T>(most: number, make: () => T): T[] {
    return Array.from({ length: 1 + this.random.below(most) }, make)
  }

  key(): string {
    return `${this.random.below(10) === 0 ? 'x' : 'd'}${this.random.below(KEYS)}`
  }

  value(name: string): string | number {
    const { random } = this
    if (name === 'n' || name === 'v') return random.below(40) - 20
    if (name === 'p') return random.below(20) === 0 ? 'nowhere' : `${random.below(5)},${random.below(5)}`
    if (name === 'g') return this.times(3, () => random.pick(TAGS)).join(',')
    // Rare words end and begin all the time.
    return this.times(6, () => (random.below(5) === 0 ? `q${random.below(500)}` : random.pick(WORDS))).join(
      ' ',
    )
  }

  write(key: string, name: string): void {
    const value = this.value(name)
    if (!this.isJson) this.ask(`HSET ${key} ${name}`, name === 'v' ? floats(value) : String(value))
    else this.ask(`JSON.MERGE ${key} $`, JSON.stringify({ [name]: name === 'v' ? [value] : value }))
  }

  change(): void {
    const { random } = this
    const [key, name, ms] = [this.key(), random.pick(Object.keys(FIELDS)), 1 + random.below(100)]
    if (random.below(3) > 0) return this.write(key, name)
    const others = [
      () => this.ask(this.isJson ? `JSON.DEL ${key} $.${name}` : `HDEL ${key} ${name}`),
      () => this.ask(`HPEXPIRE ${key} ${ms} FIELDS 1 ${name === 'p' ? 'n' : name}`),
      () => this.ask(`PEXPIRE ${key} ${ms}`),
      () => this.ask(`PERSIST ${key}`),
      () => this.ask(random.pick([`DEL ${key}`, `SET ${key} text`, `GETDEL ${key}`, `MOVE ${key} 1`])),
      () => this.ask(`RENAME ${key} ${this.key()}`),
      () => this.ask(`COPY ${key} ${this.key()} REPLACE`),
      () => this.ask(`RESTORE ${this.key()} 0`, this.ask(`DUMP ${key}`) ?? '', 'REPLACE'),
      () => this.ask(this.isJson ? `JSON.NUMINCRBY ${key} $.n 1` : `HINCRBY ${key} n 1`),
      () => this.ask(this.isJson ? `JSON.SET ${key} $.pad` : `HSET ${key} pad`, `"${'x'.repeat(15_000)}"`),
      () => this.pass(ms),
      () => random.below(20) === 0 && this.load('SWAPDB 0 1'),
    ]
    random.pick(others)()
  }

  clause(depth: number): Clause {
    const { random } = this
    const kind = random.below(depth === 0 ? 8 : 14)
    const [word, next, tag, low] = [
      random.pick(WORDS),
      random.pick(WORDS),
      random.pick(TAGS),
      random.below(40) - 20,
    ]
    const words = (text = ''): string[] => text.split(' ')
    const tags = ({ g }: Document): string[] => g?.toLowerCase().split(',') ?? []
    const family = FAMILIES.find(each => each.includes(word))!
    const leaves: Clause[] = [
      [
        word,
        ({ t, u }) =>
          words(t).some(each => family.includes(each)) ||
          words(u).some(each => each === word || each === family[0]),
      ],
      [`@t:"${word} ${next}"`, ({ t }) => ` ${t} `.includes(` ${word} ${next} `)],
      random.pick([
        [`@u:${word.slice(0, 3)}*`, ({ u }) => words(u).some(each => each.startsWith(word.slice(0, 3)))],
        ['@t:%fed%', ({ t }) => words(t).some(each => each === 'red' || each === 'bed')],
        ['@t|u:*7', ({ t, u }) => [...words(t), ...words(u)].some(each => each.endsWith('7'))],
      ]),
      [`@g:{${tag.replace(/\W/, '\\$&')}}`, document => tags(document).includes(tag.toLowerCase())],
      random.pick([
        ['@g:{a*}', document => tags(document).some(each => each.startsWith('a'))],
        ['ismissing(@g)', ({ g }) => g === undefined],
      ]),
      [`@n:[(${low} ${low + 12}]`, ({ n }) => n > low && n <= low + 12],
      [
        '@p:[2 2 200 km]',
        ({ p }) => p !== undefined && distance(2, 2, ...p.split(',').map(Number)) <= 200_000,
      ],
      ['@v:[VECTOR_RANGE 50 $q]', ({ v }) => (v - 0.25) ** 2 <= 50],
    ]
    if (kind < leaves.length) return leaves[kind]!
    const [[a, isA], [b, isB]] = [this.clause(depth - 1), this.clause(depth - 1)]
    if (kind < 10) return [`(${a} ${b})`, document => isA(document) && isB(document)]
    if (kind < 12) return [`(${a} | ${b})`, document => isA(document) || isB(document)]
    return kind === 12 ? [`-(${a})`, document => !isA(document)] : [`(${a} ~(${b}))`, isA]
  }

  /** By key. */
  documents(): Map<string, Document> {
    const documents = new Map<string, Document>()
    for (const key of this.ask('KEYS d*').sort()) {
      if (this.ask(`TYPE ${key}`) !== (this.isJson ? 'ReJSON-RL' : 'hash')) continue
      const document = this.isJson
        ? JSON.parse(this.ask(`JSON.GET ${key}`))
        : objectOf(this.ask(`HGETALL ${key}`))
      if (typeof document.n === 'string') document.n = Number(document.n)
      if (Array.isArray(document.v)) document.v = document.v[0]
      if (typeof document.v === 'string') document.v = Buffer.from(document.v, 'latin1').readFloatLE()
      if (document.p !== 'nowhere') documents.set(key, document)
    }
    return documents
  }

  /**
   * The queries come first, since reading a key deletes it if it has expired. Returns the number of matches.
   */
  check(): number {
    const vector = ['PARAMS', '2', 'q', floats(0.25)]
    const asked = this.times(8, () => this.clause(3)).map(([query, matches]) => ({
      query,
      matches,
      keys: this.found(query, ...vector),
      sorted: this.find(query, ...vector, 'SORTBY', 'n', 'DESC', 'LIMIT', '1', '3'),
      nearest: this.find(`(${query})=>[KNN 3 @v $q AS d]`, ...vector, 'SORTBY', 'd'),
    }))
    const [count, tags] = [this.info().num_docs, this.ask('FT.TAGVALS i g')]
    const documents = this.documents()
    const of = (keys: string): Document[] =>
      keys === '' ? [] : keys.split(' ').map(key => documents.get(key)!)
    const away = ({ v }: Document): number => Math.abs(v - 0.25)
    expect(count).toBe(documents.size)
    expect(tags).toEqual(
      [...new Set([...documents.values()].flatMap(({ g }) => g?.toLowerCase().split(',') ?? []))].sort(),
    )
    for (const { query, matches, keys, sorted, nearest } of asked) {
      expect(keys, query).toBe([...documents.keys()].filter(key => matches(documents.get(key)!)).join(' '))
      const numbers = of(keys)
        .map(({ n }) => n)
        .sort((a, b) => b - a)
      expect(
        of(sorted).map(({ n }) => n),
        query,
      ).toEqual(numbers.slice(1, 4))
      const distances = of(keys)
        .map(away)
        .filter(each => each >= 0)
        .sort((a, b) => a - b)
      expect(of(nearest).map(away), query).toEqual(distances.slice(0, 3))
    }
    return asked.reduce((sum, { keys }) => sum + of(keys).length, 0)
  }
}

test.each(['HASH', 'JSON'])(
  'an index on %s agrees with a scan, while blocks move, and leaves no memory',
  on => {
    const subject = new Subject(on)
    const { keyspace } = subject.server
    const shaker = new Shaker(keyspace, SEED)
    let matches = 0
    for (let round = 0; round < 50; round++) {
      for (let n = 0; n < 50; n++) subject.change()
      shaker.shake(60)
      matches += subject.check()
    }
    expect(matches).toBeGreaterThan(1000)
    expect(shaker.pass()).toBe(0)
    subject.check()
    for (const key of subject.ask('KEYS *')) subject.ask(`DEL ${key}`)
    expect(subject.info()).toMatchObject({ num_docs: 0, num_terms: 0, num_records: 0 })
    subject.load('FLUSHALL')
    shaker.letGo()
    while (keyspace.reclaim());
    expect(keyspace.arena.used).toBe(0)
  },
)

test('eviction counts the index, and takes no more keys than it must', () => {
  const subject = new Subject('HASH')
  const { keyspace, random } = subject.server
  for (let n = 0; n < 400; n++) for (const name of ['t', 'u', 'g', 'n', 'v']) subject.write(`d${n}`, name)
  const limit = keyspace.arena.used - 30_000
  const eviction = new Eviction(keyspace, random, {
    limit: () => limit,
    used: () => keyspace.arena.used,
    policy: () => 'allkeys-random',
    samples: () => 5,
    tenacity: () => 100,
    suspended: () => false,
    recount() {},
    onBatch() {},
  })
  expect(subject.node.search.list()[0].bytes).toBeGreaterThan(limit / 2)
  eviction.makeRoom()
  subject.check()
  expect(limit - keyspace.arena.used).toBeGreaterThanOrEqual(0)
  expect(limit - keyspace.arena.used).toBeLessThan(8192)
})
