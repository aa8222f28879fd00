import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { expireFields } from './expire-fields.ts'

export const hpexpire = command<ServerContext>({
  name: 'HPEXPIRE',
  group: 'hash',
  since: '7.4.0',
  arity: -6,
  summary: 'Makes fields of a hash expire after some milliseconds.',
  complexity: 'O(M*log(N)) for M fields given and N that have an expiry.',
  syntax: 'key milliseconds:integer condition=[NX|XX|GT|LT] fields=FIELDS (numfields:integer field...)',
  flags: ['write', 'fast'],
  keys: oneKey('RW', 'update'),
  run(ctx, args) {
    expireFields(ctx, args, false, true, 'hpexpire')
  },
})
