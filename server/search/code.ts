/** What commands use of the query engine. `server/io/search-modules.ts` loads it when it is first needed. */

export { Aggregations } from './aggregate/aggregations.ts'
export { Catalog } from './catalog.ts'
export { queryLocally } from './cluster/shard-queries.ts'
export { Shards } from './cluster/shards.ts'
export { describeIndex, writeDescription } from './describe.ts'
export { additionOf, documentAt, writeDocument } from './documents.ts'
export { explain } from './explain.ts'
export type { Index } from './index/index.ts'
export { Indexes } from './indexes.ts'
export { fieldNamed } from './schema/definition.ts'
export { addSuggestion, countSuggestions, deleteSuggestion, suggest } from './suggestions/commands.ts'
export { tagValues } from './tag-values.ts'
