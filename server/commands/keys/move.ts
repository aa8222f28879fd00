import { command, oneKey } from '../../../shared/command/command.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import { databaseArgument } from './database-argument.ts'

export const move = command<ServerContext>({
  name: 'MOVE',
  group: 'generic',
  since: '1.0.0',
  arity: -3,
  summary: 'Transfers a key to another database, where only REPLACE overwrites one of that name.',
  complexity: 'O(1)',
  syntax: 'key db:integer [REPLACE@9.2.0]',
  flags: ['write', 'fast'],
  categories: ['@keyspace'],
  keys: oneKey('RW', 'access', 'update'),
  run(ctx, args) {
    const { db, reply } = ctx
    if (ctx.server.inCluster) return reply.error('ERR MOVE is not allowed in cluster mode')
    const replaces = args.argc === 4 && args.is(3, 'REPLACE')
    if (args.argc > 3 && !replaces) return reply.error(errors.syntax)
    const target = databaseArgument(ctx, args, 2)
    if (target === null) return
    if (target === db) return reply.error(errors.sameObject)
    if (db.write(args, 1) === 0) return reply.integer(0)
    const old = target.write(args, 1)
    const was = old === 0 ? null : target.records.type(old)
    if (was !== null && !replaces) return reply.integer(0)
    if (was !== null) target.remove()
    const is = db.records.type(db.peek(args, 1))
    target.put(db.take())
    ctx.changed(args, 1, 'g', 'move_from')
    ctx.alsoChanged(target, args, 1, 'g', 'move_to')
    if (was !== null) ctx.overwrites(target, args, 1, was, is)
    if (replaces) {
      // Only Valkey 9.2 knows the option.
      ctx.logAs('SELECT')?.number(target.index)
      ctx.logAs('DEL')?.arg(args, 1)
      ctx.logAs('SELECT')?.number(db.index)
      ctx.logAs('MOVE')?.args(args, 1, 3)
    }
    reply.integer(1)
  },
})
