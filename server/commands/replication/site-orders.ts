/** The work of SITE and REPLCONF SITE, which a server loads when it first hears of a second site. */
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import { maySpeakAsMember, notMember } from '../../replication/rights.ts'
import { detach, join, promote, rejoin, seal } from '../../site/core/orders.ts'
import { GREETING_BYTES_MAX } from '../../site/greetings.ts'
import type { NodeContext } from '../../subsystems.ts'
import { NOT_A_RECORD, recordArg } from './deployment.ts'

export { Site } from '../../site/site.ts'

export function runSite(ctx: NodeContext, name: string, args: Args): void {
  const error = unfit(ctx) ?? order(ctx, name, args)
  if (error === null) ctx.reply.ok()
  else ctx.reply.error(error)
}

/** Why this deployment cannot be one of two sites, or null. */
function unfit({ node, server }: NodeContext): string | null {
  if (node.pairing.isPaired) return null
  if (server.inCluster) return 'ERR a cluster cannot have a second site'
  if (server.settings.quorumWrites === 'no') return 'ERR a second site needs quorum writes (quorum-writes)'
  if (node.deployment.id === '') return 'ERR a second site needs a deployment-id: see "holdfast members"'
  return server.store.bool('appendonly') ? null : "ERR a second site needs 'appendonly yes'"
}

function order(ctx: NodeContext, name: string, args: Args): string | null {
  const site = ctx.node.pairing.open()
  const fresh = ctx.server.random.hex(40)
  if (name === 'DETACH') return site.order(detach)
  if (name === 'REJOIN') return site.order(rejoin)
  if (name === 'JOIN') {
    const record = recordArg(args)
    return record === null
      ? NOT_A_RECORD
      : (olderMember(ctx) ?? site.order(facts => join(facts, record, fresh)))
  }
  const epoch = args.integer(2)
  if (Number.isNaN(epoch)) return errors.notInteger
  if (name === 'SWITCH')
    return olderMember(ctx) ?? site.order(facts => seal(facts, epoch, site.lag.ms, fresh))
  if (args.argc > 4 || (args.argc === 4 && !args.is(3, 'MINORITY'))) return errors.syntax
  return site.order(facts => promote(facts, epoch, args.argc === 4, fresh))
}

/** As the next primary it would pass over a seal. */
function olderMember({ node }: NodeContext): string | null {
  const peer = node.replication.primary.peers.values().find(each => each.knowsQuorum && each.memberId === '')
  return peer === undefined
    ? null
    : `ERR the replica ${peer.name} is Redis or Valkey, or has no deployment-id`
}

/** See server/site/greetings.ts. */
export function answerGreeting(ctx: NodeContext, args: Args): void {
  const { client, node, reply, server } = ctx
  if (!maySpeakAsMember(server, client))
    return reply.error(`NOPERM ${notMember(server, client, 'REPLCONF SITE')}`)
  const refusal = server.busy ?? (node.quorum.memberState.site ? null : unfit(ctx))
  if (refusal !== null) return reply.error(refusal)
  const site = node.pairing.open()
  const wrong = site.greetings.hear(ctx.mayWait() ? args.text(2, GREETING_BYTES_MAX) : '')
  if (wrong !== null) return reply.error(`ERR REPLCONF SITE: ${wrong}`)
  site.changed()
  reply.status(JSON.stringify(site.greeting()))
}
