/**
 * Brings a primary's entries to the other primaries of its cluster: a new one at once, and each second
 * whatever one of them lacks (anti-entropy). A shard without entries sends nothing.
 */
import type { Cluster } from '../cluster/cluster.ts'
import { type ClusterNode, NodeFlag } from '../cluster/cluster-node.ts'
import type { Local } from '../peers/local.ts'
import { flag, type Schema } from '../peers/schema.ts'
import { shown } from '../replication/handshake.ts'
import { type Entry, keyOf, pairsOf, text } from './entry.ts'
import { bytesOf, type Ledger } from './ledger.ts'
import { NO_ANSWER, NOT_SHARING, type Peers } from './peers.ts'

/** The stamps by key; true if the digests are equal. */
export type Index = true | [key: string, stamp: string][]

const INDEX: Schema = value => value === true || pairsOf(text)(value)
const ROUND_MS = 1000
/** The longest that a command waits for other shards. */
const SPREAD_MS = 1000
const BATCH_BYTES = 256 * 1024

interface Contact {
  /** Monotonic ms; infinite during a round. */
  dueAt: number
  /** Of the last request. Commands do not wait for such a node. */
  failure: string | null
}

export class OtherShards {
  private readonly parts: Local
  private readonly cluster: Cluster
  private readonly ledger: Ledger
  private readonly peers: Peers
  private readonly contacts = new WeakMap<ClusterNode, Contact>()

  constructor(parts: Local, cluster: Cluster, ledger: Ledger, peers: Peers) {
    this.parts = parts
    this.cluster = cluster
    this.ledger = ledger
    this.peers = peers
  }

  /** Calls `done`, possibly at once, when the primaries that answer have the entries. */
  spread(entries: readonly Entry[], done: () => void): void {
    const left = new Set(this.primaries().filter(node => this.contact(node).failure === null))
    if (left.size === 0) return done()
    const end = (node: ClusterNode, failure: string | null): void => {
      if (!left.delete(node)) return
      this.note(node, failure)
      if (left.size === 0) done()
    }
    for (const node of [...left]) this.send(node, [...entries], failure => end(node, failure))
    this.parts.after(SPREAD_MS, () => {
      for (const node of [...left]) end(node, NO_ANSWER)
    })
  }

  cron(): void {
    const { replication, server, now } = this.parts
    if (replication.isReplica() || server.loading || this.ledger.size === 0) return
    for (const node of this.primaries()) if (this.contact(node).dueAt <= now()) this.round(node)
  }

  private primaries(): ClusterNode[] {
    const absent = NodeFlag.handshake | NodeFlag.noAddress | NodeFlag.pfail
    return this.cluster.state.peers().filter(node => node.isPrimary && node.ip !== '' && !node.has(absent))
  }

  private contact(node: ClusterNode): Contact {
    return this.contacts.getOrInsertComputed(node, () => ({ dueAt: 0, failure: null }))
  }

  private round(node: ClusterNode): void {
    const { peers, ledger } = this
    const contact = this.contact(node)
    const end = (failure: string | null): void => {
      contact.dueAt = this.parts.now() + ROUND_MS
      this.note(node, failure)
    }
    contact.dueAt = Infinity
    peers.ask<Index>(peers.addressOf(node), 'INDEX', ledger.digest, INDEX, answer => {
      if ('error' in answer) return end(answer.error)
      if (answer.value === true) return end(null)
      const theirs = new Map(answer.value)
      const lacking = ledger.all().filter(entry => entry.stamp > (theirs.get(keyOf(entry)) ?? ''))
      // Passwords do not wait behind scripts.
      lacking.sort((a, b) => Number(a.kind === 'script') - Number(b.kind === 'script'))
      this.send(node, lacking, end)
    })
  }

  private send(node: ClusterNode, left: Entry[], done: (failure: string | null) => void): void {
    if (left.length === 0) return done(null)
    let count = 0
    for (let bytes = 0; count < left.length && bytes < BATCH_BYTES; count++) bytes += bytesOf(left[count])
    this.peers.ask(this.peers.addressOf(node), 'MERGE', left.splice(0, count), flag, answer =>
      'error' in answer ? done(answer.error) : this.send(node, left, done),
    )
  }

  /** The bus reports nodes that are down; only a refusal that will last is logged here. */
  private note(node: ClusterNode, failure: string | null): void {
    const contact = this.contact(node)
    if (failure !== null && failure !== contact.failure && /^(ERR|NOAUTH|NOPERM)/.test(failure)) {
      const why = failure.startsWith(NOT_SHARING) ? "it lacks 'shared-config yes'" : shown(failure)
      const { host, port } = this.peers.addressOf(node)
      this.parts.server.logger.warning(`Shared config: the primary ${host}:${port} takes no changes: ${why}`)
    }
    contact.failure = failure
  }
}
