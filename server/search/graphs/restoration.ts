/**
 * Fills a new index in the order of its saved graphs. These are only advice on which nodes to link: every
 * document and vector comes from its key, and takes its saved place only if it is the vector that had it.
 */
import type { Placer, Store } from '../index/store.ts'
import type { Field } from '../schema/definition.ts'
import { documentsIn, headOf } from './format.ts'

interface Restored {
  readonly store: Store
  covers(key: string): boolean
  /** Makes the store agree with a key. */
  read(key: string, placer: Placer): Generator<undefined, void>
  refresh(key: string): void
}

/** By label, the pieces of the latest save among those of several files. */
export function latestSaves(files: readonly (readonly Buffer[])[]): Map<bigint | undefined, Buffer[]> {
  const timeOf = (pieces: Buffer[]): number => headOf(pieces[0]!)?.savedAt ?? 0
  const saves = files.flatMap(pieces => [...Map.groupBy(pieces, piece => headOf(piece)?.label)])
  return new Map(saves.sort(([, a], [, b]) => timeOf(a) - timeOf(b)))
}

export class Restoration {
  /** Null when the graphs are whole, and may change again. */
  pieces: readonly Buffer[] | null
  readonly steps: Generator<undefined, void>
  private readonly index: Restored
  /** Keys whose documents are in the store, and do not agree with them. */
  private readonly outdated = new Set<string>()

  constructor(index: Restored, pieces: readonly Buffer[]) {
    this.index = index
    this.pieces = pieces
    this.steps = this.run(index.store.graphFields)
  }

  /** Whether the change of a key has to wait. The scan that follows finds those that have no document. */
  defers(key: string): boolean {
    if (this.pieces === null) return false
    if (this.index.store.documents.find(key) >= 0) this.outdated.add(key)
    return true
  }

  private *run(fields: readonly Field[]): Generator<undefined, void> {
    const { index, outdated } = this
    const { store } = index
    const loaders = fields.map(field => store.vectorsOf(field).newLoader())
    for (const piece of this.pieces!) {
      for (const [key, saved] of Map.groupBy(documentsIn(piece, fields), ({ key }) => key)) {
        yield
        if (!index.covers(key) || store.documents.find(key) >= 0) continue
        yield* index.read(key, (field, id, vector, ordinal) => {
          const n = fields.findIndex(({ number }) => number === field.number)
          if (n < 0) return false
          const node = saved[ordinal]?.nodes[n]
          if (!node || !store.vectorsOf(field).restore(id, vector, loaders[n]!, saved[ordinal]!.id, node))
            outdated.add(key)
          return true
        })
      }
      yield
    }
    for (const loader of loaders) yield* loader.repair()
    this.pieces = null
    for (const key of outdated) {
      index.refresh(key)
      yield
    }
  }
}
