/**
 * What clients see when a primary hands over its role: a closed connection, and nothing else. That is all
 * they see of a failover by Redis's sentinels, so it is all that many of them can deal with; a Celery worker
 * exits on UNBLOCKED. A plain FAILOVER or REPLICAOF answers with errors, as in Redis.
 *
 *   finishing  Blocking pops wait, and other writes go on until the consumers have recorded what they popped.
 *   switching  Writes are paused and the roles change. Blocked clients stay blocked, and requests that a
 *              replica would refuse wait. If the change fails, all of them go on here.
 *   settling   The clients have been dismissed. One that was told this address just before, and sends such a
 *              request now, is dismissed too.
 *
 * The clients of `primary-port` and of proxies are dismissed after every demotion: both promise a primary.
 */

import { type Client, clientState } from '../../shared/client/client.ts'
import { CONTROL_PLANE } from '../../shared/client/local.ts'
import { isSentinel, MEMBER_NAME } from '../../shared/client/peers.ts'
import { type CommandEntry, flagBit, READS } from '../../shared/command/entry.ts'
import { isBlockingPop } from '../engine/waiting/consumers.ts'
import type { Wiring } from './wiring.ts'

/**
 * How long consumers are waited for, from the beginning of the handover. The age of a pop says nothing: its
 * reply may have waited for the disk, or for this server to load the API that asks for the handover.
 */
const FINISH_MS = 1000
const SETTLE_MS = 500

interface Role {
  isReplica(): boolean
  /** Whether FAILOVER runs: the other server may not be the primary yet. */
  changing(): boolean
}

export class WindDown {
  private phase: 'none' | 'finishing' | 'switching' | 'settling'
  private readonly wiring: Wiring
  private readonly role: Role
  /** The end of the address at which the clients of `primary-port` arrive; null without that port. */
  private readonly primaryPort: string | null
  /** Whether that port or a proxy may have clients of this server, which is a replica. */
  private strays: boolean
  /** When finishing ends at the latest, or settling does. */
  private until: number

  constructor(wiring: Wiring, role: Role) {
    const { pauses, store } = wiring.server
    const port = store.number('primary-port')
    this.phase = 'none'
    this.wiring = wiring
    this.role = role
    this.primaryPort = port === 0 ? null : `:${port}`
    this.strays = false
    this.until = 0
    pauses.postpones = (client, entry, flags) => this.postpones(client, entry, flags)
  }

  get running(): boolean {
    return this.phase !== 'none'
  }

  get awaitsConsumers(): boolean {
    return this.phase === 'finishing'
  }

  /** Whether this client's FAILOVER is a handover: the control plane's, or a sentinel's in its pause. */
  isAskedBy(client: Client): boolean {
    return client.laddr === CONTROL_PLANE || (isSentinel(client) && this.wiring.server.pauses.has('client'))
  }

  /**
   * Begins a handover that may take `timeoutMs`, 0 for any time. The pauses that have just begun for it take
   * effect after that phase.
   */
  begin(timeoutMs: number): void {
    if (this.phase === 'finishing' || this.phase === 'switching') return
    const { engine, server, world } = this.wiring
    const patience = timeoutMs === 0 ? FINISH_MS : Math.min(FINISH_MS, timeoutMs / 4)
    this.until = this.wiring.now() + patience
    engine.waiting.dismissals.replaceKills = true
    this.phase = this.isFinished() ? 'switching' : 'finishing'
    if (this.phase === 'switching') return
    server.pauses.defer()
    world.later(patience)
  }

  /** This server stays a primary, or is one again, or the handover is complete. */
  end(): void {
    this.phase = 'none'
    this.wiring.engine.waiting.dismissals.replaceKills = false
    this.wiring.server.pauses.enforce()
  }

  /** This primary is about to follow an elected one: its clients are dismissed as after a handover. */
  depose(): void {
    if (this.phase !== 'finishing') this.phase = 'switching'
  }

