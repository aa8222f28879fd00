/** The latest entry about each topic. Ledgers that have merged the same entries, in any order, are equal. */
import { ENTRY_BYTES_MAX, KIND_BYTES_MAX } from '../engine/metadata/metadata.ts'
import { DIGITS, type Entry, type Fact, FLUSH, keyOf, type Topic } from './entry.ts'

/** More than an entry takes in the metadata beyond its name and value. */
const OVERHEAD_BYTES = 200

export function bytesOf(fact: Fact | undefined): number {
  return fact === undefined ? 0 : OVERHEAD_BYTES + fact.name.length + fact.value.length
}

export class Ledger {
  private readonly byKey = new Map<string, Entry>()
  private readonly bytes = { setting: 0, user: 0, script: 0 }
  private sum = 0n

  get size(): number {
    return this.byKey.size
  }

  get digest(): string {
    return this.sum.toString(16)
  }

  get(topic: Topic): Entry | undefined {
    return this.byKey.get(keyOf(topic))
  }

  all(): Entry[] {
    return [...this.byKey.values()]
  }

  /** The stamp that an entry about this topic has to exceed. */
  floor(topic: Topic): string {
    return (this.get(topic) ?? (topic.kind === 'script' ? this.get(FLUSH) : undefined))?.stamp ?? ''
  }

  /** For facts of one kind. Half of the metadata's room is left for what other shards take meanwhile. */
  hasRoom(facts: readonly Fact[]): boolean {
    if (facts.some(fact => bytesOf(fact) > ENTRY_BYTES_MAX)) return false
    const growth = facts.reduce((sum, fact) => sum + bytesOf(fact) - bytesOf(this.get(fact)), 0)
    return growth <= 0 || this.bytes[facts[0]!.kind] + growth <= KIND_BYTES_MAX / 2
  }

  /** Returns the topics that have changed: none if the entry is outdated. */
  merge(entry: Entry): Topic[] {
    if (entry.stamp <= this.floor(entry)) return []
    const isFlushed = ({ kind, stamp }: Entry): boolean => kind === 'script' && stamp < entry.stamp
    const changed = [entry, ...(keyOf(entry) === keyOf(FLUSH) ? this.all().filter(isFlushed) : [])]
    for (const topic of changed) this.remove(topic)
    this.byKey.set(keyOf(entry), entry)
    this.count(entry, 1)
    return changed
  }

  remove(topic: Topic): void {
    const entry = this.get(topic)
    if (this.byKey.delete(keyOf(topic))) this.count(entry!, -1)
  }

  private count(entry: Entry, sign: 1 | -1): void {
    this.bytes[entry.kind] += sign * bytesOf(entry)
    this.sum ^= BigInt(`0x${entry.stamp.slice(DIGITS)}`)
  }
}
