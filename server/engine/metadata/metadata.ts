/**
 * Replicated metadata: state that belongs to the data set and is no key (docs/internals/metadata.md). A
 * primary changes it with `set` and `delete`, which log the change; replicas and files bring it back through
 * `apply` and `replace`. No command reaches it unless that command calls these itself.
 *
 * Names and values hold bytes, as Latin-1.
 */
import { assert } from '../../../shared/bytes/assert.ts'
import { sha1Into } from '../../../shared/bytes/sha1.ts'
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { type Change, type Entry, fieldOf, requestOf } from './format.ts'
import { KINDS, type Kind } from './kinds.ts'

/** The most that `set` takes, because every snapshot writes all entries at once. A load takes any size. */
export const ENTRY_BYTES_MAX: number = 16 * 2 ** 20
export const KIND_BYTES_MAX: number = 64 * 2 ** 20
/** What an entry counts for beyond its name and value. */
const OVERHEAD_BYTES = 128
const SHA1_BYTES = 20

/** What the metadata needs of its server. */
interface MetadataHost {
  isReplica(): boolean
  /** Appends a request to the log. */
  log(request: Args): void
  /** Counts a change, from any source but a snapshot, as a write. */
  changed(): void
}

/** `isWhole`: all entries have been replaced. */
type Listener = (names: ReadonlySet<string>, isWhole: boolean) => void

/** The entries of one kind. */
interface Group {
  readonly entries: Map<string, Entry>
  bytes: number
}

function bytesOf(entry: Pick<Entry, 'name' | 'value'> | undefined): number {
  return entry === undefined ? 0 : OVERHEAD_BYTES + entry.name.length + entry.value.length
}

function replacement(entries: readonly Entry[]): Change[] {
  return [{ does: 'CLEAR' }, ...entries.map((entry): Change => ({ ...entry, does: 'SET' }))]
}

export class Metadata {
  /** Set by the engine. */
  host!: MetadataHost
  /** The memory that the entries count for. */
  bytes = 0
  /** While files are loaded that end with the present entries: the kinds on which no change has an effect. */
  isFrozen: ((kind: string) => boolean) | null = null
  private readonly groups = new Map<string, Group>()
  private readonly listeners = new Map<string, Listener[]>()
  private knownDigest: string | null = null

  /** Undefined also for an entry of another version. */
  get(kind: Kind, name: string): string | undefined {
    const entry = this.find(kind, name)
    return entry?.version === KINDS[kind].version ? entry.value : undefined
  }

  /** The names and values that `get` finds, in no certain order. */
  entries(kind: Kind): [name: string, value: string][] {
    const entries = [...(this.groups.get(kind)?.entries.values() ?? [])]
    return entries.filter(each => each.version === KINDS[kind].version).map(each => [each.name, each.value])
  }

  count(kind: Kind): number {
    return this.groups.get(kind)?.entries.size ?? 0
  }

  /** What the entries of a kind would count for with further ones of these names, without their values. */
  bytesWith(kind: Kind, names: readonly string[]): number {
    return names.reduce((sum, name) => sum + bytesOf({ name, value: '' }), this.groups.get(kind)?.bytes ?? 0)
  }

  /** On a primary. Returns null, or the error for a value that is too large; then nothing has changed. */
  set(kind: Kind, name: string, value: string): string | null {
    assert(!this.host.isReplica(), 'only a primary changes metadata')
    if (name.length + value.length > ENTRY_BYTES_MAX) {
      return `ERR An entry of the kind '${kind}' may have at most ${ENTRY_BYTES_MAX} bytes`
    }
    const growth = bytesOf({ name, value }) - bytesOf(this.find(kind, name))
    if (growth > 0 && (this.groups.get(kind)?.bytes ?? 0) + growth > KIND_BYTES_MAX) {
      return `ERR The entries of the kind '${kind}' may have at most ${KIND_BYTES_MAX} bytes together`
    }
    this.write({ does: 'SET', kind, name, version: KINDS[kind].version, value })
    return null
  }

