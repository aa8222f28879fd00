/**
 * Which servers a sync set can be made of. A primary founds none with servers or sentinels that cannot keep
 * the promise, and turns such replicas away later.
 *
 * Nor does it while a server is missing that may have the data of an earlier set. Three of five servers lose
 * their disks while the other two are down. To the three it looks like a new deployment, and they would found
 * an empty set beside the data. Sentinels outlive such a loss, and report how many servers they know.
 */

import { latin1 } from '../../shared/bytes/text.ts'
import { isSentinel } from '../../shared/client/peers.ts'
import { HELLO_CHANNEL, KNOWN_SERVERS, MERELY_UP, SENTINEL_LIBRARY } from '../../shared/replication/hello.ts'
import type { QuorumMode } from '../config/settings.ts'
import type { ReplicaPeer } from '../replication/replica-peer.ts'
import type { Replication } from '../replication/replication.ts'
import { mayChangeRole } from '../replication/rights.ts'
import type { Roster } from './roster.ts'
import type { Shard } from './shard.ts'
import type { StateFile } from './state-file.ts'

export const FOREIGN = 'is Redis, Valkey or an earlier Holdfast'
const OTHER_USER = "logs in neither as this server's masteruser nor as a user who may run REPLICAOF"
/** Sentinels connect again within a second, and the members of a set call sooner; ms. */
const LISTEN_MS = 1250
const COUNT = new RegExp(`^${KNOWN_SERVERS}(\\d{1,4})(${MERELY_UP})?$`)
/** A count marked `MERELY_UP` expires unless it is repeated within this time; ms. */
const UP_MS = 25_000
/** A replica behind a partition stays online until `repl-timeout`. It must stop counting before `UP_MS`. */
const LAG_MAX_SECONDS = 10
const SENTINELS_MAX = 64
/** A refused replica tries again every second; one that has not for this long has gone. */
const REMEMBERED_MS = 3000
const LOGGED_EVERY_MS = 60_000

/** Whether a sentinel could promote it without an election. Tools that read the stream announce no port. */
export function isForeign({ knowsQuorum, port, rdbOnly }: ReplicaPeer): boolean {
  return !knowsQuorum && port !== 0 && !rdbOnly
}

export class Founding {
  /** Null without a cluster. */
  shard: Shard | null = null
  roster!: Roster
  /** The last count of each sentinel, by the name of its connection. It falls when a server has left. */
  private readonly counts = new Map<string, { readonly servers: number; readonly until: number }>()
  private listensUntil = 0
  private refusal = ''
  private refusedAt = Number.NEGATIVE_INFINITY
  private loggedAt = Number.NEGATIVE_INFINITY
  private readonly replication: Pick<Replication, 'isReplica' | 'primary' | 'server' | 'wiring'>
  private readonly now: () => number
  private readonly file: Pick<StateFile, 'obstacle'>

  constructor(replication: Founding['replication'], now: () => number, file: Founding['file']) {
    this.file = file
    this.replication = replication
    this.now = now
    replication.server.pubsub.listen(HELLO_CHANNEL, message => {
      const [, count, up] = (message.length < 64 && COUNT.exec(latin1(message))) || []
      if (count === undefined) return
      const sender = replication.server.clients.current
      const { counts } = this
      const servers = Number(count)
      const until = up ? now() + UP_MS : Number.POSITIVE_INFINITY
      if (sender !== null && isSentinel(sender) && counts.size < SENTINELS_MAX)
        counts.set(sender.name, { servers, until })
      else if (!replication.isReplica() && servers > (counts.get('')?.servers ?? 0))
        counts.set('', { servers, until: Number.POSITIVE_INFINITY })
    })
  }

  /** What keeps this primary from founding a set, or null. */
  obstacle(mode: QuorumMode): string | null {
    const { primary, server } = this.replication
    const damage = server.damage.withholdsData ? 'its files are damaged' : this.file.obstacle()
    if (damage !== null) return damage
    const foreign = [...primary.peers].find(isForeign)
    if (foreign !== undefined)
      return `the replica ${foreign.name} ${foreign.mayBeMember ? OTHER_USER : FOREIGN}`
    const inCluster = this.shard?.obstacle() ?? null
    if (inCluster !== null) return inCluster
    if (mode === 'fsync' && !server.store.bool('appendonly')) return "the mode fsync needs 'appendonly yes'"
    if (this.roster.id !== '') return this.roster.obstacle() ?? this.foreignSentinel()
    const least = server.store.number('quorum-min-servers')
    const { absent, inSync } = this
    if (inSync < least) return `${inSync} of ${least} servers (quorum-min-servers) are in sync`
    if (absent > 0) {
      const missing = `${absent} of the ${inSync + absent} known servers are missing`
      return `${missing}, and may have data that this one has lost`
    }
    if (this.shard === null && this.known === 0 && this.now() < this.listensUntil)
      return 'it waits a moment for sentinels and earlier members'
    return this.foreignSentinel()
  }

  /** What is wrong with one of the sentinels that watch this server, or null. */
  foreignSentinel(): string | null {
    const { server } = this.replication
    for (const client of server.clients.tally.sentinels) {
      if (client.libName !== SENTINEL_LIBRARY && mayChangeRole(server, client))
        return `the sentinel at ${client.addr} ${FOREIGN}`
    }
    return null
  }

  /** This server has started as a primary without a sync set, or has become one. */
  beginCount(): void {
    this.listensUntil = this.now() + LISTEN_MS
  }

  /** It has a set or a primary, or needs none: the count says nothing about a later founding. */
  endCount(): void {
    this.listensUntil = 0
    this.counts.clear()
  }

  get isCounting(): boolean {
    return this.listensUntil > 0 && this.roster.id === ''
  }

  /** While it counts: the servers of its deployment that do not follow it. */
  get absent(): number {
    return this.isCounting ? Math.max(0, (this.shard?.knownServers() ?? this.known) - this.inSync) : 0
  }

  /** Of an expired count a majority remains: the others may be founding a set behind a partition. */
  private get known(): number {
    let known = 0
    for (const { servers, until } of this.counts.values())
      known = Math.max(known, this.now() < until ? servers : (servers >> 1) + 1)
    return known
  }

  private get inSync(): number {
    const { primary, wiring } = this.replication
    const peers = [...primary.peers].filter(peer => peer.lagSeconds(wiring.now()) <= LAG_MAX_SECONDS)
    return 1 + peers.filter(({ knowsQuorum, state }) => knowsQuorum && state === 'online').length
  }

  /**
   * Returns the error reply for a foreign replica. Redis and Valkey take NOMASTERLINK for "ask again later";
   * after any other error they try SYNC at once, in a tight loop, and one that gets in that way never
   * acknowledges an offset.
   */
  refuse(name: string): string {
    const remedy = `"holdfast ${this.shard === null ? '' : 'cluster '}quorum-writes no" lets it in`
    this.refusal = `the replica ${name} ${FOREIGN}, and is refused while quorum writes are on; ${remedy}`
    this.refusedAt = this.now()
    if (this.refusedAt - this.loggedAt >= LOGGED_EVERY_MS) {
      this.loggedAt = this.refusedAt
      this.replication.server.logger.warning(`Quorum: ${this.refusal}.`)
    }
    return `NOMASTERLINK ${this.refusal}`
  }

  /** The last refusal, while that replica keeps asking; else null. */
  get refusedReplica(): string | null {
    return this.now() - this.refusedAt < REMEMBERED_MS ? this.refusal : null
  }
}
