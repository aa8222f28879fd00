import { oneKey } from '../../../shared/command/command.ts'
import { readSet, vectorSetCommand } from './lookup.ts'

export const vcard = vectorSetCommand({
  name: 'VCARD',
  since: '8.0.0',
  arity: 2,
  summary: 'Counts the elements of a vector set.',
  complexity: 'O(1)',
  syntax: 'key',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO'),
  run(ctx, args) {
    ctx.reply.integer(readSet(ctx, args)?.size ?? 0)
  },
})
