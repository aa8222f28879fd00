/** What the subcommands of CLUSTER have in common. */
import { type Command, command } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { Request } from '../../cluster/core/requests.ts'
import type { LazySubcommand, NodeContext } from '../../subsystems.ts'
import { clusterDisabled } from './disabled.ts'

interface Form extends Omit<Command<NodeContext>, 'group' | 'run'> {
  run(ctx: NodeContext, args: Args, cluster: Cluster): void
}

/** The flags of a subcommand that changes the cluster. */
export const CHANGES: Form['flags'] = ['admin', 'stale', 'no_async_loading']

/** A subcommand that runs only in cluster mode. */
export function subcommand({ run, ...form }: Form): Command<NodeContext> {
  return command<NodeContext>({
    ...form,
    group: 'cluster',
    run: (ctx, args) => (ctx.node.cluster === null ? clusterDisabled(ctx) : run(ctx, args, ctx.node.cluster)),
  })
}

/** Runs a function of `code.ts`. */
export function lazily(name: LazySubcommand): Form['run'] {
  return (ctx, args, cluster) => ctx.node.lazyCode.cluster()[name](ctx, args, cluster)
}

/** Makes a change, and replies with its error or as `replyWhenSaved`. */
export function change(ctx: NodeContext, cluster: Cluster, ...request: Request): void {
  const refusal = cluster.request(...request)
  if (refusal === null) replyWhenSaved(ctx, cluster)
  else ctx.reply.error(refusal)
}

/** Replies when nodes.conf has the changes; in a transaction, at once. Other clients are served meanwhile. */
export function replyWhenSaved(ctx: NodeContext, cluster: Cluster, status = 'OK'): void {
  if (!cluster.isUnsaved || !ctx.mayWait()) return ctx.reply.status(status)
  const { waiting } = ctx.engine
  const outcome = ctx.waitForOutcome()
  cluster.whenSaved(failure => {
    const error = failure === null ? null : `ERR error saving the cluster node config: ${failure}`
    ctx.server.outsideScript(() => waiting.report(outcome, error, status))
  })
}

/** Argument i as the ID of a node, short enough for an error. */
export function readId(args: Args, i: number): string {
  return args.text(i, 128)
}
