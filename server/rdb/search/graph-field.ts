/** The graphs of search indexes follow the keys as auxiliary fields, which other readers pass over. */

export const GRAPH_FIELD = 'holdfast-graph'

/** The values of these fields (`server/search/graphs/format.ts`). Each step is short, and may give none. */
export type Pieces = Generator<Uint8Array | undefined, void>
