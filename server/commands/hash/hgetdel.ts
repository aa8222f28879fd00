import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { firstField } from './field-list.ts'
import { findField, tellExpired } from './find-field.ts'
import { dropEmpty, openToWrite } from './open-hash.ts'
import { fieldsToTell, tellFields } from './tell-fields.ts'

export const hgetdel = command<ServerContext>({
  name: 'HGETDEL',
  group: 'hash',
  since: '8.0.0',
  arity: -5,
  summary: 'Reads fields of a hash and removes them.',
  complexity: 'O(N) for N fields given.',
  syntax: 'key fields=FIELDS (numfields:integer field...)',
  flags: ['write', 'fast'],
  keys: oneKey('RW', 'access', 'delete'),
  run(ctx, args) {
    if (!openToWrite(ctx, args)) return
    const first = firstField(ctx, args, 2)
    if (first === 0) return
    const { reply } = ctx
    const { hashes } = ctx.values
    const { value } = hashes
    const expired: Uint8Array[] = []
    const told = fieldsToTell(ctx)
    let deleted = 0
    reply.array(args.argc - first)
    for (let i = first; i < args.argc; i++) {
      if (!findField(ctx, args, i, expired)) {
        reply.null()
        continue
      }
      reply.bulk(value.bytes, value.off, value.len)
      hashes.remove()
      told?.push(args.view(i))
      deleted++
    }
    tellExpired(ctx, args, expired)
    if (deleted > 0) {
      ctx.changed(args, 1, 'h', 'hdel')
      tellFields(ctx, args, 'hdel', told)
      ctx.dirty += deleted - 1
    }
    dropEmpty(ctx, args)
    if (deleted > 0) ctx.logAs('HDEL')?.arg(args, 1).args(args, first)
  },
})