  /** On a primary. Returns whether there was such an entry, of any version. */
  delete(kind: Kind, name: string): boolean {
    assert(!this.host.isReplica(), 'only a primary changes metadata')
    if (this.find(kind, name) === undefined) return false
    this.write({ does: 'DEL', kind, name })
    return true
  }

  /**
   * Calls `listener` with the names of entries that have been written or deleted, whatever the cause; after
   * a snapshot, with all old and new ones. That may be in the middle of a command or a load, and on a
   * replica, so a listener neither logs nor changes keys.
   */
  listen(kind: Kind, listener: Listener): void {
    this.listeners.set(kind, [...(this.listeners.get(kind) ?? []), listener])
  }

  /** The node has left its shard, or has given up the shard's keys: deletes the entries that speak of it. */
  forgetShard(): void {
    for (const { kind, name } of this.all()) {
      if (Object.hasOwn(KINDS, kind) && KINDS[kind as Kind].isOfShard) this.write({ does: 'DEL', kind, name })
    }
  }

  // For snapshots, loads and the primary's stream -----------------------------------------------------------

  /** Entries of all kinds and versions. */
  all(): Entry[] {
    return [...this.groups.values()].flatMap(({ entries }) => [...entries.values()])
  }

  /** Makes the changes of one command or transaction of the log. */
  apply(changes: readonly Change[]): void {
    this.host.changed()
    this.change(changes)
  }

  /** Takes the entries of a snapshot in place of ours. */
  replace(entries: readonly Entry[]): void {
    this.change(replacement(entries))
  }

  /** The requests that give a reader of the log our entries, whatever it has. They form one transaction. */
  restatement(): Args[] {
    return replacement(this.all()).map(requestOf)
  }

  /** 40 hex digits that depend on all entries, and not on their order. */
  digest(): string {
    if (this.knownDigest !== null) return this.knownDigest
    const [sum, one] = [Buffer.alloc(SHA1_BYTES), Buffer.alloc(SHA1_BYTES)]
    for (const entry of this.all()) {
      sha1Into(one, 0, latin1Bytes(fieldOf(entry)))
      for (let i = 0; i < SHA1_BYTES; i++) sum[i]! ^= one[i]!
    }
    return (this.knownDigest = sum.toString('hex'))
  }

  private find(kind: string, name: string): Entry | undefined {
    return this.groups.get(kind)?.entries.get(name)
  }

  /** A replica's log is its primary's stream, and takes nothing else. */
  private write(change: Change): void {
    this.host.log(requestOf(change))
    this.apply([change])
  }

  private change(changes: readonly Change[]): void {
    const touched = new Map<string, Set<string>>()
    const put = (kind: string, name: string, entry: Entry | undefined): void => {
      if (this.isFrozen?.(kind)) return
      touched.set(kind, (touched.get(kind) ?? new Set<string>()).add(name))
      this.put(kind, name, entry)
    }
    for (const change of changes) {
      if (change.does === 'CLEAR') for (const { kind, name } of this.all()) put(kind, name, undefined)
      else put(change.kind, change.name, change.does === 'SET' ? change : undefined)
    }
    this.knownDigest = null
    for (const [kind, names] of touched)
      for (const listener of this.listeners.get(kind) ?? []) listener(names, changes[0]!.does === 'CLEAR')
  }

  private put(kind: string, name: string, entry: Entry | undefined): void {
    const group = this.groups.get(kind) ?? { entries: new Map<string, Entry>(), bytes: 0 }
    const growth = bytesOf(entry) - bytesOf(group.entries.get(name))
    group.bytes += growth
    this.bytes += growth
    if (entry === undefined) group.entries.delete(name)
    else group.entries.set(name, entry)
    if (group.entries.size === 0) this.groups.delete(kind)
    else this.groups.set(kind, group)
  }
}
