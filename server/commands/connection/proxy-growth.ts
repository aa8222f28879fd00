/**
 * What the job that grows a deployment to shards asks of the primaries (docs/internals/growth.md). Each reply
 * waits until the end of the log is committed.
 *
 *   PROXY GROWTH                   the record, or ""
 *   PROXY GROWTH BEGIN <record>    a copy begins, and no earlier one can end in the switch
 *   PROXY GROWTH HOLD <id> <ms>    writes wait for so long, and the log shows from where
 *   PROXY GROWTH SWITCH <record>   decides the move, if nothing has been written since HOLD
 *   PROXY GROWTH DROP              forgets a growth that is not decided
 *
 * And of the primaries of the shards:
 *
 *   PROXY GROWTH OPEN <backups>    everybody may write; it replies with its ID and the mark of its messages
 *   PROXY GROWTH                   where the former deployment's backups are, or ""
 */
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import { type Growth, readGrowth } from '../../../shared/resp/proxy-growth.ts'
import { unlock } from '../../engine/admission/sole-writer.ts'
import type { ProxyLinks } from '../../engine/proxied/proxy-links.ts'
import type { Server } from '../../engine/server.ts'
import type { NodeContext } from '../../subsystems.ts'

const RECORD_MAX = 1 << 20
const HOLD_MS_MAX = 10_000
const DECIDED = 'ERR This deployment has moved to shards already'
const REPLACED = 'ERR The growth has been dropped, or another run has begun it anew'

/** The last HOLD of each server. */
const holds = new WeakMap<Server, { readonly historyId: string; readonly offset: number }>()

/** Its entry is `moved` from the switch on, and `pending` before. */
export function recordOf({ metadata }: Server): string {
  return metadata.get('growth', 'moved') ?? metadata.get('growth', 'pending') ?? ''
}

/** On a primary that may log. Returns the reply, or an error. */
export function answerGrowth(ctx: NodeContext, links: ProxyLinks, args: Args): string | { error: string } {
  const { server } = ctx
  links.reviewGrowth()
  if (args.argc === 2)
    return server.inCluster ? (server.metadata.get('growth', 'former') ?? '') : recordOf(server)
  if (links.reign.setId() === '') return { error: 'ERR Growing to shards needs quorum writes' }
  if (server.inCluster)
    return args.argc === 4 && args.is(2, 'OPEN')
      ? open(ctx, links, args.text(3, RECORD_MAX))
      : { error: errors.syntax }
  const error = links.grown.isDecided ? DECIDED : change(server, links, args)
  return error === null ? 'OK' : { error }
}

function change(server: Server, links: ProxyLinks, args: Args): string | null {
  const { metadata, pauses } = server
  const verb = args.keyword(2)
  const pending = readGrowth(recordOf(server))
  if (verb === 'HOLD' && args.argc === 5)
    return pending?.id === args.text(3) ? hold(server, links, pending, args.integer(4)) : REPLACED
  const given = args.argc === 4 ? readGrowth(args.text(3, RECORD_MAX)) : null
  if (verb === 'SWITCH' && given !== null)
    return pending?.id === given.id ? decide(server, links, given) : REPLACED
  if (verb === 'DROP' && args.argc === 3) metadata.delete('growth', 'pending')
  else if (verb === 'BEGIN' && given !== null) write(server, { ...given, stage: 'copying' })
  else return errors.syntax
  holds.delete(server)
  pauses.end('growth')
  return null
}

function write({ metadata }: Server, growth: Growth): void {
  metadata.set('growth', growth.stage === 'moved' ? 'moved' : 'pending', JSON.stringify(growth))
}

function hold(server: Server, links: ProxyLinks, growth: Growth, ms: number): string | null {
  if (!(ms > 0 && ms <= HOLD_MS_MAX)) return errors.syntax
  // It would delete them when the other server has answered.
  if (server.migratingKeys.size > 0) return 'TRYAGAIN MIGRATE is moving keys'
  // One hold after the other would keep the writers waiting for longer than either has said.
  if (server.pauses.has('growth')) return 'TRYAGAIN Writes are held already'
  server.pauses.begin('growth', ms, false)
  write(server, { ...growth, holds: growth.holds + 1 })
  holds.set(server, { historyId: links.reign.historyId(), offset: server.replicationLog.end })
  return null
}

function decide(server: Server, links: ProxyLinks, growth: Growth): string | null {
  const { confirmation, metadata, pauses, replicationLog } = server
  const held = holds.get(server)
  const { changes } = confirmation.commit
  changes!.stamp(replicationLog.end)
  const isHeld = pauses.has('growth') && held?.historyId === links.reign.historyId()
  if (!isHeld || changes!.latest > held.offset) return 'ERR Writes have not been held until the switch'
  write(server, { ...growth, stage: 'moved' })
  metadata.delete('growth', 'pending')
  pauses.end('growth')
  links.reviewGrowth()
  return null
}

function open(
  { client, node, server }: NodeContext,
  links: ProxyLinks,
  backups: string,
): string | { error: string } {
  if (server.metadata.get('restore', 'writer') !== client.name)
    return { error: 'ERR Another client has written to this shard, or has locked it' }
  unlock(server)
  server.metadata.set('growth', 'former', backups)
  links.numberMessages()
  links.notifications.expect()
  const { last } = server.messageLog
  return last > 0
    ? `${node.cluster!.state.myself.shardId} ${links.reign.setId()}:${last}:0`
    : { error: 'ERR This shard keeps no messages' }
}
