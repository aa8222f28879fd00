/**
 * `primary-port`: a port that leads to the primary, whichever server accepts the connection. Redis has none.
 *
 * A load balancer follows a failover late: kube-proxy changes its rules at most once a second. Until then it
 * sends clients to the old primary, where they would get READONLY errors. So a primary serves this port like
 * its ordinary one, and a replica relays the bytes to its primary without reading them, TLS included. It ends
 * a relayed connection after some seconds; the client reconnects, by then directly to the primary. The
 * clients that a primary had on this port are dismissed when it is demoted (server/replication/wind-down.ts).
 */
import { channel } from 'node:diagnostics_channel'
import type { Server as NetServer, Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { dial } from '../../../shared/io/net/dial.ts'
import { DEMOTION_CHANNEL, type DemotionNews } from '../../../shared/io/process/role-news.ts'
import type { Replication } from '../../replication/replication.ts'
import { Relay } from './relay.ts'

/** A load balancer has followed a failover this long after it was told. */
const FOLLOWED_MS = 3000
/** No load balancer will lead to the primary of another deployment, so a relay to it lasts. */
const LONGEST_TIMER_MS = 2 ** 31 - 1

export class PrimaryPort {
  private readonly replication: Replication
  private readonly admits: (socket: Socket) => boolean
  private readonly relays: Set<Relay>
  private wasPrimary: boolean
  /** Resolves when load balancers have had the time to follow this server's last demotion. */
  private followed: Promise<void>

  /** @param admits whether this server would accept the connection itself; no other is relayed */
  constructor(replication: Replication, admits: (socket: Socket) => boolean) {
    this.replication = replication
    this.admits = admits
    this.relays = new Set()
    this.wasPrimary = replication.server.store.list('replicaof').length === 0
    this.followed = Promise.resolve()
    if (this.port > 0) replication.onRole.push(() => this.roleChanged())
  }

  /** 0 for none. */
  get port(): number {
    return this.replication.server.store.number('primary-port')
  }

  /** Number of relayed connections; they count against maxclients. */
  get relayed(): number {
    return this.relays.size
  }

  /** During FAILOVER the other server is not the primary yet, so clients wait here. */
  private get relaying(): boolean {
    return this.replication.isReplica() && !this.replication.failover.running
  }

  /** Takes the connections of a listening socket that must be relayed, before any handshake of TLS. */
  intercept(listener: NetServer): void {
    const [serve] = listener.listeners('connection') as [(socket: Socket) => void]
    listener.off('connection', serve).on('connection', socket => {
      if (this.relaying && this.admits(socket)) this.relay(socket)
      else serve.call(listener, socket)
    })
  }

  /** Resolves when the process can end without leaving a load balancer's clients unserved. */
  async drain(): Promise<void> {
    await (this.replication.link.outside ? sleep(FOLLOWED_MS) : this.followed)
    this.endRelays()
    await Promise.all([...this.relays].map(relay => relay.closed))
  }

  private relay(client: Socket): void {
    const { link, server, wiring } = this.replication
    // Its address may then be that of a replica in the other site, which would answer with stale data.
    if (wiring.gates.admission.isStandby?.() && !this.replication.linkUp()) return void client.destroy()
    const { host, port } = link.outside?.via ?? link
    const to = { host, port, source: server.store.path('bind-source-addr') }
    const relay = new Relay(
      client,
      dial(to, null, () => {}),
      link.outside ? LONGEST_TIMER_MS : FOLLOWED_MS,
    )
    this.relays.add(relay)
    void relay.closed.then(() => this.relays.delete(relay))
  }

  private endRelays(): void {
    for (const relay of this.relays) relay.end()
  }

  /** The role or the primary has changed, so the relays lead to a former primary. */
  private roleChanged(): void {
    const primary = !this.replication.isReplica()
    if (this.wasPrimary && !primary) this.followed = balancerFollowed()
    this.wasPrimary = primary
    this.endRelays()
  }
}

async function balancerFollowed(): Promise<void> {
  const news: DemotionNews = { replaced: null }
  channel(DEMOTION_CHANNEL).publish(news)
  await news.replaced
  await sleep(FOLLOWED_MS)
}
