/**
 * The server's implementation of what the shared commands need from their process (HELLO, AUTH, CLIENT,
 * RESET, PUBLISH).
 */

import { userFile } from '../../shared/acl/user-file.ts'
import type { Users } from '../../shared/acl/users.ts'
import { type Client, clientState, type MessageKind } from '../../shared/client/client.ts'
import { isSentinel, MEMBER_NAME } from '../../shared/client/peers.ts'
import type { CommandContext, CommandHost, SharedUsers, UserFile } from '../../shared/command/context.ts'
import { isHelloChannel } from '../../shared/commands/pubsub/hello-channel.ts'
import type { CountedAudience } from '../../shared/pubsub/pubsub.ts'
import type { Args } from '../../shared/resp/args.ts'
import type { Tracking } from '../../shared/tracking/tracking.ts'
import { IdleHellos } from '../log/idle-hellos.ts'
import { isNotification } from '../log/message-log.ts'
import { wrapMessage } from '../log/optional-commands.ts'
import type { Published } from './above.ts'
import type { Gates } from './admission/gates.ts'
import { logsMessages, mayBeReplaced } from './admission/quiet-log.ts'
import type { ServerContext } from './context.ts'
import type { Propagation } from './propagation.ts'
import type { Server } from './server.ts'
import type { Waiting } from './waiting/waiting.ts'

/** What the host needs of the engine that creates it. */
interface HostEngine {
  readonly ctx: Pick<ServerContext, 'client' | 'db' | 'inTransaction'>
  readonly waiting: Waiting
  readonly timer: { readonly since: number }
  readonly propagation: Propagation
  readonly closing: { checkOutput(client: Client): void }
}

export class ServerHost implements CommandHost {
  readonly mode: string
  readonly databases: number
  readonly users: Users
  sharedUsers: SharedUsers | undefined = undefined
  readonly tracking: Tracking
  private readonly server: Server
  private readonly engine: HostEngine
  private readonly gates: Gates
  private readonly idleHellos = new IdleHellos()

  constructor(server: Server, engine: HostEngine, gates: Gates, users: Users) {
    this.mode = server.inCluster ? 'cluster' : 'standalone'
    this.databases = server.keyspace.databases.length
    this.server = server
    this.engine = engine
    this.gates = gates
    this.users = users
    this.tracking = server.tracking
  }

  get version(): string {
    return this.server.store.text('reported-redis-version')
  }

  role(): string {
    return this.server.keyspace.state.isReplica ? 'replica' : 'master'
  }

  userFile(): UserFile | null {
    const { store, parts, logger } = this.server
    const path = store.path('aclfile')
    return path === '' ? null : userFile(path, this.users, parts.world, logger)
  }

  close(client: Client, now: boolean): void {
    const { dismissals } = this.engine.waiting
    const { current } = this.server.clients
    const isBySentinel = current !== null && isSentinel(current)
    // A sentinel means applications, which should ask it again. This would cost the new primary its lease.
    if (client.name === MEMBER_NAME && isBySentinel) return
    const fed = client.class() === 'master' || client.class() === 'replica'
    // The end of the handover dismisses it. Only then can its last mark name the successor's history.
    const isHandingOver = dismissals.replaceKills && this.server.keyspace.state.isReplica
    if (client.link !== null && isBySentinel && isHandingOver) return
    const dismisses = client.link === null ? dismissals.replaceKills : isBySentinel
    if (now && dismisses && !fed) dismissals.add(client)
    else this.server.close(client, now)
  }

  pause(until: number, all: boolean): void {
    const { clients, keyspace, pauses } = this.server
    pauses.begin(
      'client',
      until - keyspace.state.now,
      all,
      clients.current !== null && isSentinel(clients.current),
    )
  }

  unpause(): void {
    this.server.pauses.end('client')
    // A handover may have waited for this.
    this.engine.propagation.wake()
  }

  unblock(client: Client, withError: boolean): boolean {
    return this.engine.waiting.unblock(client, withError)
  }

