/**
 * The definitions of indexes and aliases as last-writer-wins registers. The values are the metadata that a
 * single server has too. Beside each, the kind `index-stamp` has the stamp of its last change, which outlives
 * a drop. So nothing is kept outside the metadata, and a promoted replica goes on where its primary stopped.
 */
import { createHash } from 'node:crypto'
import type { Topology } from '../../cluster/topology.ts'
import type { Engine } from '../../engine/engine.ts'
import type { Server } from '../../engine/server.ts'
import { DIGITS, stampOf, timeOf } from '../../shared-config/entry.ts'
import { partsOf, store } from '../stored.ts'
import { type Change, DEFINITION_KINDS } from './protocol.ts'

const UNSTAMPED = '0'.repeat(2 * DIGITS)
/** A drop is remembered for so long. A shard that was away for longer brings the index back. */
const DROP_MS = 30 * 86_400_000

type Topic = Pick<Change, 'kind' | 'name'>

export function keyOf({ kind, name }: Topic): string {
  return `${kind} ${name}`
}

function topicOf(key: string): Topic {
  const blank = key.indexOf(' ')
  return { kind: key.slice(0, blank) as Change['kind'], name: key.slice(blank + 1) }
}

function digestOf(text: string): string {
  return createHash('sha1').update(text, 'latin1').digest('hex')
}

/** The greater wins. With equal stamps, an index that is there wins against one that is not. */
export function versionOf({ stamp, value }: Change): string {
  return value === null ? stamp : stamp + digestOf(value)
}

export class Register {
  private readonly engine: Engine
  private readonly server: Server
  private readonly topology: Topology
  private readonly unstamped: Map<string, number>
  private known: { versions: Map<string, string>; digest: string } | null = null
  private readonly origins = new Map<string, string>()

  /** `unstamped` is told of the definitions that this primary changes, with the wall-clock ms. */
  constructor(engine: Engine, topology: Topology, unstamped: Map<string, number>) {
    this.engine = engine
    this.server = engine.server
    this.topology = topology
    this.unstamped = unstamped
    for (const kind of [...DEFINITION_KINDS, 'index-stamp'] as const) {
      this.server.metadata.listen(kind, () => {
        this.known = null
        this.origins.clear()
      })
    }
  }

  /** Whether this node may add to the log by itself. */
  get mayLog(): boolean {
    const { keyspace, loading, pauses } = this.server
    return !keyspace.state.isReplica && !loading && !pauses.frozen && pauses.until === 0
  }

  /** By `keyOf`. */
  get versions(): ReadonlyMap<string, string> {
    return this.summary.versions
  }

  get digest(): string {
    return this.summary.digest
  }

  get(key: string): Change {
    const { metadata } = this.server
    const { kind, name } = topicOf(key)
    return {
      kind,
      name,
      value: metadata.get(kind, name) ?? null,
      stamp: metadata.get('index-stamp', key) ?? UNSTAMPED,
    }
  }

  /**
   * The same on two nodes whose indexes of this name come from equal FT.CREATE, whatever FT.ALTER has added.
   */
  originOf(index: string): string {
    return this.origins.getOrInsertComputed(index, () =>
      digestOf(JSON.stringify(partsOf(this.server.metadata.get('index', index)!)[0])),
    )
  }

  /** Runs a command, and stamps what it has changed. */
  record(command: () => void): Change[] {
    return this.together(() => {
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

  /** Takes those that are later than ours. Returns our own that are later, and have other values. */
  merge(changes: readonly Change[]): Change[] {
    return this.together(() => {
      this.stampFlush()
      const later: Change[] = []
      for (const change of changes) {
        const ours = this.get(keyOf(change))
        if (versionOf(change) > versionOf(ours)) this.write(change)
        else if (ours.value !== change.value) later.push(ours)
      }
      return later
    })
  }

  /** Makes a change of ours again, after that of another shard. Null if we have a newer one meanwhile. */
  overrule(ours: Change, theirs: Change): Change | null {
    if (!this.mayLog || this.get(keyOf(ours)).stamp !== ours.stamp) return null
    return this.stamp(keyOf(ours), 0, theirs.stamp)
  }

  forgetOldDrops(): void {
    const { metadata, parts } = this.server
    for (const [key, stamp] of metadata.entries('index-stamp'))
      if (timeOf(stamp) + DROP_MS < parts.clock.wallMs() && this.get(key).value === null)
        metadata.delete('index-stamp', key)
  }

  private get summary(): NonNullable<Register['known']> {
    if (this.known !== null) return this.known
    const { metadata } = this.server
    const keys = [
      ...DEFINITION_KINDS.flatMap(kind => metadata.entries(kind).map(([name]) => keyOf({ kind, name }))),
      ...metadata.entries('index-stamp').map(([key]) => key),
    ]
    const versions = new Map([...new Set(keys)].sort().map(key => [key, versionOf(this.get(key))]))
    return (this.known = { versions, digest: digestOf(JSON.stringify([...versions])) })
  }

  private stampAll(): Change[] {
    return [...this.unstamped].map(([key, ms]) => this.stamp(key, ms, this.get(key).stamp))
  }

  /** Later than what it replaces, whatever the clocks say. */
  private stamp(key: string, ms: number, replaced: string): Change {
    const stamp = stampOf(Math.max(ms, timeOf(replaced) + 1), this.server.random.hex(DIGITS), replaced)
    const change = { ...this.get(key), stamp }
    this.write(change)
    return change
  }

  private write(change: Change): void {
    const { kind, name, value, stamp } = change
    const { server } = this
    if (value !== (server.metadata.get(kind, name) ?? null)) store(server, kind, name, value)
    this.unstamped.delete(keyOf(change))
    const error = server.metadata.set('index-stamp', keyOf(change), stamp)
    if (error !== null) server.logger.warning(`Search: other shards may miss a change of '${name}': ${error}`)
  }

  /** A value and its stamp are one transaction of the log. */
  private together<Result>(work: () => Result): Result {
    const { propagation } = this.engine
    const { clients, replicationLog } = this.server
    if (propagation.inTransaction) return work()
    propagation.begin()
    try {
      return work()
    } finally {
      propagation.commit()
      if (clients.current !== null && replicationLog.active) clients.current.logged = replicationLog.end
    }
  }
}
