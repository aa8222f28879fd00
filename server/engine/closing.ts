/** Closes connections for bad input or full buffers, and forgets those that have closed. */

import { type Client, clientState } from '../../shared/client/client.ts'
import { WATCH_BYTES_MAX } from '../../shared/resp/proxy-protocol.ts'
import type { Backpressure } from './buffers/backpressure.ts'
import type { ClientEviction } from './buffers/client-eviction.ts'
import type { ServerContext } from './context.ts'
import { HttpWarning } from './http-warning.ts'
import type { Nested } from './nested.ts'
import type { LargeReplies } from './replies/large-replies.ts'
import type { Server } from './server.ts'
import type { Postponed } from './waiting/postponed.ts'
import type { Waiting } from './waiting/waiting.ts'

/** The parts of the engine that know a connection. */
interface ClosingEngine {
  readonly server: Server
  readonly ctx: ServerContext
  readonly waiting: Waiting
  readonly largeReplies: LargeReplies
  readonly clientEviction: ClientEviction
  readonly backpressure: Backpressure
  readonly nested: Nested
}

const WITHOUT_REPLY = clientState.replyOff | clientState.replySkip | clientState.replySkipNext

export class Closing {
  private readonly engine: ClosingEngine
  private readonly postponed: Postponed
  private readonly http: HttpWarning

  constructor(engine: ClosingEngine, postponed: Postponed) {
    this.engine = engine
    this.postponed = postponed
    this.http = new HttpWarning()
  }

  /** Replies with the parser's error; the connection closes after it. */
  protocolError(client: Client): void {
    const { logger, reply } = this.engine.server
    logger.verbose(`Protocol error (${client.parser.error}) from client: id=${client.id} addr=${client.addr}`)
    if (!client.has(WITHOUT_REPLY)) reply.error(`ERR ${client.parser.error}`)
    client.set(clientState.closeAfterReply)
  }

  /** A browser was made to send us requests (cross-protocol scripting): closes the connection. */
  endHttp(client: Client): void {
    const { server, ctx } = this.engine
    this.http.warn(server.logger, ctx.now, client.addr)
    server.close(client, true)
  }

  /** Drops a client whose unread requests are over `client-query-buffer-limit`. */
  dropForInput(client: Client): void {
    const { server } = this.engine
    server.stats.queryBufferDrops++
    server.logger.warning(
      `Closing client that reached max query buffer length: id=${client.id} addr=${client.addr}`,
    )
    server.close(client, true)
  }

  /** Output waits for the client. */
  readonly checkOutput = (client: Client): void => {
    const pending = client.transport.pending()
    if (pending === 0) {
      client.softLimitSince = 0
      return
    }
    this.applyOutputLimit(client, pending + client.outLength)
    this.engine.clientEviction.grown(client)
    this.engine.backpressure.budget.outputGrown(client)
  }

  /**
   * Drops a client whose pending output exceeds the limit of its class: at once over the hard limit, after
   * the configured time over the soft one.
   */
  private applyOutputLimit(client: Client, pending: number): void {
    const { server } = this.engine
    const { settings, stats, logger } = server
    const cls = client.class()
    if (cls === 'master' || (client.has(clientState.watchesShards) && pending < WATCH_BYTES_MAX)) return
    const limit =
      cls === 'normal'
        ? settings.normalLimit
        : cls === 'pubsub'
          ? settings.pubsubLimit
          : settings.replicaLimit
    const hard = (limit.hardBytes > 0 && pending >= limit.hardBytes) || client.overUnauthenticatedLimit()
    let soft = false
    if (limit.softBytes > 0 && pending >= limit.softBytes) {
      const now = server.keyspace.state.now
      if (client.softLimitSince === 0) client.softLimitSince = now
      soft = now - client.softLimitSince > limit.softSeconds * 1000
    } else client.softLimitSince = 0
    if (!hard && !soft) return
    stats.outputBufferDrops++
    server.parts.observe.outputBufferDrop(cls)
    logger.warning(
      `Client id=${client.id} addr=${client.addr} omem=${pending} scheduled to be closed ASAP for ` +
        'overcoming of output buffer limits.',
    )
    if (cls !== 'replica' && server.buffers.budget > 0) this.engine.backpressure.slowClients.remember(client)
    server.close(client, true)
  }

  /** Forgets a closed connection, after its transaction if that is suspended. */
  disconnected(client: Client): void {
    const { engine } = this
    const { server } = engine
    if (engine.nested.suspends(client)) return server.outsideScript(() => this.disconnected(client))
    client.link?.disconnected()
    this.postponed.disconnected(client)
    engine.backpressure.disconnected(client)
    engine.waiting.disconnected(client)
    engine.largeReplies.disconnected(client)
    server.watches.drop(client)
    server.tracking.disconnected(client)
    server.pubsub.drop(client)
    if (client.has(clientState.monitor)) server.monitors.remove(client)
    engine.clientEviction.forget(client)
    server.clients.remove(client)
    server.usage.bill(client, server.keyspace.state.now)
    server.buffers.weigh(client)
  }
}
