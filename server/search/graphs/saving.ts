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
  // A document's first vectors are saved under its ID, and further ones under numbers from `end` on.
  const further = new Map<number, number[]>()
  const savedIdOf = (id: number, ordinal: number): number =>
    ordinal === 0 ? id : (further.get(id)?.[ordinal - 1] ?? -1)
  let next = end
  for (let id = 0; !index.isDropped && id < Math.min(end, store.documents.blocks.count); id++) {
    for (let ordinal = 0; !index.isDropped; ordinal++) {
      const nodes = graphs.map(graph => graph.saved(id, ordinal, savedIdOf))
      if (nodes.every(node => node === null)) break
      if (ordinal === 1) further.set(id, [])
      further.get(id)?.push(next++)
      documents.push({ id: savedIdOf(id, ordinal), key: store.documents.nameOf(id), nodes })
      bytes += bytesOfDocument(documents.at(-1)!)
      if ((ordinal + 1) % IDS_PER_STEP === 0) yield
    }
    if (bytes >= PIECE_BYTES) {
      bytes = 0
      yield pieceOf(head, documents.splice(0))
    } else if (id % IDS_PER_STEP === 0) yield
  }
  if (documents.length > 0) yield pieceOf(head, documents)
}
