/**
 * Brings a primary's entries to the other primaries of its cluster: a change at once, and each second
 * whatever one of them lacks, which reaches a shard that was down or is new. An empty map sends nothing.
 */

import { assert } from '../../shared/bytes/assert.ts'
import type { Cluster } from '../cluster/cluster.ts'
import type { ClusterNode } from '../cluster/cluster-node.ts'
import { NO_ANSWER } from '../peers/links.ts'
import type { Local } from '../peers/local.ts'
import { type Answer, isRefusal, type Peers } from '../peers/peers.ts'
import { shown } from '../replication/handshake.ts'
import { type Done, NEW_PRIMARY } from './forwarding.ts'
import { stampOf } from './stamp.ts'
import { keyOf, type Stamped, type StampedMap, type Versions } from './stamped-map.ts'

const ROUND_MS = 1000
/** The longest that a command waits for the other shards, for each of its two attempts. */
const SPREAD_MS = 1000
const BATCH_BYTES = 256 * 1024
const ENTRY_OVERHEAD_BYTES = 200

/** What differs between the catalogs. */
export interface Codec<Entry extends Stamped> {
  readonly map: StampedMap<Entry>
  readonly peers: Pick<Peers<never>, 'isDown' | 'nameOf' | 'reasonOf'>
  /** Whether commands leave a primary to the next round if its last request has failed. */
  readonly skipsFailed: boolean
  /** Takes entries into the map and the log. */
  merge(entries: readonly Entry[]): void
  askVersions(node: ClusterNode, digest: string, answered: (answer: Answer<Versions>) => void): void
  /** The answer has the node's stamps for at least those entries that it overrules. */
  askMerge(node: ClusterNode, entries: Entry[], answered: (answer: Answer<Stamped[]>) => void): void
  /** Begins the warning about a primary that refuses us. */
  refusedBy(name: string): string
}

interface Contact {
  /** Monotonic ms; infinite during a round. */
  dueAt: number
  /** Of the last request. */
  failure: string | null
}

/** By key, the greatest stamp that other shards have. */
type Rivals = Map<string, string>

export class AntiEntropy<Entry extends Stamped> {
  private readonly local: Local
  private readonly cluster: Cluster | null
  private readonly codec: Codec<Entry>
  private readonly contacts = new WeakMap<ClusterNode, Contact>()

  constructor(local: Local, cluster: Cluster | null, codec: Codec<Entry>) {
    this.local = local
    this.cluster = cluster
    this.codec = codec
  }

  /**
   * Calls `done`, possibly at once, when the primaries that answer have the entries.
   *
   * A shard whose clock is ahead may have stamped an earlier change that has not reached us. It would undo
   * ours, so ours is stamped again, once.
   */
  spread(entries: readonly Entry[], done: Done = () => {}, skipsFailed = this.codec.skipsFailed): void {
    const { state } = this.local.server.keyspace
    const followed = state.primariesFollowed
    const own = [...new Map(entries.map(entry => [keyOf(entry), entry])).values()]
    // The commit offset of another primary says nothing about this change.
    const end = (): void => done(state.primariesFollowed === followed ? null : NEW_PRIMARY)
    this.sendToAll(own, skipsFailed, rivals => this.sendToAll(this.restamp(own, rivals), skipsFailed, end))
  }

  cron(): void {
    const { server, now } = this.local
    if (server.keyspace.state.isReplica || server.loading || this.codec.map.size === 0) return
    for (const node of this.primaries()) if (this.contact(node).dueAt <= now()) this.round(node)
  }

  private primaries(): ClusterNode[] {
    return this.cluster?.state.peers().filter(node => node.isPrimary && !this.codec.peers.isDown(node)) ?? []
  }

  private contact(node: ClusterNode): Contact {
    return this.contacts.getOrInsertComputed(node, () => ({ dueAt: 0, failure: null }))
  }

  /** Except those that a newer change has replaced here meanwhile. */
  private restamp(own: readonly Entry[], rivals: Rivals): Entry[] {
    const { codec, local } = this
    if (!local.server.authority.may('append-setting')) return []
    const again = own.flatMap(entry => {
      const [present, rival = ''] = [codec.map.get(entry), rivals.get(keyOf(entry))]
      if (rival <= entry.stamp || present?.stamp !== entry.stamp) return []
      return { ...present, stamp: stampOf(0, local.server.random, rival) }
    })
    if (again.length > 0) codec.merge(again)
    return again
  }

  private sendToAll(entries: readonly Entry[], skipsFailed: boolean, done: (rivals: Rivals) => void): void {
    const isAwaited = (node: ClusterNode): boolean => !skipsFailed || this.contact(node).failure === null
    const left = new Set(entries.length === 0 ? [] : this.primaries().filter(isAwaited))
    const rivals: Rivals = new Map()
    if (left.size === 0) return done(rivals)
    const end = (node: ClusterNode, failure: string | null): void => {
      if (!left.delete(node)) return
      this.note(node, failure)
      if (left.size === 0) done(rivals)
    }
    for (const node of [...left]) this.send(node, [...entries], rivals, failure => end(node, failure))
    this.local.after(SPREAD_MS, () => {
      for (const node of [...left]) end(node, NO_ANSWER)
    })
  }

  private round(node: ClusterNode): void {
    const { map } = this.codec
    const contact = this.contact(node)
    const end = (failure: string | null): void => {
      assert(contact.dueAt === Infinity, 'a node is in one round at a time, which ends once')
      contact.dueAt = this.local.now() + ROUND_MS
      this.note(node, failure)
    }
    contact.dueAt = Infinity
    this.codec.askVersions(node, map.digest, answer => {
      if ('error' in answer) end(answer.error)
      else this.send(node, answer.value === true ? [] : map.newerThan(new Map(answer.value)), new Map(), end)
    })
  }

  private send(node: ClusterNode, left: Entry[], rivals: Rivals, done: Done): void {
    if (left.length === 0) return done(null)
    let count = 0
    for (let bytes = 0; count < left.length && bytes < BATCH_BYTES; count++)
      bytes += ENTRY_OVERHEAD_BYTES + left[count]!.name.length + (left[count]!.value?.length ?? 0)
    this.codec.askMerge(node, left.splice(0, count), answer => {
      if ('error' in answer) return done(answer.error)
      for (const rival of answer.value)
        if (rival.stamp > (rivals.get(keyOf(rival)) ?? '')) rivals.set(keyOf(rival), rival.stamp)
      this.send(node, left, rivals, done)
    })
  }

  /** The bus reports nodes that are down; only a refusal that will last is logged here. */
  private note(node: ClusterNode, failure: string | null): void {
    const { peers, refusedBy } = this.codec
    const contact = this.contact(node)
    if (failure !== null && failure !== contact.failure && (isRefusal(failure) || failure.startsWith('ERR')))
      this.local.server.logger.warning(`${refusedBy(peers.nameOf(node))}: ${shown(peers.reasonOf(failure))}`)
    contact.failure = failure
  }
}
