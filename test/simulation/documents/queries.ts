/* The indexes over the shelves, and the queries, each with its meaning in plain code. */
import { type Fields, type Kind, PREFIX } from './shelf.ts'

export const INDEXES: Readonly<Record<string, Kind>> = { json: 'JSON', hash: 'HASH', spare: 'JSON' }

/** The life of an index, which then begins again. */
export const STAGES = ['CREATE', 'ALTER', 'DROPINDEX'] as const

export interface Query {
  /** With tabs for blanks. */
  readonly text: string
  matches(fields: Fields): boolean
}

/** A result: its key, and its field `n`. */
export type Row = [key: string, n: number]

/** Only an index that has been altered has its field. */
export const TEXT_QUERY: Query = { text: '@text:fox', matches: ({ text }) => text.includes('fox') }

export const QUERIES: readonly Query[] = [
  { text: '*', matches: () => true },
  { text: '@tag:{a|b}', matches: ({ tag }) => tag === 'a' || tag === 'b' },
  { text: '-@tag:{a}\t@n:[20\t+inf]', matches: ({ tag, n }) => tag !== 'a' && n >= 20 },
  { text: '@v:[VECTOR_RANGE\t20.5\t$q]', matches: ({ v }) => (v[0]! - 97) ** 2 + (v[1]! - 97) ** 2 < 20.5 },
  { text: '*=>[KNN\t100\t@v\t$q]', matches: () => true },
]

/** Each change leaves its number in the name of a field, so a definition tells which change was the last. */
export function definitionLine(stage: (typeof STAGES)[number], index: string, n: number): string {
  const kind = INDEXES[index]
  const field = (path: string, type: string, name = path): string =>
    `${kind === 'JSON' ? '$.' : ''}${path} AS ${name} ${type}`
  const mark = field('none', 'TAG', `mark${n}`)
  if (stage === 'DROPINDEX') return `FT.DROPINDEX ${index}`
  if (stage === 'ALTER') return `FT.ALTER ${index} SCHEMA ADD ${field('text', 'TEXT')} ${mark}`
  const vector = `VECTOR ${n % 2 === 0 ? 'FLAT' : 'HNSW'} 6 TYPE UINT8 DIM 2 DISTANCE_METRIC L2`
  const schema = [field('tag', 'TAG'), field('n', 'NUMERIC'), field('v', vector), mark]
  return `FT.CREATE ${index} ON ${kind} PREFIX 1 ${PREFIX} SCHEMA ${schema.join(' ')}`
}

/** Null without a definition. */
export function markOf(stored: string | undefined): number | null {
  return stored === undefined ? null : Number(/.*mark(\d+)/.exec(stored)![1])
}

export function queryLine(index: string, { text }: Query, isAggregation = false): string {
  const [verb, fields] = isAggregation ? ['AGGREGATE', 'LOAD 2 @__key @n'] : ['SEARCH', 'RETURN 1 n']
  return `FT.${verb} ${index} ${text} ${fields} LIMIT 0 100 PARAMS 2 q aa DIALECT 2`
}
