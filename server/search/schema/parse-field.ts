/** Reads one field of a schema. Its options may come in any order. */
import { JsonError } from '../../values/json/limits.ts'
import { parsePath } from '../../values/json/path.ts'
import { quoted, SearchError } from '../error.ts'
import { Words } from '../words.ts'
import {
  type Definition,
  ELEMENT_TYPES,
  FIELD_TYPES,
  type Field,
  type FieldFlag,
  type FieldType,
  METRICS,
  type Place,
  type VectorField,
} from './definition.ts'

const COMMON: FieldFlag[] = ['SORTABLE', 'UNF', 'NOINDEX', 'INDEXMISSING']
const FLAGS: Readonly<Record<FieldType, readonly string[]>> = {
  TEXT: [...COMMON, 'NOSTEM', 'WITHSUFFIXTRIE', 'INDEXEMPTY'],
  TAG: [...COMMON, 'CASESENSITIVE', 'WITHSUFFIXTRIE', 'INDEXEMPTY'],
  NUMERIC: COMMON,
  GEO: COMMON,
  GEOSHAPE: COMMON,
  VECTOR: ['INDEXMISSING'],
}
const COMPRESSIONS = ['LVQ4', 'LVQ8', 'LVQ4X4', 'LVQ4X8', 'LEANVEC4X8', 'LEANVEC8X8']
const DIMENSIONS_MAX = 32_768
const LINKS_MAX = 512
export const EF_MAX = 100_000

/** @throws SearchError */
export function placeOf(path: string, on: Definition['on']): Place {
  try {
    // Redis takes `$a` for `$.a`.
    return { path, jsonPath: on === 'JSON' ? parsePath(path.replace(/^\$(?=\w)/, '$$.')) : null }
  } catch (error) {
    throw error instanceof JsonError ? new SearchError(`Invalid JSONPath ${quoted(path)}`) : error
  }
}

export function readField(words: Words, on: Definition['on'], number: number): Field {
  const place = placeOf(words.text(), on)
  const name = words.take('AS') ? words.text() : place.path
  if (words.done) throw new SearchError(`Field ${quoted(name)} does not have a type`)
  if (!isType(words.peek())) throw new SearchError(`Invalid field type for field ${quoted(name)}`)
  const type = words.keyword() as FieldType
  const vector = type === 'VECTOR' ? readVector(words) : null
  const isSpherical = type === 'GEOSHAPE' && (words.take('SPHERICAL') || !words.take('FLAT'))
  const flags = new Set<FieldFlag>()
  const options = { weight: 1, isPhonetic: false, separator: on === 'HASH' ? ',' : '' }
  // The next field may be called `weight`.
  const takes = (option: string): boolean =>
    !isType(words.peek(1)) && words.peek(1) !== 'AS' && words.take(option)
  for (;;) {
    if (FLAGS[type].includes(words.peek())) flags.add(words.keyword() as FieldFlag)
    else if (type === 'TEXT' && takes('WEIGHT')) options.weight = words.number(0, Number.MAX_SAFE_INTEGER)
    else if (type === 'TEXT' && takes('PHONETIC')) options.isPhonetic = readMatcher(words)
    else if (type === 'TAG' && takes('SEPARATOR')) options.separator = readSeparator(words)
    else break
  }
  if (flags.has('NOINDEX') && flags.has('INDEXMISSING')) {
    throw new SearchError(
      `Field cannot be defined with both \`NOINDEX\` and \`INDEXMISSING\` ${quoted(name)}`,
    )
  }
  const keepsCase = type === 'NUMERIC' || on === 'JSON' || flags.has('CASESENSITIVE')
  if (keepsCase && flags.has('SORTABLE')) flags.add('UNF')
  return { ...place, ...options, number, name, type, flags, isSpherical, vector }
}

function isType(word: string): boolean {
  return FIELD_TYPES.includes(word as FieldType)
}

/** Redis has one algorithm under four names. */
function readMatcher(words: Words): true {
  words.oneOf(['DM:EN', 'DM:FR', 'DM:PT', 'DM:ES'])
  return true
}

function readSeparator(words: Words): string {
  const separator = words.text()
  if (separator.length !== 1) throw words.bad('a separator is a single byte')
  return separator
}

function readVector(outer: Words): VectorField {
  const asked = outer.oneOf(['FLAT', 'HNSW', 'SVS-VAMANA'])
  const isVamana = asked === 'SVS-VAMANA'
  const algorithm = isVamana ? 'HNSW' : asked
  const words = new Words(outer.list())
  const isGraph = algorithm === 'HNSW'
  const graph = { links: 16, efConstruction: 200, efRuntime: 10 }
  let elementType: VectorField['elementType'] | undefined
  let metric: VectorField['metric'] | undefined
  let compression: string | undefined
  let dimensions: number | undefined
  while (!words.done) {
    if (words.take('TYPE')) elementType = words.oneOf(ELEMENT_TYPES)
    else if (words.take('DIM')) dimensions = words.count(1, DIMENSIONS_MAX)
    else if (words.take('DISTANCE_METRIC')) metric = words.oneOf(METRICS)
    // Memory is taken as vectors come.
    else if (words.take('INITIAL_CAP') || words.take('BLOCK_SIZE')) words.count()
    else if (asked === 'HNSW' && words.take('M')) graph.links = words.count(2, LINKS_MAX)
    // The lowest layer of HNSW has twice its links.
    else if (isVamana && words.take('GRAPH_MAX_DEGREE')) graph.links = words.count(4, 2 * LINKS_MAX) >>> 1
    else if (isGraph && words.take('COMPRESSION'))
      compression = words.oneOf(isVamana ? COMPRESSIONS : ['SQ8'])
    else if ((isGraph && words.take('TRAINING_THRESHOLD')) || (isVamana && words.take('REDUCE')))
      words.count()
    else if (isGraph && words.take(isVamana ? 'CONSTRUCTION_WINDOW_SIZE' : 'EF_CONSTRUCTION'))
      graph.efConstruction = words.count(1, EF_MAX)
    else if (isGraph && words.take(isVamana ? 'SEARCH_WINDOW_SIZE' : 'EF_RUNTIME'))
      graph.efRuntime = words.count(1, EF_MAX)
    // The search for a range widens by itself.
    else if (isGraph && words.take('EPSILON')) words.number(0)
    else throw words.unknown()
  }
  if (elementType === undefined || dimensions === undefined || metric === undefined) {
    throw new SearchError('Missing mandatory parameter: a vector field needs TYPE, DIM and DISTANCE_METRIC')
  }
  return {
    algorithm,
    isVamana,
    wantsCompression: compression !== undefined,
    elementType,
    dimensions,
    metric,
    ...graph,
  }
}
