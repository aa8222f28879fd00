/** Takes from a key what its index needs. As in Redis, one unfit value keeps the whole document out. */
import { trim } from '../../../shared/bytes/ascii.ts'
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { LATITUDE_MAX, LONGITUDE_MAX, scoreOf } from '../../values/geo/position.ts'
import type { Kind } from '../../values/json/text.ts'
import { SearchError } from '../error.ts'
import type { Field, FieldType } from '../schema/definition.ts'
import { languageNamed } from '../text/language.ts'
import { numberOf } from '../words.ts'
import { vectorOfJson } from './json-vector.ts'
import type { Source } from './source.ts'
import type { Store } from './store.ts'
import { unfit } from './unfit.ts'

/** Of the indexed values of one document. */
const INDEXED_BYTES_MAX = 16 * 2 ** 20
const VECTORS_MAX = 65_536
/** A text of short, distinct words grows most: each becomes a term with a list of its own. */
const GROWTH_MAX = 32
/** What a node of a graph takes for each of its `M` links, on all levels. */
const LINK_BYTES = 32

/** The JSON values that a type takes, alone or in arrays. */
const KINDS: Readonly<Partial<Record<FieldType, readonly Kind[]>>> = {
  TEXT: ['string'],
  TAG: ['string', 'boolean'],
  NUMERIC: ['number'],
  GEO: ['string'],
}

export type Value =
  | { readonly is: 'missing' }
  | { readonly is: 'texts'; readonly texts: readonly string[] }
  | { readonly is: 'numbers'; readonly numbers: readonly number[] }
  | { readonly is: 'vectors'; readonly vectors: readonly Uint8Array[] }

export interface Content {
  readonly score: number
  readonly due: number
  readonly language: string
  /** The size of its values, and the number of its vectors. */
  readonly bytes: number
  readonly vectors: number
  /** A generous estimate of the bytes that it takes in an index. */
  readonly footprint: number
  /** For each field. */
  readonly values: readonly Value[]
}

const MISSING: Value = { is: 'missing' }

/** @throws SearchError */
export function contentOf(source: Source, store: Store): Content {
  const { definition } = store
  let [bytes, vectors, links] = [0, 0, 0]
  const values = definition.fields.map((field): Value => {
    if (field.type === 'VECTOR') {
      const found = vectorsIn(source, field)
      for (const vector of found) if ((bytes += vector.length) > INDEXED_BYTES_MAX) throw tooLarge()
      vectors += found.length
      links += found.length * field.vector!.links
      return found.length === 0 ? MISSING : { is: 'vectors', vectors: found }
    }
    const texts = field.flags.has('NOINDEX') ? null : textsOf(source, field)
    if (texts === null) return MISSING
    for (const text of texts) bytes += text.length + 1
    if (bytes > INDEXED_BYTES_MAX) throw tooLarge()
    return fieldValue(texts, field)
  })
  for (const field of definition.fields) {
    const value = values[field.number]!
    if (value.is !== 'vectors') continue
    for (const vector of value.vectors)
      if (!store.vectorsOf(field).accepts(vector)) throw unfit.blob(field, vector.length)
  }
  const { languageField, scoreField } = definition
  const named = languageField && source.valueAt(languageField)
  const score = scoreField === null ? Number.NaN : numberOf(source.valueAt(scoreField) ?? '')
  return {
    values,
    language: (named && languageNamed(named)) || definition.language,
    bytes,
    vectors,
    footprint: bytes * GROWTH_MAX + links * LINK_BYTES,
    score: Number.isFinite(score) ? score : definition.score,
    due: source.due,
  }
}

function tooLarge(): SearchError {
  return new SearchError(`The indexed values have more than ${INDEXED_BYTES_MAX} bytes`)
}

function textsOf(source: Source, field: Field): string[] | null {
  if (field.jsonPath === null) {
    const text = source.hashField(field.path)
    return text === null ? null : [text]
  }
  const { json } = source
  const found = source.select(field.jsonPath)
  if (found.length === 0) return null
  const texts: string[] = []
  let bytes = 0
  for (const value of found) {
    if ((bytes += json.end(value) - value) > INDEXED_BYTES_MAX) throw tooLarge()
    for (const at of json.kind(value) === 'array' ? json.children(value) : [value]) {
      const kind = json.kind(at)
      if (kind === 'null') continue
      if (!KINDS[field.type]!.includes(kind)) throw unfit.kind(field, kind)
      texts.push(kind === 'string' ? json.string(at) : json.source(at))
    }
  }
  return texts
}

/** In JSON, each match of the path is a vector or an array of vectors. Nulls are passed over. */
function vectorsIn(source: Source, field: Field): Uint8Array[] {
  if (field.jsonPath === null) {
    const text = source.hashField(field.path)
    return text === null ? [] : [latin1Bytes(text)]
  }
  const { json } = source
  const vectors: Uint8Array[] = []
  let bytes = 0
  for (const at of source.select(field.jsonPath)) {
    if ((bytes += json.end(at) - at) > INDEXED_BYTES_MAX) throw tooLarge()
    const value: unknown = JSON.parse(json.source(at))
    for (const elements of Array.isArray(value) && Array.isArray(value[0]) ? value : [value]) {
      if (elements === null) continue
      const vector = vectorOfJson(elements, field.vector!)
      if (vector === null) throw unfit.array(field, elements)
      if (vectors.push(vector) > VECTORS_MAX) throw unfit.vectors(field, VECTORS_MAX)
    }
  }
  return vectors
}

function fieldValue(texts: string[], field: Field): Value {
  if (field.type === 'TEXT' || field.type === 'TAG') return { is: 'texts', texts }
  const numbers = texts.map(text => {
    const number = field.type === 'GEO' ? positionOf(text, field) : numberOf(text)
    if (Number.isNaN(number)) throw unfit.number(field, text)
    return number
  })
  return { is: 'numbers', numbers }
}

/** The score of "longitude,latitude". */
function positionOf(text: string, field: Field): number {
  const [longitude = Number.NaN, latitude = Number.NaN, more] = trim(text)
    .split(/ *[, ] */, 3)
    .map(numberOf)
  if (more !== undefined || Number.isNaN(longitude + latitude)) throw unfit.position(field, text)
  if (Math.abs(longitude) > LONGITUDE_MAX || Math.abs(latitude) > LATITUDE_MAX)
    throw unfit.coordinates(field, longitude, latitude)
  return scoreOf(longitude, latitude)
}
