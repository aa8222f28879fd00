import { oneKey } from '../../../shared/command/command.ts'
import { readSet, vectorSetCommand } from './lookup.ts'

export const vdim = vectorSetCommand({
  name: 'VDIM',
  since: '8.0.0',
  arity: 2,
  summary: 'Tells how many components each stored vector has.',
  complexity: 'O(1)',
  syntax: 'key',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO'),
  run(ctx, args) {
    const set = readSet(ctx, args)
    if (set === null) ctx.reply.error('ERR key does not exist')
    else ctx.reply.integer(set.dimensions)
  },
})
