/** FAILOVER: a planned change of roles; see server/replication/failover.ts. */
import type { Client } from '../../../shared/client/client.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { Replication } from '../../replication/replication.ts'
import type { NodeContext } from '../../subsystems.ts'

type Options = { host: string | null; port: number; timeout: number; abort: boolean; force: boolean }

export function runFailover(ctx: NodeContext, args: Args): void {
  const { replication } = ctx.node
  if (ctx.server.inCluster) {
    return ctx.reply.error('ERR FAILOVER not allowed in cluster mode. Use CLUSTER FAILOVER command instead.')
  }
  const options = parse(ctx, args)
  if (options === null) return
  const refusal = options.abort ? abort(replication) : begin(replication, ctx.client, options)
  if (refusal === null) ctx.reply.ok()
  else ctx.reply.error(refusal)
}

/** The options; null after an error reply. */
function parse(ctx: NodeContext, args: Args): Options | null {
  const options: Options = { host: null, port: 0, timeout: 0, abort: false, force: false }
  for (let i = 1; i < args.argc; i++) {
    if (args.is(i, 'TIMEOUT') && i + 1 < args.argc && options.timeout === 0) {
      const timeout = args.int64(++i)
      if (timeout === null) return wrong(ctx, errors.notInteger)
      options.timeout = Number(timeout)
      if (options.timeout <= 0) return wrong(ctx, 'ERR FAILOVER timeout must be greater than 0')
    } else if (args.is(i, 'ABORT') && args.argc === 2) options.abort = true
    else if (args.is(i, 'TO') && i + 2 < args.argc && options.host === null) {
      options.host = args.text(++i)
      options.port = args.integer(++i)
      if (Number.isNaN(options.port)) return wrong(ctx, errors.notInteger)
    } else if (args.is(i, 'FORCE') && !options.force) options.force = true
    else return wrong(ctx, errors.syntax)
  }
  return options
}

function wrong(ctx: NodeContext, text: string): null {
  ctx.reply.error(text)
  return null
}

/** Aborts a failover; returns an error text, or null. */
function abort(replication: Replication): string | null {
  if (!replication.failover.running) return 'ERR No failover in progress.'
  replication.failover.abort()
  return null
}

function begin(replication: Replication, client: Client, options: Options): string | null {
  const { host, port, timeout, force } = options
  const { failover, windDown, primary } = replication
  if (failover.running) return 'ERR FAILOVER already in progress.'
  if (replication.isReplica()) return 'ERR FAILOVER is not valid when server is a replica.'
  if (force && (timeout === 0 || host === null)) {
    return 'ERR FAILOVER with force option requires both a timeout and target HOST and IP.'
  }
  if (host !== null) {
    const peer = failover.find(host, port)
    if (peer === undefined) return 'ERR FAILOVER target HOST and PORT is not a replica.'
    if (peer.state !== 'online') return 'ERR FAILOVER target replica is not online.'
    if (!failover.maySucceed(peer, true)) return 'ERR FAILOVER target is not in the sync set.'
  }
  if (primary.peers.size === 0) return 'ERR FAILOVER requires connected replicas.'
  failover.begin(host === null ? null : { host, port }, timeout, force)
  if (windDown.isAskedBy(client)) windDown.begin(timeout)
  return null
}
