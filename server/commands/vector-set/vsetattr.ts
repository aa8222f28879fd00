import { oneKey } from '../../../shared/command/command.ts'
import { NO_ELEMENT } from '../../values/vector-set/elements.ts'
import { attributesAt } from './arguments.ts'
import { elementAt, vectorSetCommand, writeSet } from './lookup.ts'

export const vsetattr = vectorSetCommand({
  name: 'VSETATTR',
  since: '8.0.0',
  arity: 4,
  summary: "Replaces an element's attributes, a JSON object for filters. An empty text removes them.",
  complexity: 'O(log(N)) for N elements.',
  syntax: 'key element attributes',
  flags: ['write', 'fast'],
  keys: oneKey('RW', 'access', 'update'),
  run(ctx, args) {
    const attributes = attributesAt(ctx, args, 3)
    const set = writeSet(ctx, args)
    const element = elementAt(set, args, 2)
    if (set === null || element === NO_ELEMENT) return ctx.reply.boolean(false)
    set.setAttributes(element, attributes)
    ctx.changedSilently(args, 1)
    ctx.reply.boolean(true)
  },
})
