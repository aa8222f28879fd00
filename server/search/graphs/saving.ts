/**
 * Saves the graphs of an index while it changes. The result is the state of no single moment, and need not
 * be: a restoration compares it with the keys.
 */
import type { Pieces } from '../../rdb/search/graph-field.ts'
import type { Store } from '../index/store.ts'
import { bytesOfDocument, labelOf, pieceOf, type SavedDocument } from './format.ts'

const PIECE_BYTES = 16 * 1024
const IDS_PER_STEP = 64

interface Saved {
  readonly name: string
  readonly store: Store
  readonly isDropped: boolean
}

export function* saveGraphs(index: Saved, savedAt: number): Pieces {
  const { store } = index
  const fields = store.graphFields
  const head = { label: labelOf(index.name, fields), savedAt }
  const graphs = fields.map(field => store.vectorsOf(field))
  const documents: SavedDocument[] = []
  let bytes = 0
  // It takes in what a bulk load adds meanwhile, but has to end.
  const end = 2 * store.documents.blocks.count
  for (let id = 0; !index.isDropped && id < Math.min(end, store.documents.blocks.count); id++) {
    const nodes = graphs.map(graph => graph.saved(id))
    if (nodes.some(node => node !== null)) {
      documents.push({ id, key: store.documents.nameOf(id), nodes })
      bytes += bytesOfDocument(documents.at(-1)!)
    }
    if (bytes >= PIECE_BYTES) {
      bytes = 0
      yield pieceOf(head, documents.splice(0))
    } else if (id % IDS_PER_STEP === 0) yield
  }
  if (documents.length > 0) yield pieceOf(head, documents)
}
