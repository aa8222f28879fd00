/**
 * Finds the time series of a database by their labels; `type-indexes.ts` keeps it up to date. It is on the
 * JavaScript heap, and an estimate of its size counts as used memory.
 */
import type { KeyspaceState } from './keyspace-state.ts'

/** A series passes if it has the label with one of the values; if it is negated, unless it has. */
export interface Matcher {
  readonly name: string
  /** Null: any value. */
  readonly values: readonly string[] | null
  readonly isNegated: boolean
}

/** The keys that have a label, in all and by its value. */
interface Label {
  readonly keys: Set<string>
  readonly byValue: Map<string, Set<string>>
}

/** Heap bytes, without those of texts: of a series, an entry in a set of keys, and a set or a map. */
const KEY_BYTES = 24
const ENTRY_BYTES = 32
const TABLE_BYTES = 208

export class LabelIndex {
  private bytes = 0
  private readonly labels = new Map<string, Label>()
  private readonly state: KeyspaceState

  constructor(state: KeyspaceState) {
    this.state = state
  }

  /**
   * The keys that pass all matchers, sorted. Without any, all keys that have a label pass. Otherwise one of
   * them must not be negated.
   */
  find(matchers: readonly Matcher[]): string[] {
    if (matchers.length === 0)
      return [...new Set(this.labels.values().flatMap(({ keys }) => keys.values()))].sort()
    const sets = matchers.map(matcher => this.setsOf(matcher))
    const sizes = sets.map((some, i) => (matchers[i]!.isNegated ? Number.POSITIVE_INFINITY : sizeOf(some)))
    const least = sizes.reduce((best, size, i) => (size < sizes[best]! ? i : best), 0)
    const found: string[] = []
    for (const set of sets[least]!) {
      for (const key of set) {
        let i = 0
        while (i < sets.length && (i === least || isInAny(sets[i]!, key) !== matchers[i]!.isNegated)) i++
        if (i === sets.length) found.push(key)
      }
    }
    found.sort()
    // A series may have a label twice.
    return sets[least]!.length === 1 ? found : found.filter((key, i) => key !== found[i - 1])
  }

  /** `labels` are names and values in turn. */
  add(key: string, labels: readonly string[]): void {
    this.count(KEY_BYTES + key.length)
    for (let i = 0; i < labels.length; i += 2) {
      const [name, value] = [labels[i]!, labels[i + 1]!]
      if (!this.labels.has(name)) {
        this.labels.set(name, { keys: new Set(), byValue: new Map() })
        this.count(2 * TABLE_BYTES + name.length)
      }
      const { keys, byValue } = this.labels.get(name)!
      if (!byValue.has(value)) {
        byValue.set(value, new Set())
        this.count(TABLE_BYTES + value.length)
      }
      keys.add(key)
      byValue.get(value)!.add(key)
    }
    this.count(ENTRY_BYTES * labels.length)
  }

  /** Undoes an `add`. */
  remove(key: string, labels: readonly string[]): void {
    this.count(-KEY_BYTES - key.length - ENTRY_BYTES * labels.length)
    for (let i = 0; i < labels.length; i += 2) {
      const [name, value] = [labels[i]!, labels[i + 1]!]
      const label = this.labels.get(name)
      const keys = label?.byValue.get(value)
      if (label === undefined || keys === undefined) continue
      label.keys.delete(key)
      keys.delete(key)
      if (keys.size === 0 && label.byValue.delete(value)) this.count(-TABLE_BYTES - value.length)
      if (label.byValue.size === 0 && this.labels.delete(name)) this.count(-2 * TABLE_BYTES - name.length)
    }
  }

  /** Its memory no longer counts. */
  drop(): void {
    this.count(-this.bytes)
  }

  private setsOf({ name, values }: Matcher): Set<string>[] {
    const label = this.labels.get(name)
    if (label === undefined) return []
    if (values === null) return [label.keys]
    const distinct = values.length === 1 ? values : [...new Set(values)]
    return distinct.map(value => label.byValue.get(value)).filter(keys => keys !== undefined)
  }

  private count(bytes: number): void {
    this.bytes += bytes
    this.state.labelBytes += bytes
  }
}

function isInAny(sets: readonly Set<string>[], key: string): boolean {
  for (const set of sets) if (set.has(key)) return true
  return false
}

function sizeOf(sets: readonly Set<string>[]): number {
  return sets.reduce((sum, set) => sum + set.size, 0)
}
