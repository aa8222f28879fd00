/*
 * What the clients write and ask. A *shelf* is the keys with one hash tag. Each change gives all indexed
 * fields of a document values that follow from the change's number, so a result tells which change it shows.
 */
import { PACKED_MAX } from '../../../server/values/json/documents.ts'
import { changesOfValues, NEW_VALUES } from '../../support/all-types.ts'
import type { SeededRandom } from '../world/random.ts'

export type Kind = 'JSON' | 'HASH'

export interface Fields {
  readonly n: number
  readonly tag?: string
  readonly text: string
  readonly v: readonly number[]
}

/** What an index has of a key after a change; null for nothing. */
export interface Effect {
  readonly fields: Fields | null
  readonly expiry?: { readonly ms: number; readonly leaves: Fields | null }
}

export interface Change {
  readonly lines: readonly string[]
  readonly effects: Readonly<Record<string, Effect>>
}

export const PREFIX = 'doc:'
/** The bytes of vectors are letters, because requests are split at blanks. */
const LETTER_A = 97
const SMALL_DOCUMENTS = 4
const GONE: Effect = { fields: null }
const ELEMENT = `"${'element'.repeat(30)}"`
const LONG_LIST = `[${Array(Math.ceil((1.2 * PACKED_MAX) / ELEMENT.length)).fill(ELEMENT)}]`

/** The hash tag of a key of any shelf. */
export function shelfOf(key: string): string | undefined {
  return /^(?:doc|aside|other):\{(.*)\}/.exec(key)?.[1]
}

export function kindOf(key: string): Kind {
  return key.includes('}JSON') ? 'JSON' : 'HASH'
}

export function isBrief(key: string): boolean {
  return key.includes('brief')
}

function fieldsOf(n: number): Fields {
  const text = ['red,fox', 'foxes', 'red', 'walking,dog'][n % 4]!
  return { n, tag: 'abc'[n % 3]!, text, v: [LETTER_A + (n % 7), LETTER_A + (n % 5)] }
}

function put(key: string, fields: Fields | Record<string, unknown>, verb = 'SET'): string {
  if (kindOf(key) === 'JSON') return `JSON.${verb} ${key} $ ${JSON.stringify(fields)}`
  const pairs = Object.entries({ ...fields, v: String.fromCharCode(...(fields.v as number[])) })
  return `HSET ${key} ${pairs.flat().join(' ')}`
}

function putAtPaths(key: string, fields: Fields): string[] {
  const lines = Object.entries(fields).map(([name, to]) => `JSON.SET ${key} $.${name} ${JSON.stringify(to)}`)
  return [`JSON.SET ${key} $ {"list":[]} NX`, ...lines]
}

function ofOtherTypes(tag: string, lines: string[]): string[] {
  return lines
    .filter(line => !/^(FT|JSON)\./.test(line))
    .map(line => line.replaceAll('{b}', `other:{${tag}}`))
}

/** The first change of a shelf: a paged document, and a value of each other type. */
export function stock(tag: string, n: number): Change {
  const [large, fields] = [`${PREFIX}{${tag}}JSON-large`, fieldsOf(n)]
  const lines = [`JSON.SET ${large} $ {"list":${LONG_LIST}}`, ...putAtPaths(large, fields)]
  return { lines: [...lines, ...ofOtherTypes(tag, NEW_VALUES)], effects: { [large]: { fields } } }
}

export function drawChange(random: SeededRandom, tag: string, n: number, mayDelete: boolean): Change {
  const kind = random.pick(['JSON', 'HASH'])
  const keyOf = (name: string): string => `${PREFIX}{${tag}}${name}`
  const at = random.below(SMALL_DOCUMENTS)
  const [a, b] = [keyOf(kind + at), keyOf(kind + ((at + 1) % SMALL_DOCUMENTS))]
  const [json, large, aside] = [keyOf(`JSON${at}`), keyOf('JSON-large'), `aside:{${tag}}${kind}`]
  const [brief, partly] = [keyOf(`${kind}-brief`), keyOf('HASH-brief-tag')]
  const fields = fieldsOf(n)
  const { tag: _, ...untagged } = fields
  const ms = random.pick([5, 60, 400])
  const edit = random.pick([
    `JSON.ARRAPPEND ${large} $.list ${n}`,
    `JSON.ARRINSERT ${large} $.list ${n % 50} ${ELEMENT} ${n}`,
    `JSON.DEL ${large} $.list[${n % 50}]`,
  ])
  const keeping: [string[], Change['effects']][] = [
    [[put(a, fields)], { [a]: { fields } }],
    [[put(a, fields, 'MERGE')], { [a]: { fields } }],
    [putAtPaths(json, fields), { [json]: { fields } }],
    [[...putAtPaths(large, fields), edit], { [large]: { fields } }],
    [[edit], {}],
    [[put(a, { ...fields, n: 'unfit' })], { [a]: GONE }],
    [[put(a, fields), `COPY ${a} ${b} REPLACE`], { [a]: { fields }, [b]: { fields } }],
    [
      [put(partly, fields), `HPEXPIRE ${partly} ${ms} FIELDS 1 tag`],
      { [partly]: lasting(fields, ms, untagged) },
    ],
    [ofOtherTypes(tag, changesOfValues(n)).filter(() => random.chance(0.4)), {}],
  ]
  const deleting: typeof keeping = [
    [[`${random.pick(['DEL', 'UNLINK'])} ${a}`], { [a]: GONE }],
    [[put(a, fields), `RENAME ${a} ${b}`], { [a]: GONE, [b]: { fields } }],
    [[put(a, fields), `RENAME ${a} ${aside}`], { [a]: GONE }],
    [[put(aside, fields), `RENAME ${aside} ${a}`], { [a]: { fields } }],
    [
      [...putAtPaths(large, fields), `RENAME ${large} ${large}2`, `RENAME ${large}2 ${large}`],
      { [large]: { fields } },
    ],
    [[put(brief, fields), `PEXPIRE ${brief} ${ms}`], { [brief]: lasting(fields, ms, null) }],
  ]
  const [lines, effects] = random.pick(mayDelete ? [...keeping, ...deleting] : keeping)
  return { lines, effects }
}

function lasting(fields: Fields, ms: number, leaves: Fields | null): Effect {
  return { fields, expiry: { ms, leaves } }
}
