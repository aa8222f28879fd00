/** The fields of a document as results have them: typed for steps, normalised if sortable, and in a format. */
import { JsonError } from '../values/json/limits.ts'
import { type Path, parsePath } from '../values/json/path.ts'
import type { JsonText } from '../values/json/text.ts'
import type { Scalar, Value } from './aggregate/value.ts'
import { SearchError } from './error.ts'
import type { Source } from './index/source.ts'
import { type Definition, type Field, fieldNamed } from './schema/definition.ts'
import { decoded, encoded, folded } from './text/unicode.ts'
import { numberOf, type Words } from './words.ts'

/** What a reply has of a JSON path: its first value, the text of an array of all, or that array in RESP3. */
export type Format = 'first' | 'array' | 'expanded'

export type FieldReader = (document: Source) => Value | undefined

/** After FORMAT: whether it is EXPAND. */
export function readExpands(words: Words): boolean {
  if (words.done) throw new SearchError('Need an argument for FORMAT')
  const name = words.keyword()
  if (name !== 'STRING' && name !== 'EXPAND') throw new SearchError(`FORMAT ${name} is not supported`)
  return name === 'EXPAND'
}

export function formatOf({ on }: Definition, dialect: number, expands: boolean): Format {
  if (on === 'JSON') return expands ? 'expanded' : dialect > 2 ? 'array' : 'first'
  if (expands) throw new SearchError('EXPAND format is only supported with JSON')
  return 'first'
}

/** Whether sorting and other steps see the field's text in one case, unless it has been loaded. */
export function isNormalised({ type, flags, jsonPath }: Field): boolean {
  const keepsCase = flags.has('UNF') || flags.has('CASESENSITIVE') || jsonPath !== null
  return flags.has('SORTABLE') && type !== 'NUMERIC' && !keepsCase
}

/** Unicode's full case folding, which unlike lower case makes `ss` of a sharp s. */
export function normalised<Any>(value: Any): Any | string {
  if (typeof value !== 'string') return value
  const lower = folded(value)
  const text = decoded(lower)
  if (text === lower || encoded(text) !== lower) return lower
  return encoded(text.replace(/\p{Changes_When_Casefolded}/gu, each => each.toUpperCase().toLowerCase()))
}

/** All fields, except those of a hash that say how to index it. */
export function allFields(document: Source, definition: Definition, format: Format): [string, string][] {
  const all = document.all(format !== 'first')
  const { scoreField } = definition
  return scoreField === null ? all : all.filter(([name]) => name !== scoreField.path)
}

/** For a name in the schema, any field of a hash, or a JSON path. Numbers become numbers. */
export function fieldReader(definition: Definition, name: string, format: Format): FieldReader {
  const field = fieldNamed(definition, name)
  if (definition.on === 'HASH') {
    return document => {
      const text = document.field(name) ?? undefined
      const number = field?.type === 'NUMERIC' && text !== undefined ? numberOf(text) : Number.NaN
      return Number.isNaN(number) ? text : number
    }
  }
  const path = field?.jsonPath ?? pathIn(name)
  if (path === null) return () => undefined
  return document => {
    const { json } = document
    const [at] = document.select(path)
    if (at === undefined) return undefined
    if (format === 'first') return scalarAt(json, at)
    const first = json.kind(at) === 'array' ? json.first(at) : at
    return first < 0 ? undefined : { first: scalarAt(json, first), json: document.field(name, true)! }
  }
}

function scalarAt(json: JsonText, at: number): Scalar {
  const kind = json.kind(at)
  if (kind === 'string') return json.string(at)
  const text = json.source(at)
  if (kind === 'boolean') return Number(text === 'true')
  return kind === 'null' ? null : kind === 'number' ? Number(text) : text
}

function pathIn(name: string): Path | null {
  try {
    return name.startsWith('$') ? parsePath(name) : null
  } catch (error) {
    if (error instanceof JsonError) return null
    throw error
  }
}