  checkOutput(client: Client): void {
    this.engine.closing.checkOutput(client)
  }

  reset(client: Client): void {
    this.gates.discard(client)
    this.server.monitors.remove(client)
  }

  keepMessage(args: Args, isSharded: boolean): MessageKind {
    const { clusterMessages, keyspace } = this.server
    const isOwn = clusterMessages !== null && !keyspace.state.applying
    const mayRelay = isOwn && !isSharded && this.routing === 'nested' && !isHelloChannel(args, 1)
    if (mayRelay && clusterMessages.relay(args.view(1), args.view(2))) return 'relayed'
    const isNumbered = this.number(args, isSharded)
    if (keyspace.state.applying && isNotification(args)) return 'notification copy'
    if (clusterMessages === null || !keyspace.state.applying) return isNumbered ? 'numbered' : 'plain'
    clusterMessages.applied(isSharded)
    return 'copy'
  }

  remoteAudience(): CountedAudience | null {
    return this.routing === 'nested' ? this.server.clusterMessages!.remoteAudience() : null
  }

  surveyLegs(ctx: CommandContext, args: Args): boolean {
    return this.server.router?.surveyLegs(ctx, args) === true
  }

  private get routing(): Published['routed'] {
    const { client, inTransaction } = this.engine.ctx
    return !client.link?.isRouted ? null : inTransaction ? 'nested' : 'alone'
  }

  /** Returns whether the message has got a number. */
  private number(args: Args, isSharded: boolean): boolean {
    const { server } = this
    const { messageLog } = server
    if (messageLog.last === 0 || (!isSharded && isHelloChannel(args, 1))) return false
    const { applying, isReplica } = server.keyspace.state
    if (applying || logsMessages(server)) {
      const nowUs = server.loading ? server.parts.clock.monotonicUs() : this.engine.timer.since
      messageLog.add(args, isSharded, nowUs, server.loading)
      return true
    }
    // Nobody could replay this one. What is published on a replica was never meant for a proxy's clients.
    if (!isReplica && !server.loading) messageLog.countFrom(0)
    return false
  }

  replicate(args: Args): void {
    this.logUnchanged(args, false)
  }

  passMessage(args: Args, isSharded: boolean, kind: MessageKind): void {
    const { clusterMessages, confirmation } = this.server
    if (kind === 'copy' || kind === 'notification copy') return
    if (!isSharded && isHelloChannel(args, 1) && this.omitsHello()) return
    if (clusterMessages === null) return this.logUnchanged(args, true)
    const routed = this.routing
    // In a cluster only proxies need it there: to replay it, or to learn whether it has run.
    if (kind === 'numbered' || (kind === 'plain' && routed !== null))
      this.logUnchanged(wrapMessage(args), true)
    const waits = confirmation.commit.rule?.applies(this.engine.ctx.client) === true
    clusterMessages.send({ isSharded, channel: args.view(1), message: args.view(2), routed, kind, waits })
  }

  private omitsHello(): boolean {
    const { authority, confirmation, inCluster, keyspace, pauses, replicationLog, settings } = this.server
    // Hellos pass a pause, in which the offset must not move for them.
    if (pauses.until > 0 || authority.hasLapsed) return true
    if (inCluster || !confirmation.commit.isEnforced) return false
    return this.idleHellos.omits(replicationLog, keyspace.state.steadyNow, settings.replTimeoutSeconds)
  }

  /** Logs a command for the replicas although it changed no data here: a message, or DEBUG REPLICATE's. */
  private logUnchanged(args: Args, isMessage: boolean): void {
    const { ctx, propagation } = this.engine
    const { pauses, replicationLog } = this.server
    if (!replicationLog.backlog || pauses.frozen || ctx.client.has(clientState.master)) return
    if (isMessage && mayBeReplaced(this.server)) return
    const { end } = replicationLog
    if (replicationLog.active) propagation.pass(ctx.db.index, args)
    // In a transaction, a write that was held back is logged with it.
    if (isMessage && !propagation.inTransaction) replicationLog.inertBytes += replicationLog.end - end
  }
}
