/**
 * FT.INFO. Clients read parts of it by position and expect all of Redis's figures, so those of structures
 * that we lack, such as its garbage collector, are there as zeros.
 */
import type { ReplyWriter } from '../../shared/resp/reply-writer.ts'
import type { Index } from './index/index.ts'
import { type Definition, FIELD_FLAGS, type Field, type Place } from './schema/definition.ts'
import { Pace, type Steps } from './steps.ts'
import type { Visibility } from './visibility.ts'

/** A number is an integer. `flags` follow the pairs in RESP2, and are one more entry in RESP3. */
type Described =
  | string
  | number
  | { readonly double: number }
  | { readonly pairs: Description; readonly flags: readonly string[] }
  | readonly Described[]
  | Description

export type Description = Map<string, Described>

const MIB = 2 ** 20
const POSTING_BYTES = 8

function pairs(entries: Readonly<Record<string, Described>>): Description {
  return new Map(Object.entries(entries))
}

function zeros(names: string, zero: Described): Record<string, Described> {
  return Object.fromEntries(names.split(' ').map(name => [name, zero]))
}

/** A count that is too low makes LangChain overwrite documents, so it waits for an index that is rebuilt. */
export function* describeIndex(index: Index, visibility: Visibility): Steps<Description> {
  yield* index.awaitRebuild()
  const count = yield* countSeen(index, visibility)
  const { definition, failures, lastFailure, store } = index
  const { blocks, documents, terms } = store
  const numeric = definition.fields.filter(({ type }) => type === 'NUMERIC' || type === 'GEO')
  const records = numeric.reduce(
    (sum, { number }) => sum + store.numbersOf(number).rows.size,
    terms.postings.size,
  )
  const errors = (count: number, last?: Index['lastFailure']): Description => {
    const { key, error } = last && visibility.includes(last.key) ? last : { key: 'N/A', error: 'N/A' }
    return pairs({ 'indexing failures': count, 'last indexing error': error, 'last indexing error key': key })
  }
  return pairs({
    index_name: index.name,
    index_options: definition.hints,
    index_definition: describeKeys(definition),
    attributes: definition.fields.map(describeField),
    num_docs: count,
    max_doc_id: documents.blocks.count,
    num_terms: terms.words,
    num_records: records,
    inverted_sz_mb: { double: blocks.leaves.footprint / MIB },
    vector_index_sz_mb: {
      double: definition.fields.some(({ vector }) => vector !== null) ? blocks.vectors.footprint / MIB : 0,
    },
    total_inverted_index_blocks: blocks.leaves.count,
    doc_table_size_mb: { double: blocks.documents.footprint / MIB },
    text_overhead_sz_mb: { double: blocks.terms.footprint / MIB },
    total_index_memory_sz_mb: { double: index.bytes / MIB },
    ...zeros('offset_vectors_sz_mb sortable_values_size_mb key_table_size_mb tag_overhead_sz_mb', {
      double: 0,
    }),
    ...zeros('geoshapes_sz_mb offsets_per_term_avg offset_bits_per_record_avg total_indexing_time', {
      double: 0,
    }),
    records_per_doc_avg: { double: records / Math.max(1, documents.size) },
    bytes_per_record_avg: { double: POSTING_BYTES },
    hash_indexing_failures: failures,
    indexing: Number(index.isBuilding),
    percent_indexed: { double: index.progress },
    number_of_uses: ++index.uses,
    cleaning: 0,
    gc_stats: pairs({
      ...zeros('bytes_collected total_ms_run total_cycles average_cycle_time_ms last_run_time_ms', {
        double: 0,
      }),
      ...zeros('gc_numeric_trees_missed gc_blocks_denied', { double: 0 }),
    }),
    cursor_stats: pairs(zeros('global_idle global_total index_capacity index_total', 0)),
    ...(definition.hasOwnStopWords ? { stopwords_list: [...definition.stopWords] } : {}),
    dialect_stats: new Map([1, 2, 3, 4].map(n => [`dialect_${n}`, Number(index.dialects.has(n))])),
    'Index Errors': errors(failures, lastFailure).set('background indexing status', 'OK'),
    'field statistics': definition.fields.map(({ path, name, number }) => {
      const last = index.fieldFailures.get(number)
      return pairs({ identifier: path, attribute: name, 'Index Errors': errors(last?.count ?? 0, last) })
    }),
  })
}

function* countSeen(index: Index, visibility: Visibility): Steps<number> {
  const { documents } = index.store
  if (visibility.includesAll) return documents.size
  const pace = new Pace()
  let count = 0
  for (let id = 0; id < documents.blocks.count; id++) {
    if (documents.has(id) && visibility.includes(documents.nameOf(id))) count++
    if (pace.isDue()) yield* index.pause()
  }
  return count
}

function describeKeys(definition: Definition): Description {
  const { on, prefixes, filter, language, score } = definition
  const named = (name: string, place: Place | null): Record<string, string> =>
    place === null ? {} : { [name]: place.path }
  return pairs({
    key_type: on,
    prefixes,
    ...(filter === null ? {} : { filter: filter.text }),
    ...(language === 'english' ? {} : { default_language: language }),
    ...named('language_field', definition.languageField),
    default_score: { double: score },
    ...named('score_field', definition.scoreField),
    ...named('payload_field', definition.payloadField),
    indexes_all: 'false',
  })
}

function describeField(field: Field): Described {
  const { path, name, type, flags, weight, separator, isSpherical, vector } = field
  const described = pairs({ identifier: path, attribute: name, type })
  if (type === 'TEXT') described.set('WEIGHT', { double: weight })
  if (type === 'TAG') described.set('SEPARATOR', separator)
  if (type === 'GEOSHAPE') described.set('coord_system', isSpherical ? 'SPHERICAL' : 'FLAT')
  if (vector !== null) {
    described.set('algorithm', vector.algorithm).set('data_type', vector.elementType)
    described.set('dim', vector.dimensions).set('distance_metric', vector.metric)
    if (vector.isVamana) {
      described.set('algorithm', 'SVS-VAMANA').set('graph_max_degree', 2 * vector.links)
      described.set('construction_window_size', vector.efConstruction).set('compression', 'NO_COMPRESSION')
    } else if (vector.algorithm === 'HNSW')
      described.set('M', vector.links).set('ef_construction', vector.efConstruction)
  }
  return { pairs: described, flags: FIELD_FLAGS.filter(flag => flags.has(flag)) }
}

export function writeDescription(reply: ReplyWriter, described: Described): void {
  if (typeof described === 'string') reply.bulkText(described)
  else if (typeof described === 'number') reply.integer(described)
  else if ('double' in described) reply.double(described.double)
  else if ('flags' in described) {
    const { pairs, flags } = described
    writeDescription(
      reply,
      reply.resp3 ? new Map([...pairs, ['flags', flags]]) : [...[...pairs].flat(), ...flags],
    )
  } else if (described instanceof Map) {
    reply.map(described.size)
    for (const [name, value] of described) {
      reply.bulkText(name)
      writeDescription(reply, value)
    }
  } else {
    reply.array(described.length)
    for (const each of described) writeDescription(reply, each)
  }
}
