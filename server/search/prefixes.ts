/**
 * Finds the indexes that cover a key, in a time that grows with the lengths of prefixes, not their number.
 */
import type { Index } from './index/index.ts'

const NONE: readonly Index[] = []

export class Prefixes {
  private readonly indexes = new Map<string, Index[]>()
  private readonly lengths: number[]

  constructor(indexes: readonly Index[]) {
    for (const index of indexes) {
      for (const prefix of new Set(index.definition.prefixes)) {
        if (!this.indexes.has(prefix)) this.indexes.set(prefix, [])
        this.indexes.get(prefix)!.push(index)
      }
    }
    this.lengths = [...new Set(this.indexes.keys().map(({ length }) => length))]
  }

  covering(key: string): readonly Index[] {
    let found = NONE
    for (const length of this.lengths) {
      const more = length <= key.length ? this.indexes.get(key.slice(0, length)) : undefined
      if (more !== undefined) found = found === NONE ? more : [...new Set([...found, ...more])]
    }
    return found
  }
}
