/**
 * Three of five servers lose their disks while the other two are down. To the three it looks like a new
 * deployment, and they would found an empty set beside the data. Sentinels outlive such a loss, and report
 * how many servers they know; a primary founds no set automatically while one of those is missing.
 */
import { latin1 } from '../../../shared/bytes/text.ts'
import { isSentinel } from '../../../shared/client/peers.ts'
import { HELLO_CHANNEL, KNOWN_SERVERS, MERELY_UP } from '../../../shared/replication/hello.ts'
import type { Replication } from '../../replication/replication.ts'
import type { Roster } from '../roster.ts'
import type { Shard } from '../shard.ts'

/** Sentinels connect again within a second, and the members of a set call sooner; ms. */
const LISTEN_MS = 1250
const COUNT = new RegExp(`^${KNOWN_SERVERS}(\\d{1,4})(${MERELY_UP})?$`)
/**
 * A count that ends in `MERELY_UP` rests only on servers being up, not on their data. It expires after this
 * many ms unless it is repeated.
 */
const UP_MS = 25_000
/** A replica behind a partition stays online until `repl-timeout`. It must stop counting before `UP_MS`. */
const LAG_MAX_SECONDS = 10
const SENTINELS_MAX = 64

export class Census {
  /** The last count of each sentinel, by the name of its connection. It falls when a server has left. */
  private readonly counts = new Map<string, { readonly servers: number; readonly until: number }>()
  private listensUntil = 0
  private readonly replication: Pick<Replication, 'isReplica' | 'primary' | 'server' | 'wiring'>
  private readonly now: () => number
  private readonly owner: { readonly shard: Shard | null; readonly roster: Roster }

  constructor(replication: Census['replication'], now: () => number, owner: Census['owner']) {
    this.replication = replication
    this.now = now
    this.owner = owner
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

  obstacle(): string | null {
    const least = this.replication.server.store.number('quorum-min-servers')
    const { absent, inSync } = this
    if (this.areTooFew) return `${inSync} of ${least} servers (quorum-min-servers) are in sync`
    if (absent > 0) {
      const missing = `${absent} of the ${inSync + absent} known servers are missing`
      return `${missing}, and may have data that this one has lost`
    }
    if (this.owner.shard === null && this.known === 0 && this.now() < this.listensUntil)
      return 'it waits a moment for sentinels and earlier members'
    return null
  }

  /** Called when this server has started as a primary without a sync set, or has become one. */
  beginCount(): void {
    this.listensUntil = this.now() + LISTEN_MS
  }

  /**
   * Called when it has a set or a primary, or needs neither. The counts say nothing about a later founding.
   */
  endCount(): void {
    this.listensUntil = 0
    this.counts.clear()
  }

  get areTooFew(): boolean {
    return this.inSync < this.replication.server.store.number('quorum-min-servers')
  }

  get isCounting(): boolean {
    return this.listensUntil > 0 && this.owner.roster.id === ''
  }

  /** While it counts: the number of its deployment's servers that do not replicate from it. */
  get absent(): number {
    return this.isCounting ? Math.max(0, (this.owner.shard?.knownServers() ?? this.known) - this.inSync) : 0
  }

  /**
   * How many servers the founding waits for. When a count has expired, we still wait for a majority of it:
   * the other servers may be founding a set behind a partition.
   */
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
}
