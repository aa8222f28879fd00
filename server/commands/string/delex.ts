/**
 * DELEX: deletes one key of any type, or a string that meets a condition. As in Redis 8.4; Valkey 9.2 has
 * only IFEQ and IFNE. Logged as a DEL.
 */

import { command } from '../../../shared/command/command.ts'
import { keyBit } from '../../../shared/command/found-keys.ts'
import { wrongArity } from '../../../shared/resp/errors.ts'
import type { NodeContext } from '../../subsystems.ts'
import { type } from '../../values/type-numbers.ts'
import { deleteKey } from '../delete-key.ts'
import { isCondition, meetsCondition } from './value-condition.ts'

const NOT_A_STRING = 'ERR Key should be of string type if conditions are specified'
const BAD_CONDITION = 'ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE'

export const delex = command<NodeContext>({
  name: 'DELEX',
  group: 'string',
  since: '8.4.0',
  arity: -2,
  summary: 'Removes a key; with a condition, only if its string or digest passes that.',
  complexity: 'O(1); with a condition O(N) for a string of N bytes.',
  syntax: 'key condition=[IFEQ ifeq-value|IFNE ifne-value|IFDEQ ifdeq-digest|IFDNE ifdne-digest]',
  flags: ['write', 'fast'],
  keys: [
    {
      flags: ['RW', 'delete', 'variable_flags'],
      begin: { index: 1 },
      find: { last: 0, step: 1, limit: 0 },
    },
  ],
  getKeys(args, found) {
    found.add(1, args.argc > 2 ? keyBit.RW | keyBit.access | keyBit.delete : keyBit.RM | keyBit.delete)
    return true
  },
  run(ctx, args) {
    const { reply, db } = ctx
    if (args.argc !== 2 && args.argc !== 4) return reply.error(wrongArity('delex'))
    const ref = db.write(args, 1)
    if (ref === 0) return reply.integer(0)
    if (args.argc === 4) {
      if (db.records.type(ref) !== type.string) return reply.error(NOT_A_STRING)
      if (!isCondition(args, 2)) return reply.error(BAD_CONDITION)
      const meets = meetsCondition(ctx, args, 2)
      if (meets === null) return
      if (!meets) return reply.integer(0)
    }
    deleteKey(ctx, args, ctx.server.settings.lazyfreeLazyUserDel)
    reply.integer(1)
  },
})
