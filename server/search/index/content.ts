/** Reads the values of an excerpt, in steps. As in Redis, one unfit value keeps the whole document out. */
import { trim } from '../../../shared/bytes/ascii.ts'
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { LATITUDE_MAX, LONGITUDE_MAX, scoreOf } from '../../values/geo/position.ts'
import type { Path } from '../../values/json/path.ts'
import type { JsonText, Kind } from '../../values/json/text.ts'
import { SearchError } from '../error.ts'
import type { Field, FieldType } from '../schema/definition.ts'
import { parseShape } from '../shapes/parse-shape.ts'
import { numbersOfShape } from '../shapes/stored-shape.ts'
import { Pace } from '../steps.ts'
import { numberOf } from '../words.ts'
import { type Excerpt, INDEXED_BYTES_MAX, tooLarge } from './excerpt.ts'
import { vectorOfJson } from './json-vector.ts'
import type { Store } from './store.ts'
import { POSITION_BYTES_MAX, unfit } from './unfit.ts'

/** In units of `Pace`. */
const VALUE_WORK = 2
const BYTES_PER_UNIT = 16
const VECTORS_MAX = 65_536
/** A text of short, distinct words grows most: each becomes a term with a list of its own. */
const GROWTH_MAX = 32
/** What a node of a graph takes for each of its `M` links, on all levels. */
const LINK_BYTES = 32

/** The JSON values that a type takes. */
const KINDS: Readonly<Record<FieldType, readonly Kind[]>> = {
  TEXT: ['string'],
  TAG: ['string', 'boolean'],
  NUMERIC: ['number'],
  GEO: ['string'],
  GEOSHAPE: ['string'],
  VECTOR: ['array'],
}

type Value =
  | { readonly is: 'missing' }
  | { readonly is: 'texts'; readonly texts: string[] }
  | { readonly is: 'numbers'; readonly numbers: number[] }
  | { readonly is: 'vectors'; readonly vectors: Uint8Array[] }

export interface Content {
  readonly score: number
  readonly due: number
  readonly language: string
  /** A generous estimate of the bytes that it takes in an index. */
  readonly footprint: number
  /** For each field. */
  readonly values: readonly Value[]
}

const MISSING: Value = { is: 'missing' }

/** @throws SearchError */
export function* contentOf(excerpt: Excerpt, store: Store): Generator<undefined, Content> {
  const { copies, definition, due, language, score } = excerpt
  const pace = new Pace()
  const values: Value[] = []
  let [bytes, links] = [0, 0]
  for (const field of definition.fields) {
    const copy = copies[field.number] ?? null
    const value = emptyValue(field)
    for (const text of copy === null ? [] : typeof copy === 'string' ? [copy] : textsIn(copy, field, store)) {
      if (pace.isDue(VALUE_WORK + (text?.length ?? 0) / BYTES_PER_UNIT)) yield
      if (text === null) continue
      if (value.is === 'texts') value.texts.push(text)
      else if (value.is === 'numbers' && field.type === 'GEOSHAPE') addShape(value.numbers, text, field)
      else if (value.is === 'numbers') value.numbers.push(numberIn(text, field))
      else {
        if (value.vectors.push(vectorIn(text, field, store)) > VECTORS_MAX)
          throw new SearchError(`A field may have at most ${VECTORS_MAX} vectors`)
        links += field.vector!.links
      }
      bytes += value.is === 'vectors' ? value.vectors[0]!.length : text.length + 1
      if (bytes > INDEXED_BYTES_MAX) throw tooLarge()
    }
    values.push(copy === null || (value.is === 'vectors' && value.vectors.length === 0) ? MISSING : value)
  }
  return { score, due, language, values, footprint: bytes * GROWTH_MAX + links * LINK_BYTES }
}

function emptyValue({ type }: Field): Exclude<Value, { is: 'missing' }> {
  if (type === 'VECTOR') return { is: 'vectors', vectors: [] }
  return type === 'TEXT' || type === 'TAG' ? { is: 'texts', texts: [] } : { is: 'numbers', numbers: [] }
}

/** Each match is a value; only a sole match may be an array of values. A vector is given as JSON. */
function* textsIn(json: JsonText, field: Field, store: Store): Generator<string | null> {
  const first = json.first(0)
  const isSole = json.after(json.end(first)) < 0
  const isList =
    isSole &&
    json.kind(first) === 'array' &&
    (field.vector === null || (json.kind(first + 1) === 'array' && mayBranch(field.jsonPath!)))
  if (field.type === 'GEOSHAPE' && (isList || !isSole)) throw unfit.shapes(field)
  if (isList) store.fieldsWithArrays.add(field.number)
  for (let at = isList ? json.first(first) : first; at >= 0; at = json.after(json.end(at))) {
    const kind = json.kind(at)
    if (kind !== 'null' && !KINDS[field.type].includes(kind)) throw unfit.kind(field, kind)
    if (kind === 'boolean' && (isList || !isSole)) throw unfit.booleans(field)
    yield kind === 'null' ? null : kind === 'string' ? json.string(at) : json.source(at)
  }
}

/** Whether a path can have several matches. */
function mayBranch({ steps }: Path): boolean {
  return steps.some(
    ({ descends, selectors }) =>
      descends || selectors.length > 1 || selectors.some(({ is }) => is !== 'name' && is !== 'index'),
  )
}

function vectorIn(text: string, field: Field, store: Store): Uint8Array {
  const elements: unknown = field.jsonPath && JSON.parse(text)
  const vector = field.jsonPath === null ? latin1Bytes(text) : vectorOfJson(elements, field.vector!)
  if (vector === null) throw unfit.array(field, elements)
  if (!store.vectorsOf(field).accepts(vector)) throw unfit.blob(field, vector.length)
  return vector
}

function addShape(numbers: number[], text: string, field: Field): void {
  try {
    for (const number of numbersOfShape(parseShape(text, field.isSpherical))) numbers.push(number)
  } catch (error) {
    throw error instanceof SearchError ? unfit.shape(field, error.message) : error
  }
}

function numberIn(text: string, field: Field): number {
  const number = field.type === 'GEO' ? positionOf(text, field) : numberOf(text)
  if (Number.isNaN(number)) throw unfit.number(field, text)
  return number
}

/** The score of "longitude,latitude". */
function positionOf(text: string, field: Field): number {
  const [longitude = Number.NaN, latitude = Number.NaN, more] = trim(text)
    .split(/ *[, ] */, 3)
    .map(numberOf)
  if (more !== undefined || text.length > POSITION_BYTES_MAX || Number.isNaN(longitude + latitude))
    throw unfit.position(field, text)
  if (Math.abs(longitude) > LONGITUDE_MAX || Math.abs(latitude) > LATITUDE_MAX)
    throw unfit.coordinates(field, longitude, latitude)
  return scoreOf(longitude, latitude)
}
