/**
 * What may keep a primary from founding a sync set; bootstrap.ts does the founding. It needs the record of
 * its members. And a replica or sentinel that does not know quorum writes could cause a promotion without an
 * election, so a primary founds no set while it has one, and turns such replicas away later.
 */

import { SENTINEL_LIBRARY } from '../../shared/replication/hello.ts'
import type { QuorumMode } from '../config/settings.ts'
import type { ReplicaPeer } from '../replication/replica-peer.ts'
import type { Replication } from '../replication/replication.ts'
import { mayChangeRole } from '../replication/rights.ts'
import { NO_ROSTER, type Roster } from './roster.ts'
import type { Shard } from './shard.ts'
import type { SiteRules } from './site-rules.ts'
import type { StateFile } from './state-file.ts'

export const FOREIGN = 'is Redis or Valkey'
const OTHER_USER = "logs in neither as this server's masteruser nor as a user who may run REPLICAOF"
/** A refused replica tries again every second; one that has not for this long has gone. */
const REMEMBERED_MS = 3000
const LOGGED_EVERY_MS = 60_000

/** Whether a sentinel could promote it without an election. Tools that read the stream announce no port. */
export function isForeign({ knowsQuorum, port, rdbOnly }: ReplicaPeer): boolean {
  return !knowsQuorum && port !== 0 && !rdbOnly
}

/** For a server with quorum writes, which has a sync set or waits for one. */
export function lackOfRecord(hasSet: boolean): string {
  const command = '"holdfast members found"'
  return hasSet
    ? `the sync set has no record of its members, so no server can join or leave it until you run ${command}`
    : `quorum writes need a record of the members, which ${command} makes`
}

export interface Obstacle {
  readonly text: string
  /** Of those that have a remedy of their own. */
  readonly kind?: 'foreign' | 'no-record'
}

export class Founding {
  /** Null without a cluster. */
  shard: Shard | null = null
  /** Null without a second site. */
  site: SiteRules | null = null
  roster: Roster = NO_ROSTER
  private refusal = ''
  private refusedAt = Number.NEGATIVE_INFINITY
  private loggedAt = Number.NEGATIVE_INFINITY
  private readonly replication: Pick<Replication, 'primary' | 'server'>
  private readonly now: () => number
  private readonly file: Pick<StateFile, 'obstacle'>

  constructor(replication: Founding['replication'], now: () => number, file: Founding['file']) {
    this.file = file
    this.replication = replication
    this.now = now
  }

  /** What keeps this primary from founding a set, or null. */
  obstacle(mode: QuorumMode): Obstacle | null {
    const { primary, server } = this.replication
    const damage = server.damage.withholdsData ? 'its files are damaged' : this.file.obstacle()
    if (damage !== null) return { text: damage }
    const foreign = [...primary.peers].find(isForeign)
    if (foreign?.mayBeMember) return { text: `the replica ${foreign.name} ${OTHER_USER}` }
    const replica = foreign ? `the replica ${foreign.name} ${FOREIGN}` : this.shard?.obstacle()
    if (replica) return { text: replica, kind: 'foreign' }
    if (mode === 'fsync' && !server.store.bool('appendonly'))
      return { text: "the mode fsync needs 'appendonly yes'" }
    if (this.roster.id === '') return { text: lackOfRecord(false), kind: 'no-record' }
    const lack = this.roster.obstacle()
    if (lack !== null) return { text: lack }
    const sentinel = this.foreignSentinel()
    return sentinel === null ? null : { text: sentinel, kind: 'foreign' }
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
