/**
 * Reads the definitions of search indexes that Redis 8 and Redis Stack save before the keys, as auxiliary
 * data of the module type `ft_index0`. Each becomes the arguments of an FT.CREATE that makes such an index;
 * whether this server can build it is not decided here. The dictionaries of FT.SPELLCHECK follow the keys.
 */
import type { ModuleItem } from '../read/skip-values.ts'

export const INDEX_TYPE = 'ft_index0'
export const DICTIONARY_TYPE = 'scdtype00'

export interface RedisIndex {
  readonly name: string
  /** The arguments of FT.CREATE after the name. */
  readonly words: readonly string[]
  readonly aliases: readonly string[]
  readonly synonyms: readonly (readonly [group: string, word: string])[]
}

export interface RedisDictionary {
  readonly name: string
  readonly words: readonly string[]
}

/** The first version with each change of the layout. */
const since = {
  paths: 18,
  vectors: 19,
  vectorBytes: 20,
  manyVectors: 21,
  tiers: 22,
  shapes: 23,
  indexAll: 24,
  epsilon: 25,
  rerank: 27,
  quantization: 28,
} as const
/** The last one adds only to indexes on disk. */
const VERSION_MAX = 29

const indexBit = {
  offsets: 1,
  fields: 2,
  stopWords: 8,
  counts: 16,
  places: 64,
  synonyms: 256,
  temporary: 512,
}
const typeBit = { TEXT: 1, NUMERIC: 2, GEO: 4, TAG: 8, VECTOR: 16, GEOSHAPE: 32 }
const optionBit = {
  NOSTEM: 2,
  WITHSUFFIXTRIE: 64,
  INDEXEMPTY: 256,
  INDEXMISSING: 512,
  SORTABLE: 1,
  NOINDEX: 4,
}
const PHONETIC = 8
const UNNORMALIZED = 32
const CASE_SENSITIVE = 1

/** By their numbers. */
const ALGORITHMS = ['FLAT', 'HNSW', 'tiered', 'SVS-VAMANA']
const ELEMENTS = ['FLOAT32', 'FLOAT64', 'BFLOAT16', 'FLOAT16', 'INT8', 'UINT8']
const METRICS = ['L2', 'IP', 'COSINE']
const LANGUAGES = (
  'english arabic basque catalan chinese danish dutch finnish french german greek hindi hungarian italian ' +
  'indonesian irish lithuanian nepali norwegian portuguese romanian russian spanish swedish tamil turkish ' +
  'armenian serbian yiddish tagalog malay'
).split(' ')

class Unreadable extends Error {}

class Items {
  readonly version: number
  private readonly items: readonly ModuleItem[]
  private at = 0

  constructor(items: readonly ModuleItem[], version: number) {
    this.items = items
    this.version = version
  }

  get isDone(): boolean {
    return this.at === this.items.length
  }

  number(): number {
    const item = this.items[this.at++]
    if (typeof item !== 'number') throw new Unreadable()
    return item
  }

  skip(numbers: number): void {
    for (let i = 0; i < numbers; i++) this.number()
  }

  /** Without the NUL that ends most of them. */
  text(): string {
    const item = this.items[this.at++]
    if (typeof item !== 'string') throw new Unreadable()
    return item.endsWith('\0') ? item.slice(0, -1) : item
  }

  optionalText(): string | null {
    return this.number() === 0 ? null : this.text()
  }

  oneOf(names: readonly string[]): string {
    const name = names[this.number()]
    if (name === undefined) throw new Unreadable()
    return name
  }

  /** A count, and so many entries. */
  list<Entry>(read: () => Entry): Entry[] {
    const entries: Entry[] = []
    for (let left = this.number(); left > 0; left--) entries.push(read())
    return entries
  }
}

/** Null for a version or a layout that is not known. */
export function readIndexes(all: readonly ModuleItem[], version: number): RedisIndex[] | null {
  if (version < since.paths || version > VERSION_MAX) return null
  return readAll(new Items(all, version), readIndex)
}

/** Null for a version or a layout that is not known. */
export function readDictionaries(all: readonly ModuleItem[], version: number): RedisDictionary[] | null {
  return version === 1 ? readAll(new Items(all, version), readDictionary) : null
}

function readAll<Each>(items: Items, read: (items: Items) => Each): Each[] | null {
  try {
    // Whether the data precedes the keys or follows them.
    items.skip(1)
    const all = items.isDone ? [] : items.list(() => read(items))
    return items.isDone ? all : null
  } catch (error) {
    if (error instanceof Unreadable) return null
    throw error
  }
}

function readDictionary(items: Items): RedisDictionary {
  const name = items.text()
  const scored = items.list(() => [items.text(), items.number()] as const)
  return { name, words: scored.map(([word]) => word) }
}

