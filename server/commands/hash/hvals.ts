import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { replyFields } from './reply-fields.ts'

export const hvals = command<ServerContext>({
  name: 'HVALS',
  group: 'hash',
  since: '2.0.0',
  arity: 2,
  summary: "Lists a hash's values without their field names.",
  complexity: 'O(N) for a hash of N fields.',
  syntax: 'key',
  flags: ['readonly'],
  tips: ['nondeterministic_output_order'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    replyFields(ctx, args, false, true)
  },
})
