/** The arguments of an FT.CREATE that makes the index which FT.INFO describes. */
import { lowerCase } from '../../../shared/bytes/ascii.ts'
import { listIn, pairsIn, type Value } from '../../core/connect/values.ts'
import { doubleText } from './readers/reader.ts'

/** By their names in FT.INFO. */
const INDEX_OPTIONS = {
  filter: 'FILTER',
  default_language: 'LANGUAGE',
  language_field: 'LANGUAGE_FIELD',
  default_score: 'SCORE',
  score_field: 'SCORE_FIELD',
  payload_field: 'PAYLOAD_FIELD',
}
const FIELD_OPTIONS = { weight: 'WEIGHT', separator: 'SEPARATOR' }
/** Its value stands without a keyword. */
const SHAPE_OPTIONS = { coord_system: '' }
const VECTOR_OPTIONS = {
  data_type: 'TYPE',
  dim: 'DIM',
  dimensions: 'DIM',
  distance_metric: 'DISTANCE_METRIC',
  m: 'M',
  ef_construction: 'EF_CONSTRUCTION',
  ef_runtime: 'EF_RUNTIME',
  graph_max_degree: 'GRAPH_MAX_DEGREE',
  construction_window_size: 'CONSTRUCTION_WINDOW_SIZE',
}
/** In the order that FT.CREATE takes. */
const FLAGS = 'NOSTEM CASESENSITIVE WITHSUFFIXTRIE INDEXEMPTY INDEXMISSING SORTABLE UNF NOINDEX'.split(' ')

type Properties = Record<string, Value | undefined>

function optionsIn(properties: Properties, options: Record<string, string>): string[] {
  return Object.entries(options).flatMap(([name, option]) => {
    const value = properties[name]
    if (typeof value !== 'string' || value === '') return []
    return [option, option === 'SCORE' || option === 'WEIGHT' ? doubleText(value) : value]
  })
}

const counted = (name: string, words: readonly string[]): string[] => [name, String(words.length), ...words]

/** Redis lists flags without a value. Valkey gives them 0 or 1, and nests the properties of vectors. */
function propertiesOf(list: readonly Value[]): Properties {
  const properties: Properties = {}
  for (let at = 0; at < list.length;) {
    const name = String(list[at++])
    const value = FLAGS.includes(name) && list[at] !== '0' && list[at] !== '1' ? '1' : list[at++]
    Object.assign(properties, Array.isArray(value) ? propertiesOf(value) : { [lowerCase(name)]: value })
  }
  return properties
}

function wordsOfField(attribute: Value[]): string[] {
  const field = propertiesOf(attribute)
  const options =
    field.type === 'VECTOR'
      ? counted(String(field.algorithm ?? field.name), optionsIn(field, VECTOR_OPTIONS))
      : [...optionsIn(field, SHAPE_OPTIONS).slice(1), ...optionsIn(field, FIELD_OPTIONS)]
  const flags = FLAGS.filter(flag => field[lowerCase(flag)] === '1')
  return [String(field.identifier), 'AS', String(field.attribute), String(field.type), ...options, ...flags]
}

export function wordsOfIndex(reply: Value): string[] {
  const info = pairsIn(reply)
  const keys = pairsIn(info.index_definition)
  const prefixes = listIn(keys.prefixes)
  return [
    ...['ON', String(keys.key_type)],
    ...(prefixes.length > 0 ? counted('PREFIX', prefixes) : []),
    ...optionsIn(keys, INDEX_OPTIONS),
    ...listIn(info.index_options).filter(option => option !== 'SKIPINITIALSCAN'),
    ...(info.stopwords_list === undefined ? [] : counted('STOPWORDS', listIn(info.stopwords_list))),
    'SCHEMA',
    ...listIn<Value[]>(info.attributes).flatMap(wordsOfField),
  ]
}
