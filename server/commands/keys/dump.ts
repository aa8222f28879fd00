import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { fileTarget } from '../../persistence/file-dialect.ts'
import { dumpValue } from '../../rdb/dump-payload.ts'

export const dump = command<ServerContext>({
  name: 'DUMP',
  group: 'generic',
  since: '2.6.0',
  arity: 2,
  summary: "Packs a key's value into a payload for RESTORE.",
  complexity: 'O(N) for a value of N bytes.',
  syntax: 'key',
  flags: ['readonly'],
  categories: ['@keyspace'],
  tips: ['nondeterministic_output'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const { db, reply, server } = ctx
    const ref = db.read(args, 1)
    if (ref === 0) return reply.null()
    reply.bulkBytes(dumpValue(ctx.values, db, server.store.bool('rdbcompression'), fileTarget(server)))
  },
})
