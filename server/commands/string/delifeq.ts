/** DELIFEQ from Valkey 9: deletes a string if it equals the given one. Logged as a DEL. */

import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { type } from '../../values/type-numbers.ts'
import { deleteKey } from '../delete-key.ts'
import { sameValue } from './value-condition.ts'

export const delifeq = command<ServerContext>({
  name: 'DELIFEQ',
  group: 'string',
  since: '9.0.0',
  arity: 3,
  summary: 'Removes a key, provided that it holds exactly this string.',
  complexity: 'O(N) for a string of N bytes.',
  syntax: 'key value',
  flags: ['write', 'fast'],
  keys: oneKey('RW', 'access', 'delete'),
  run(ctx, args) {
    const ref = ctx.write(args, 1, type.string)
    if (ref === -1) return
    if (ref === 0 || !sameValue(ctx, args, 2)) return ctx.reply.integer(0)
    deleteKey(ctx, args, ctx.server.settings.lazyfreeLazyUserDel)
    ctx.reply.integer(1)
  },
})
