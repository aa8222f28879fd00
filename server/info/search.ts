/** INFO search. Its totals have the names that they have in Redis. */
import { counter, field, gauge, type InfoField, rows } from '../../shared/info/field.ts'
import type { Index } from '../search/code.ts'
import type { Subject } from './subject.ts'

function sum(read: (index: Index) => number): (subject: Subject) => number {
  return s => s.context.node.search.list().reduce((total, index) => total + read(index), 0)
}

export const SEARCH: readonly InfoField<Subject>[] = [
  field(
    'search_number_of_indexes',
    s => s.server.metadata.entries('index').length,
    gauge('holdfast_search_indexes', 'Search indexes that are defined.'),
  ),
  field(
    'search_number_of_active_indexes_indexing',
    sum(index => Number(index.isBuilding)),
    gauge('holdfast_search_indexes_building', 'Search indexes that are being built. Their queries wait.'),
  ),
  field(
    'search_total_num_docs_in_indexes',
    sum(index => index.store.documents.size),
  ),
  field(
    'search_used_memory_indexes',
    sum(index => index.bytes),
    gauge('holdfast_search_memory_bytes', 'Memory of all search indexes, which is a part of used_memory.'),
  ),
  field(
    'search_errors_indexing_failures',
    sum(index => index.failures),
  ),
  field(
    'search_total_query_commands',
    s => s.context.node.search.queries,
    counter('holdfast_search_queries_total', 'Commands that have read a search index.'),
  ),
  field(
    'search_total_query_errors_timeout',
    s => s.context.node.search.runner.timeouts,
    counter('holdfast_search_timeouts_total', 'Queries that have failed at their timeout.'),
  ),
  rows<Subject, Index>({
    read: s => s.context.node.search.list().filter(({ name }) => s.showsIndex(name)),
    line: index =>
      `search_index_${labelOf(index)}:docs=${index.store.documents.size},bytes=${index.bytes},` +
      `failures=${index.failures},indexed=${index.progress.toFixed(2)}`,
    labels: index => ({ index: labelOf(index) }),
    metrics: [
      gauge('holdfast_search_documents', 'Documents in a search index.', index => index.store.documents.size),
      gauge(
        'holdfast_search_indexing_failures',
        'Writes since a search index was built whose document it could not take.',
        index => index.failures,
      ),
    ],
  }),
]

/** A name may be any bytes, and two names must not become one. */
function labelOf({ name }: Index): string {
  return encodeURIComponent(name)
}
