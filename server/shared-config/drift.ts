/**
 * The users and shared directives in which this server differs from its primary, with or without
 * `shared-config`. A primary of a cluster compares itself with the owner of the first slot.
 *
 * The servers compare, and not Prometheus, because a digest of a user in the metrics would let their readers
 * test passwords. They do so only while somebody reads the result.
 */
import { comparable } from '../../shared/acl/words.ts'
import type { Cluster } from '../cluster/cluster.ts'
import type { Server } from '../engine/server.ts'
import { type Peer, type Peers, UNKNOWN_VERB } from '../peers/peers.ts'
import type { Replication } from '../replication/replication.ts'
import { keyOf, type SharedKind, type Topic, topicOf } from './entry.ts'
import { digestOf, valuesInForce } from './in-force.ts'
import type { Verb } from './protocol.ts'

export type Digests = [key: string, digest: string][]

const AGAIN_MS = 10_000
/** Each request is an error in the statistics of a server that does not know it. */
const AFTER_REFUSAL_MS = 600_000
/** Each is a series in Prometheus. */
const DIFFERENCES_MAX = 100
const LOGIN: Topic = { kind: 'setting', name: 'masterauth' }

function digestsOf(server: Server): Digests {
  const values = valuesInForce(server)
  for (const user of server.host.users.snapshot().values()) {
    const key = keyOf({ kind: 'user', name: user.name })
    values.set(key, comparable(user.line(false)))
  }
  values.set(keyOf({ kind: 'setting', name: 'shared-config' }), server.store.text('shared-config'))
  return [...values].map(([key, value]) => [key, digestOf(value)])
}

/** The keys of the topics. A directive that only one of two releases shares is no difference. */
export function differencesFrom(server: Server, digests: Digests): string[] {
  const [ours, theirs] = [new Map(digestsOf(server)), new Map(digests)]
  return [...new Set([...ours.keys(), ...theirs.keys()])]
    .filter(key => ours.get(key) !== theirs.get(key))
    .filter(key => topicOf(key).kind === 'user' || (ours.has(key) && theirs.has(key)))
    .slice(0, DIFFERENCES_MAX)
}

export class Drift {
  private readonly replication: Replication
  private readonly cluster: Cluster | null
  private readonly peers: Peers<Verb>
  private found: Topic[] = []
  private isWanted = false
  private dueAt = 0

  constructor(replication: Replication, cluster: Cluster | null, peers: Peers<Verb>) {
    this.replication = replication
    this.cluster = cluster
    this.peers = peers
  }

  /** Those of the last comparison; asks for the next. */
  differences(): readonly Topic[] {
    this.isWanted = true
    return this.found
  }

  cron(): void {
    const { server, wiring } = this.replication
    if (!this.isWanted || server.loading || wiring.monotonicMs() < this.dueAt) return
    this.isWanted = false
    const model = this.model()
    if (model === null) {
      this.found = []
      return
    }
    this.dueAt = Infinity
    this.peers.ask<string[]>(model, 'COMPARE', digestsOf(server), answer => {
      const isUnknown = 'error' in answer && answer.error.startsWith(UNKNOWN_VERB)
      this.dueAt = wiring.monotonicMs() + (isUnknown ? AFTER_REFUSAL_MS : AGAIN_MS)
      if ('value' in answer)
        this.found = [...new Set(answer.value)].slice(0, DIFFERENCES_MAX).map(topicOf<SharedKind>)
      // A password that was set only there keeps us out, while the stream still flows.
      else this.found = /^NOAUTH|unauthenticated/.test(answer.error) ? [LOGIN] : []
    })
  }

  private model(): Peer | null {
    const { replication, cluster } = this
    const { host, port } = replication.link
    if (replication.isReplica()) return replication.linkUp() ? { host, port } : null
    const first = cluster?.ranges()[0]?.owner
    return first === undefined || first === cluster!.topology.myself ? null : first
  }
}
