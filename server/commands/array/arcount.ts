import { oneKey } from '../../../shared/command/command.ts'
import { arrayCommand, readArray } from './open-array.ts'

export const arcount = arrayCommand({
  name: 'ARCOUNT',
  arity: 2,
  summary: 'Counts the elements of an array, without its gaps.',
  complexity: 'O(1).',
  syntax: 'key',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const arrays = readArray(ctx, args)
    if (arrays === undefined) return
    ctx.reply.integer(arrays?.count ?? 0)
  },
})
