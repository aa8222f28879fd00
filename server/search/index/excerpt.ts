/** Copies from a key what its index needs. Only this cannot pause, so it does not look into the values. */
import { copyBytes } from '../../../shared/bytes/copy.ts'
import { CLOSE_ARRAY, COMMA, OPEN_ARRAY } from '../../values/json/characters.ts'
import { JsonText } from '../../values/json/text.ts'
import { SearchError } from '../error.ts'
import type { Definition, Field } from '../schema/definition.ts'
import { languageNamed } from '../text/language.ts'
import { numberOf } from '../words.ts'
import type { Source } from './source.ts'

/** Of the indexed values of one document. As JSON, they may be several times as long. */
export const INDEXED_BYTES_MAX: number = 16 * 2 ** 20
const JSON_GROWTH_MAX = 8

export interface Excerpt {
  readonly definition: Definition
  readonly score: number
  readonly due: number
  readonly language: string
  /** For each field: the value in a hash, or an array of the matches of its path; null if it is missing. */
  readonly copies: readonly (string | JsonText | null)[]
  readonly bytes: number
  /** It has no more than these. */
  readonly vectors: number
}

/** @throws SearchError */
export function excerptOf(source: Source, definition: Definition): Excerpt {
  const { fields, languageField, on, scoreField } = definition
  const most = INDEXED_BYTES_MAX * (on === 'JSON' ? JSON_GROWTH_MAX : 1)
  let [bytes, vectors] = [0, 0]
  const copies = fields.map(field => {
    const copy = field.flags.has('NOINDEX') ? null : copyOf(source, field)
    if (copy === null) return null
    if ((bytes += copy.length) > most) throw tooLarge()
    if (field.vector !== null) vectors += on === 'JSON' ? copy.length / (2 * field.vector.dimensions) : 1
    return copy
  })
  const named = languageField && source.valueAt(languageField)
  const language = (named && languageNamed(named)) || definition.language
  const own = scoreField === null ? Number.NaN : numberOf(source.valueAt(scoreField) ?? '')
  const score = Number.isFinite(own) ? own : definition.score
  return { definition, score, due: source.due, language, copies, bytes, vectors }
}

export function tooLarge(): SearchError {
  return new SearchError(`The indexed values have more than ${INDEXED_BYTES_MAX} bytes`)
}

function copyOf(source: Source, { path, jsonPath }: Field): string | JsonText | null {
  if (jsonPath === null) return source.hashField(path)
  const { json } = source
  const found = source.select(jsonPath)
  if (found.length === 0) return null
  let bytes = 0
  const ends = found.map(at => {
    const end = json.end(at)
    if ((bytes += end - at) > INDEXED_BYTES_MAX) throw tooLarge()
    return end
  })
  const copy = Buffer.allocUnsafe(bytes + found.length + 1)
  let length = 0
  const take = (from: Uint8Array, off: number, len: number): void => {
    copyBytes(from, off, copy, length, len)
    length += len
  }
  for (let n = 0; n < found.length; n++) {
    copy[length++] = n === 0 ? OPEN_ARRAY : COMMA
    const from = found[n]!
    // Neighbours in an array have their comma between them.
    while (found[n + 1] === ends[n]! + 1) n++
    json.read(from, ends[n]!, take)
  }
  copy[length] = CLOSE_ARRAY
  return JsonText.of(copy)
}
