/**
 * The catalog's map for what search stores. It mirrors the metadata: the values are those that a single
 * server has too, and the kind `index-stamp` has the stamp of each last change, which outlives a drop. So a
 * promoted replica goes on where its primary stopped.
 */
import { createHash } from 'node:crypto'
import { assert } from '../../../shared/bytes/assert.ts'
import { logTogether } from '../../catalog/logging.ts'
import { DIGITS, DROP_MS, stampOf, timeOf } from '../../catalog/stamp.ts'
import { keyOf, StampedMap, type Topic, topicOf } from '../../catalog/stamped-map.ts'
import type { Topology } from '../../cluster/topology.ts'
import type { Local } from '../../peers/local.ts'
import { partsOf, SEARCH_KINDS, store } from '../stored.ts'
import type { Change } from './protocol.ts'

const UNSTAMPED = '0'.repeat(2 * DIGITS)

function digestOf(text: string): string {
  return createHash('sha1').update(text, 'latin1').digest('hex')
}

const EMPTY_DIGEST = digestOf('')

export class Register extends StampedMap<Change> {
  private readonly local: Local
  private readonly topology: Topology
  private readonly unstamped: Map<string, number>
  private readonly origins = new Map<string, string>()
  /** The versions of indexes and aliases. Words are too many to sort: their digests are combined by XOR. */
  private readonly definitions = new Map<string, string>()
  private wordsDigest = 0n
  private knownDigest: string | null = null

  /** `unstamped` is told of the definitions that this primary changes, with the wall-clock ms. */
  constructor(local: Local, topology: Topology, unstamped: Map<string, number>) {
    super()
    this.local = local
    this.topology = topology
    this.unstamped = unstamped
    const { metadata } = local.server
    for (const kind of [...SEARCH_KINDS, 'index-stamp'] as const) {
      const mirror = (name: string): void =>
        this.mirror(kind === 'index-stamp' ? name : keyOf({ kind, name }))
      for (const [name] of metadata.entries(kind)) mirror(name)
      metadata.listen(kind, names => names.forEach(mirror))
    }
  }

  get digest(): string {
    this.knownDigest ??= digestOf(JSON.stringify([...this.definitions].sort(([a], [b]) => (a < b ? -1 : 1))))
    return this.wordsDigest === 0n ? this.knownDigest : digestOf(this.knownDigest + this.wordsDigest)
  }

  override floor(topic: Topic): string {
    return super.floor(topic) || UNSTAMPED
  }

  /**
   * The same on two nodes whose indexes of this name come from equal FT.CREATE, whatever FT.ALTER has added.
   */
  originOf(index: string): string {
    return this.origins.getOrInsertComputed(index, () =>
      digestOf(JSON.stringify(partsOf(this.local.server.metadata.get('index', index)!)[0])),
    )
  }

  /** Runs a command, and stamps what it has changed. */
  record(command: () => void): Change[] {
    return logTogether(this.local, () => {
      const flushed = this.stampFlush()
      command()
      return [...flushed, ...this.stampAll()]
    })
  }

  /**
   * FLUSHALL has dropped the indexes, and knows nothing of stamps. On a node without slots that only prepares
   * the node for its next use: there it gets no stamp, and the indexes come back from the other shards.
   */
  stampFlush(): Change[] {
    if (this.topology.myself.slotCount === 0) this.unstamped.clear()
    return this.stampAll()
  }

  /** Takes those that are later than ours. Returns our own that overrule the others. */
  merge(changes: readonly Change[]): Change[] {
    return logTogether(this.local, () => {
      this.stampFlush()
      for (const change of changes) if (this.isNews(change)) this.write(change)
      return changes.flatMap(change => (this.overrules(change) && this.get(change)) || [])
    })
  }

  forgetOldDrops(): void {
    const { metadata, parts } = this.local.server
    for (const change of this.all())
      if (change.value === null && timeOf(change.stamp) + DROP_MS < parts.clock.wallMs())
        metadata.delete('index-stamp', keyOf(change))
  }

  /** With equal stamps, an index that is there wins against one that is not. */
  protected versionOf({ stamp, value }: Change): string {
    return value === null ? stamp : stamp + (value === '' ? EMPTY_DIGEST : digestOf(value))
  }

  protected replaced(before: Change | undefined, after: Change | undefined): void {
    if (before !== undefined) this.count(before, false)
    if (after !== undefined) this.count(after, true)
  }

  private count(change: Change, isIn: boolean): void {
    const [key, version] = [keyOf(change), this.versionOf(change)]
    if (change.kind === 'index-synonym' || change.kind === 'dictionary-word') {
      this.wordsDigest ^= BigInt(`0x${digestOf(key + version)}`)
      return
    }
    if (isIn) this.definitions.set(key, version)
    else this.definitions.delete(key)
    this.knownDigest = null
    this.origins.clear()
  }

  /** A file may hold anything: a stamp that is malformed, or of an unknown kind, counts as none. */
  private mirror(key: string): void {
    const { metadata } = this.local.server
    const topic = topicOf<Change['kind']>(key)
    if (!SEARCH_KINDS.includes(topic.kind)) return
    const value = metadata.get(topic.kind, topic.name) ?? null
    const stamp = metadata.get('index-stamp', keyOf(topic))?.match(/^[0-9a-f]{24}$/)?.[0]
    this.put(topic, value === null && !stamp ? undefined : { ...topic, value, stamp: stamp ?? UNSTAMPED })
  }

  private stampAll(): Change[] {
    return [...this.unstamped].map(([key, ms]) => {
      const topic = topicOf<Change['kind']>(key)
      const stamp = stampOf(ms, this.local.server.random, this.floor(topic))
      return this.write({ ...topic, value: this.get(topic)?.value ?? null, stamp })
    })
  }

  private write(change: Change): Change {
    const { kind, name, value, stamp } = change
    const { server } = this.local
    if (value !== (this.get(change)?.value ?? null)) store(server, kind, name, value)
    this.unstamped.delete(keyOf(change))
    const error = server.metadata.set('index-stamp', keyOf(change), stamp)
    if (error !== null) server.logger.warning(`Search: other shards may miss a change of '${name}': ${error}`)
    else assert(this.versions.get(keyOf(change)) === this.versionOf(change), 'the map mirrors the metadata')
    return change
  }
}