  /** This server becomes a replica. */
  demoted(): void {
    this.strays = this.primaryPort !== null || this.wiring.engine.proxyLinks.open.size > 0
    if (this.phase === 'finishing') this.stopFinishing()
  }

  /** Whether a blocked client will be dismissed, and so must not get an error for the change of role. */
  spares(client: Client): boolean {
    return this.phase === 'switching' || this.expectsPrimary(client)
  }

  /** At the end of a turn. */
  work(): void {
    const { role, wiring } = this
    if (this.phase === 'finishing' && this.isFinished()) this.stopFinishing()
    if (this.phase === 'settling' && wiring.now() >= this.until) this.end()
    if (!role.isReplica() || role.changing()) return
    if (this.strays) this.dismiss(client => this.expectsPrimary(client))
    this.strays = false
    // A sentinel ends its pause when the other sentinels know the new primary; if it dies before, the pause
    // expires. Either way, the end of the pause ends the switch.
    if (this.phase === 'switching' && !wiring.server.pauses.has('client')) this.settle(isApplication)
  }

  /** The process of this former primary is about to end: dismisses its sentinels too. */
  leave(): void {
    this.settle(isOrdinary)
  }

  private settle(dismissed: (client: Client) => boolean): void {
    this.dismiss(dismissed)
    this.phase = 'settling'
    this.until = this.wiring.now() + SETTLE_MS
  }

  private isFinished(): boolean {
    return this.wiring.engine.waiting.consumers.size === 0 || this.wiring.now() >= this.until
  }

  private stopFinishing(): void {
    this.phase = 'switching'
    this.wiring.server.pauses.enforce()
  }

  private dismiss(chosen: (client: Client) => boolean): void {
    const { engine, server } = this.wiring
    for (const client of server.clients.byId.values()) {
      if (chosen(client)) engine.waiting.dismissals.add(client)
    }
    this.wiring.wake()
  }

  /** See `Pauses.postpones`. */
  private postpones(client: Client, entry: CommandEntry, flags: number): boolean {
    if (this.phase === 'none' && this.primaryPort === null && client.link === null) return false
    const { role, wiring } = this
    const { waiting } = wiring.engine
    if (this.phase === 'finishing') {
      if (!isBlockingPop(entry) || client.has(clientState.multi)) return false
      if (waiting.consumers.delete(client)) wiring.wake()
      return true
    }
    if (!role.isReplica()) return false
    const stray = this.expectsPrimary(client)
    if (!stray && (this.phase === 'none' || !this.needsPrimary(client, entry, flags))) return false
    if (stray ? !role.changing() : this.phase === 'settling') waiting.dismissals.add(client)
    return true
  }

  /** Whether a replica would refuse an application's request, or keep its effect to itself. */
  private needsPrimary(client: Client, { name }: CommandEntry, flags: number): boolean {
    const { checks } = this.wiring.gates
    if (checks.redirect(client, flags) !== null) return this.phase === 'switching'
    const writes = (flags & (flagBit.write | flagBit.may_replicate)) !== 0
    // Another server has been elected and has confirmed a write; a client that is still connected here would
    // read the value from before it. So under quorum writes, reads wait too.
    if (this.phase === 'switching' && this.wiring.consensus.governs && (flags & READS) !== 0)
      return isApplication(client)
    const refused = name === 'wait' || name === 'waitaof' || checks.staleness(flags) !== null
    return (writes || refused) && isApplication(client)
  }

  private expectsPrimary(client: Client): boolean {
    if (client.link !== null) return true
    return this.primaryPort !== null && client.laddr.endsWith(this.primaryPort) && isApplication(client)
  }
}

/** Whether the connection is not one of replication. */
function isOrdinary(client: Client): boolean {
  return (client.class() === 'normal' || client.class() === 'pubsub') && client.name !== MEMBER_NAME
}

function isApplication(client: Client): boolean {
  return isOrdinary(client) && client.laddr !== CONTROL_PLANE && !isSentinel(client)
}
