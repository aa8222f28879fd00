import { command } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'

export const swapdb = command<ServerContext>({
  name: 'SWAPDB',
  group: 'server',
  since: '4.0.0',
  arity: 3,
  summary: 'Exchanges the contents of two databases, for all connections at once.',
  complexity: 'O(N) for N keys that clients watch or wait for.',
  syntax: 'index1:integer index2:integer',
  flags: ['write', 'fast'],
  route: 'any',
  categories: ['@keyspace', '@dangerous'],
  run(ctx, args) {
    const { keyspace } = ctx.server
    if (ctx.server.inCluster) return ctx.reply.error('ERR SWAPDB is not allowed in cluster mode')
    const first = readIndex(ctx, args, 1, 'ERR invalid first DB index')
    if (Number.isNaN(first)) return
    const second = readIndex(ctx, args, 2, 'ERR invalid second DB index')
    if (Number.isNaN(second)) return
    const a = keyspace.databases[first]
    const b = keyspace.databases[second]
    if (a === undefined || b === undefined) return ctx.reply.error(errors.dbIndex)
    keyspace.state.events.asOneFlush(() => keyspace.swap(a, b))
    ctx.dirty++
    ctx.reply.ok()
  },
})

/**
 * The integer at argument i, whether or not it is a database; NaN after an error reply, when it does not fit
 * 32 bits.
 */
function readIndex(ctx: ServerContext, args: Args, i: number, error: string): number {
  const index = args.integer(i)
  if (index === (index | 0)) return index
  ctx.reply.error(error)
  return Number.NaN
}
