/**
 * Brings a primary's definitions to the other primaries: a change at once, and each second whatever one of
 * them lacks (anti-entropy), which reaches a shard that was down or is new.
 */
import type { Cluster } from '../../cluster/cluster.ts'
import type { ClusterNode } from '../../cluster/cluster-node.ts'
import type { Local } from '../../peers/local.ts'
import { shown } from '../../replication/handshake.ts'
import { isDown, isRefusal, type Links, reasonOf } from './links.ts'
import type { Change } from './protocol.ts'
import { keyOf, type Register } from './register.ts'

const ROUND_MS = 1000
/** The longest that a command waits for the other shards, for each of its two attempts. */
const SPREAD_MS = 1000
const BATCH_BYTES = 256 * 1024
const CHANGE_BYTES = 100

interface Contact {
  /** Monotonic ms; infinite during a round. */
  dueAt: number
  /** The last one that was logged. */
  refusal: string | null
}

export class Spreading {
  private readonly node: Local
  private readonly cluster: Cluster
  private readonly register: Register
  private readonly links: Links
  private readonly contacts = new WeakMap<ClusterNode, Contact>()
  private cleanedAt = Number.NEGATIVE_INFINITY

  constructor(node: Local, cluster: Cluster, register: Register, links: Links) {
    this.node = node
    this.cluster = cluster
    this.register = register
    this.links = links
  }

  /**
   * Calls `done`, possibly at once, when the primaries that answer have the changes.
   *
   * A shard whose clock is ahead may have stamped an earlier change that has not reached us, such as the drop
   * by a FLUSHALL just before our FT.CREATE. It would undo ours, so ours is stamped again, once.
   */
  spread(changes: readonly Change[], done: () => void = () => {}): void {
    const own = new Map(changes.map(change => [keyOf(change), change]))
    this.sendToAll([...own.values()], later => {
      const latest = new Map(
        later.toSorted((a, b) => (a.stamp < b.stamp ? -1 : 1)).map(each => [keyOf(each), each]),
      )
      const again = [...own].flatMap(
        ([key, ours]) => (latest.has(key) && this.register.overrule(ours, latest.get(key)!)) || [],
      )
      this.sendToAll(again, done)
    })
  }

  cron(): void {
    const { register } = this
    const now = this.node.now()
    if (!register.mayLog) return
    this.spread(register.stampFlush())
    if (now >= this.cleanedAt + 60 * ROUND_MS) {
      this.cleanedAt = now
      register.forgetOldDrops()
    }
    if (register.versions.size === 0) return
    for (const node of this.primaries()) if (this.contact(node).dueAt <= now) this.round(node)
  }

  private primaries(): ClusterNode[] {
    return this.cluster.state.peers().filter(node => node.isPrimary && !isDown(node))
  }

  private contact(node: ClusterNode): Contact {
    return this.contacts.getOrInsertComputed(node, () => ({ dueAt: 0, refusal: null }))
  }

  private sendToAll(changes: readonly Change[], done: (later: Change[]) => void): void {
    const left = new Set(changes.length === 0 ? [] : this.primaries())
    const later: Change[] = []
    if (left.size === 0) return done(later)
    const end = (node: ClusterNode): void => {
      if (left.delete(node) && left.size === 0) done(later)
    }
    for (const node of [...left]) this.send(node, [...changes], later, () => end(node))
    this.node.after(SPREAD_MS, () => [...left].forEach(end))
  }

  private round(node: ClusterNode): void {
    const { register } = this
    const contact = this.contact(node)
    const end = (): void => {
      contact.dueAt = this.node.now() + ROUND_MS
    }
    contact.dueAt = Infinity
    this.links.ask<true | [string, string][]>(node, 'VERSIONS', register.digest, answer => {
      this.note(node, 'error' in answer ? answer.error : null)
      if ('error' in answer || answer.value === true) return end()
      const theirs = new Map(answer.value)
      const lacking = [...register.versions].filter(([key, version]) => version > (theirs.get(key) ?? ''))
      this.send(
        node,
        lacking.map(([key]) => register.get(key)),
        [],
        end,
      )
    })
  }

  /** Adds the changes that overrule ours to `later`. */
  private send(node: ClusterNode, left: Change[], later: Change[], done: () => void): void {
    if (left.length === 0) return done()
    let count = 0
    for (let bytes = 0; count < left.length && bytes < BATCH_BYTES; count++)
      bytes += CHANGE_BYTES + (left[count]!.value?.length ?? 0)
    this.links.ask<Change[]>(node, 'MERGE', left.splice(0, count), answer => {
      if ('error' in answer) return done()
      later.push(...answer.value)
      this.send(node, left, later, done)
    })
  }

  /** The bus reports nodes that are down; only a refusal that will last is logged here. */
  private note(node: ClusterNode, error: string | null): void {
    const contact = this.contact(node)
    const refusal = error !== null && isRefusal(error) ? error : null
    if (refusal !== null && refusal !== contact.refusal) {
      const why = shown(reasonOf(refusal))
      this.node.server.logger.warning(
        `Search: the primary ${this.links.nameOf(node)} takes no indexes: ${why}`,
      )
    }
    contact.refusal = refusal
  }
}
