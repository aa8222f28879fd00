/**
 * A map of last-writer-wins registers (docs/internals/catalog.md). Maps that have taken the same entries, in
 * any order, are equal.
 */

import { assert } from '../../shared/bytes/assert.ts'
import { anyOf, type Infer, oneOf, pairsOf, text } from '../../shared/replication/schema.ts'

export interface Topic<Kind extends string = string> {
  readonly kind: Kind
  readonly name: string
}

export interface Stamped extends Topic {
  readonly value: string | null
  readonly stamp: string
}

/** The answer to a digest: true if it is the peer's too, or else the peer's version of each key. */
export const versions = anyOf(pairsOf(text, text), oneOf([true]))
export type Versions = Infer<typeof versions>

export function keyOf({ kind, name }: Topic): string {
  return `${kind} ${name}`
}

export function topicOf<Kind extends string>(key: string): Topic<Kind> {
  const blank = key.indexOf(' ')
  return { kind: key.slice(0, blank) as Kind, name: key.slice(blank + 1) }
}

export abstract class StampedMap<Entry extends Stamped> {
  protected readonly versions: Map<string, string> = new Map()
  private readonly entries = new Map<string, Entry>()

  /** Of all versions. */
  abstract get digest(): string

  /** The entry's stamp, and whatever decides between equal stamps. The greater wins. */
  protected abstract versionOf(entry: Entry): string

  /** Keeps the digest up to date. */
  protected abstract replaced(before: Entry | undefined, after: Entry | undefined): void

  get size(): number {
    return this.entries.size
  }

  get(topic: Topic): Entry | undefined {
    return this.entries.get(keyOf(topic))
  }

  all(): Entry[] {
    return [...this.entries.values()]
  }

  /** The stamp that an entry about this topic has to exceed. */
  floor(topic: Topic): string {
    return this.get(topic)?.stamp ?? ''
  }

  isNews(entry: Entry): boolean {
    return this.versionOf(entry) > (this.versions.get(keyOf(entry)) ?? this.floor(entry))
  }

  /** Whether the entry loses against a change with another result. */
  overrules(entry: Entry): boolean {
    return (this.get(entry)?.value ?? null) !== entry.value && !this.isNews(entry)
  }

  compare(digest: string): Versions {
    return digest === this.digest || [...this.versions]
  }

  /** What a map with these versions lacks. */
  newerThan(theirs: ReadonlyMap<string, string>): Entry[] {
    const newer = [...this.versions].filter(([key, version]) => version > (theirs.get(key) ?? ''))
    return newer.map(([key]) => this.entries.get(key)!)
  }

  /** Whatever the stamps say; undefined removes the entry. */
  put(topic: Topic, entry: Entry | undefined): void {
    const { entries, versions } = this
    const key = keyOf(topic)
    const before = entries.get(key)
    entries.delete(key)
    versions.delete(key)
    if (entry !== undefined) {
      entries.set(key, entry)
      versions.set(key, this.versionOf(entry))
      assert(this.floor(entry) === entry.stamp, 'an entry is found under its own topic')
      assert(versions.get(key)!.startsWith(entry.stamp), 'versions are ordered by their stamps')
    }
    this.replaced(before, entry)
  }
}