function readSynonym(items: Items): RedisIndex['synonyms'] {
  const word = items.text()
  return items.list(() => [items.text(), word])
}

function readIndex(items: Items): RedisIndex {
  const name = items.text()
  const flags = items.number()
  const has = (bit: number): boolean => (flags & bit) !== 0
  const schema = items.list(() => readField(items)).flat()
  let words = readRule(items)
  if (has(indexBit.stopWords))
    words = words.concat(
      counted(
        'STOPWORDS',
        items.list(() => items.text()),
      ),
    )
  const synonyms = has(indexBit.synonyms) ? items.list(() => readSynonym(items)).flat() : []
  const timeoutMs = items.number()
  if (has(indexBit.temporary)) words.push('TEMPORARY', String(Math.ceil(timeoutMs / 1000)))
  if (!has(indexBit.offsets)) words.push('NOOFFSETS')
  else if (!has(indexBit.places)) words.push('NOHL')
  if (!has(indexBit.fields)) words.push('NOFIELDS')
  if (!has(indexBit.counts)) words.push('NOFREQS')
  const aliases = items.list(() => items.text())
  return { name, words: [...words, 'SCHEMA', ...schema], aliases, synonyms }
}

function counted(option: string, words: readonly string[]): string[] {
  return [option, String(words.length), ...words]
}

/** Which keys are documents, and what applies to them unless they say otherwise. */
function readRule(items: Items): string[] {
  const words = [
    'ON',
    items.text(),
    ...counted(
      'PREFIX',
      items.list(() => items.text()),
    ),
  ]
  for (const option of ['FILTER', 'LANGUAGE_FIELD', 'SCORE_FIELD', 'PAYLOAD_FIELD']) {
    const value = items.optionalText()
    if (value !== null) words.push(option, value)
  }
  const [score, language] = [items.number(), items.oneOf(LANGUAGES)]
  if (score !== 1) words.push('SCORE', String(score))
  if (language !== LANGUAGES[0]) words.push('LANGUAGE', language)
  if (items.version >= since.indexAll) items.skip(1)
  return words
}

function readField(items: Items): string[] {
  const name = items.text()
  const path = items.optionalText()
  const [types, options] = [items.number(), items.number()]
  // Its place among the sortable fields.
  items.skip(1)
  const type = Object.entries(typeBit).find(([, bit]) => bit === types)?.[0]
  if (type === undefined) throw new Unreadable()
  const words = [...(path === null ? [name] : [path, 'AS', name]), type, ...readParameters(items, type)]
  if ((options & PHONETIC) !== 0) words.push('PHONETIC', 'dm:en')
  for (const [option, bit] of Object.entries(optionBit)) {
    if ((options & bit) === 0) continue
    words.push(option)
    if (option === 'SORTABLE' && (options & UNNORMALIZED) !== 0) words.push('UNF')
  }
  return words
}

function readParameters(items: Items, type: string): string[] {
  if (type === 'TEXT') {
    // Its number among the text fields.
    items.skip(1)
    const weight = items.number()
    return weight === 1 ? [] : ['WEIGHT', String(weight)]
  }
  if (type === 'TAG') {
    const [flags, separator] = [items.number(), items.text()]
    return [
      ...(separator === '' ? [] : ['SEPARATOR', separator]),
      ...((flags & CASE_SENSITIVE) === 0 ? [] : ['CASESENSITIVE']),
    ]
  }
  if (type === 'GEOSHAPE') return items.version >= since.shapes ? [items.oneOf(['FLAT', 'SPHERICAL'])] : []
  return type === 'VECTOR' ? readVector(items) : []
}

/** Sizes that only say how Redis allocates are passed over. */
function readVector(items: Items): string[] {
  const { version } = items
  if (version < since.vectors) throw new Unreadable()
  if (version >= since.vectorBytes) items.skip(1)
  let algorithm = items.oneOf(ALGORITHMS)
  if (algorithm === 'tiered' && version >= since.tiers) {
    algorithm = items.oneOf(ALGORITHMS)
    items.skip(1)
  }
  const words = ['TYPE', items.oneOf(ELEMENTS), 'DIM', String(items.number())]
  words.push('DISTANCE_METRIC', items.oneOf(METRICS))
  if (version >= since.manyVectors) items.skip(1)
  if (version < since.epsilon) items.skip(algorithm === 'FLAT' ? 2 : 1)
  if (algorithm === 'SVS-VAMANA') items.skip(6)
  if (algorithm === 'HNSW') {
    for (const option of ['M', 'EF_CONSTRUCTION', 'EF_RUNTIME']) words.push(option, String(items.number()))
    if (version >= since.epsilon) words.push('EPSILON', String(items.number()))
    if (version >= since.quantization) items.skip(2)
    if (version >= since.rerank) items.skip(1)
  }
  return counted(algorithm, words)
}
