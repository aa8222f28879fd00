import { oneKey } from '../../../shared/command/command.ts'
import { NO_ELEMENT } from '../../values/vector-set/elements.ts'
import { elementAt, readSet, vectorSetCommand } from './lookup.ts'
import { replyAttributes } from './reply-elements.ts'

export const vgetattr = vectorSetCommand({
  name: 'VGETATTR',
  since: '8.0.0',
  arity: 3,
  summary: "Gives an element's attributes as they were set.",
  complexity: 'O(log(N)) for N elements.',
  syntax: 'key element',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const set = readSet(ctx, args)
    const element = elementAt(set, args, 2)
    if (set === null || element === NO_ELEMENT) ctx.reply.null()
    else replyAttributes(ctx.reply, set, element)
  },
})
