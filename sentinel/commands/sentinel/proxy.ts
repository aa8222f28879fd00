/** SENTINEL PROXY: a proxy reports, and is briefed. Only Holdfast has it. */
import { admitsProof, CERTIFICATE, proofOf } from '../../../shared/acl/log-in.ts'
import { hashOf } from '../../../shared/acl/user.ts'
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { PROXY_NAME } from '../../../shared/client/peers.ts'
import { command } from '../../../shared/command/command.ts'
import { PROXY_REPORTS, type ProxyLogin, readProxyDetails } from '../../../shared/replication/briefing.ts'
import { NO_SUCH_MASTER } from '../../core/admin/queries.ts'
import { briefingFor, noteProxy } from '../../core/deployment/proxies.ts'
import type { SentinelContext } from '../../engine/context.ts'
import { mayReport } from '../../engine/strangers.ts'

/** Judges the connection's login whenever it is called, so a change of passwords shows at once. */
function loginOf({ client, host, sentinel: { state } }: SentinelContext): () => ProxyLogin {
  const [name, proof] = [client.user, proofOf(client)]
  return () => {
    const user = host.users.get(name)
    if (user === undefined || !admitsProof(user, proof)) return 'refused'
    // The sentinels use a first password among themselves before they demand it.
    const coming = state.sentinelPass && !state.sentinelUser ? hashOf(latin1Bytes(state.sentinelPass)) : proof
    return proof === CERTIFICATE || proof === (user.hashes().at(-1) ?? coming) ? 'current' : 'old'
  }
}

export const sentinelProxy = command<SentinelContext>({
  name: 'PROXY',
  group: 'sentinel',
  since: '7.2.4',
  arity: -7,
  summary: 'Takes the report of a proxy, and tells it the sentinels.',
  complexity: 'O(N) for N members.',
  syntax: 'master-name deployment-id ip port:integer state [details]',
  flags: ['admin', 'only_sentinel'],
  run(ctx, args) {
    const { sentinel } = ctx
    const master = sentinel.state.masters.get(args.text(2))
    if (master === undefined) return ctx.answer(NO_SUCH_MASTER)
    if (args.text(3) !== master.deploymentId)
      return ctx.reply.error('ERR That is not the ID of this deployment')
    const [host, digits] = [args.text(4), args.text(5)]
    const port = Number(digits)
    const report = PROXY_REPORTS.find(each => each === args.text(6))
    if (!/^[\w.:%-]{1,255}$/.test(host) || !/^\d+$/.test(digits) || port > 65_535 || report === undefined)
      return ctx.reply.error('ERR Invalid address or state of a proxy')
    const details = args.argc === 8 ? readProxyDetails(args.text(7)) : null
    if (args.argc > 7 && details === null) return ctx.reply.error('ERR Invalid details of a proxy')
    ctx.client.name ||= PROXY_NAME
    // Others are briefed all the same, since that is no secret.
    if (mayReport(ctx, master, { host, port }))
      noteProxy(sentinel.state, master, { host, port, report, details, login: loginOf(ctx) }, sentinel.now())
    ctx.answer(JSON.stringify(briefingFor(sentinel.state, master, host, port)))
  },
})
