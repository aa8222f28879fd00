/**
 * PFCOUNT: for a single key, the cardinality is cached in the value; that is a change, which replicas get
 * too.
 */

import { command } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { cacheCardinality, cachedCardinality, exactCardinality } from '../../values/hyperloglog/form.ts'
import { type } from '../../values/type-numbers.ts'
import { CORRUPTED, mergeKeys, openHyperLogLog, ranks, workbench } from './open-hyperloglog.ts'

export const pfcount = command<ServerContext>({
  name: 'PFCOUNT',
  group: 'hyperloglog',
  since: '2.8.9',
  arity: -2,
  summary: 'Estimates how many different elements some HyperLogLogs have seen together.',
  complexity: "O(N) for N keys, at 16,384 registers each; one key's count is cached.",
  syntax: 'key...',
  flags: ['readonly', 'may_replicate'],
  keys: [
    {
      flags: ['RW', 'access'],
      begin: { index: 1 },
      find: { last: -1, step: 1, limit: 0 },
      notes: 'A write, since the count of a single key is cached in its value.',
    },
  ],
  run(ctx, args) {
    const { db, reply } = ctx
    if (args.argc > 2) {
      if (mergeKeys(ctx, args, 1) !== null) reply.integer(workbench.countRanks(ranks))
      return
    }
    const ref = openHyperLogLog(ctx, ctx.read(args, 1, type.string))
    if (ref === -1) return
    if (ref === 0) return reply.integer(0)
    const { valueBytes, valueAt, valueLength } = db.records
    const cached = cachedCardinality(valueBytes, valueAt)
    if (cached > Number.MAX_SAFE_INTEGER) return reply.bigInteger(exactCardinality(valueBytes, valueAt))
    if (cached >= 0) {
      ctx.brief = true
      return reply.integer(cached)
    }
    const cardinality = workbench.count(valueBytes, valueAt, valueLength)
    if (cardinality < 0) return reply.error(CORRUPTED)
    db.writeAgain(args, 1)
    cacheCardinality(db.records.valueBytes, db.records.valueAt, cardinality)
    ctx.changedSilently(args, 1)
    reply.integer(cardinality)
  },
})
