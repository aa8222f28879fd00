/** The fields of a document as results have them: typed, normalised if sortable, and in a format. */
import { JsonError } from '../values/json/limits.ts'
import { type Path, parsePath } from '../values/json/path.ts'
import type { JsonText } from '../values/json/text.ts'
import { formatNumber, isSelection, type Scalar, type Selection } from './aggregate/value.ts'
import { SearchError } from './error.ts'
import type { Source } from './index/source.ts'
import { type Definition, type Field, fieldNamed } from './schema/definition.ts'
import { numberOf, type Words } from './words.ts'

/** What a reply has of a JSON path: its first value, the text of an array of all, or that array in RESP3. */
export type Format = 'first' | 'array' | 'expanded'

type FieldReader = (document: Source) => Scalar | Selection | undefined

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

/**
 * A field as FT.SEARCH returns it by name. As in Redis, `1.50` becomes `1.5`; but a number that would lose
 * digits stays as it was written.
 */
export function textReader(
  definition: Definition,
  name: string,
  format: Format,
): (document: Source) => string | null {
  const read = fieldReader(definition, name, format)
  return document => {
    const value = read(document) ?? null
    if (typeof value !== 'number') return isSelection(value) ? value.json : value
    const text = formatNumber(value)
    return Number(text) === value && Math.abs(value) < 2 ** 53 ? text : document.field(name)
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
