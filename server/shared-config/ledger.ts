/** The catalog's map for users, directives and scripts: it knows SCRIPT FLUSH, and how much room is left. */
import { assert } from '../../shared/bytes/assert.ts'
import { DIGITS } from '../catalog/stamp.ts'
import { keyOf, StampedMap } from '../catalog/stamped-map.ts'
import { ENTRY_BYTES_MAX, KIND_BYTES_MAX } from '../engine/metadata/metadata.ts'
import { type Entry, type Fact, FLUSH, type Topic } from './entry.ts'

/** More than an entry takes in the metadata beyond its name and value. */
const OVERHEAD_BYTES = 200

function bytesOf(fact: Fact | undefined): number {
  return fact === undefined ? 0 : OVERHEAD_BYTES + fact.name.length + fact.value.length
}

export class Ledger extends StampedMap<Entry> {
  private readonly bytes = { setting: 0, user: 0, script: 0 }
  private sum = 0n

  get digest(): string {
    return this.sum.toString(16)
  }

  override floor(topic: Topic): string {
    return super.floor(topic) || (topic.kind === 'script' ? super.floor(FLUSH) : '')
  }

  /** Passwords do not wait behind scripts. */
  override newerThan(theirs: ReadonlyMap<string, string>): Entry[] {
    return super.newerThan(theirs).sort((a, b) => Number(a.kind === 'script') - Number(b.kind === 'script'))
  }

  /** For facts of one kind. Half of the metadata's room is left for what other shards take meanwhile. */
  hasRoom(facts: readonly Fact[]): boolean {
    if (facts.some(fact => bytesOf(fact) > ENTRY_BYTES_MAX)) return false
    const growth = facts.reduce((sum, fact) => sum + bytesOf(fact) - bytesOf(this.get(fact)), 0)
    return growth <= 0 || this.bytes[facts[0]!.kind] + growth <= KIND_BYTES_MAX / 2
  }

  /** Returns the topics that have changed: none if the entry is outdated. */
  merge(entry: Entry): Topic[] {
    if (!this.isNews(entry)) return []
    const isFlushed = ({ kind, stamp }: Entry): boolean => kind === 'script' && stamp < entry.stamp
    const flushed = keyOf(entry) === keyOf(FLUSH) ? this.all().filter(isFlushed) : []
    for (const topic of flushed) this.put(topic, undefined)
    this.put(entry, entry)
    assert(
      flushed.every(each => !this.isNews(each)),
      'a flushed script cannot come back',
    )
    return [entry, ...flushed]
  }

  protected versionOf({ stamp }: Entry): string {
    return stamp
  }

  protected replaced(before: Entry | undefined, after: Entry | undefined): void {
    for (const entry of [before, after]) if (entry) this.sum ^= BigInt(`0x${entry.stamp.slice(DIGITS)}`)
    const kind = (before ?? after)?.kind
    if (kind !== undefined) this.bytes[kind] += bytesOf(after) - bytesOf(before)
    const { setting, user, script } = this.bytes
    assert(this.size > 0 || (this.sum === 0n && setting + user + script === 0), 'the sums follow the entries')
  }
}
