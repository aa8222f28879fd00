import { oneKey } from '../../../shared/command/command.ts'
import { NO_ELEMENT } from '../../values/vector-set/elements.ts'
import { elementAt, readSet, vectorSetCommand } from './lookup.ts'

export const vismember = vectorSetCommand({
  name: 'VISMEMBER',
  since: '8.2.0',
  arity: 3,
  summary: 'Tells whether a vector set has an element of this name.',
  complexity: 'O(log(N)) for N elements.',
  syntax: 'key element',
  flags: ['readonly'],
  keys: oneKey('RO'),
  run(ctx, args) {
    ctx.brief = true
    ctx.reply.boolean(elementAt(readSet(ctx, args), args, 2) !== NO_ELEMENT)
  },
})
