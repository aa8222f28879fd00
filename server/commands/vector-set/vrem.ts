import { oneKey } from '../../../shared/command/command.ts'
import { NO_ELEMENT } from '../../values/vector-set/elements.ts'
import { elementAt, vectorSetCommand, writeSet } from './lookup.ts'

export const vrem = vectorSetCommand({
  name: 'VREM',
  since: '8.0.0',
  arity: 3,
  summary: 'Takes an element out of a vector set, and links its neighbors to each other.',
  complexity: 'O(D*M*M+log(N)) for N elements of D dimensions with M links each.',
  syntax: 'key element',
  flags: ['write'],
  keys: oneKey('RW', 'access', 'update'),
  run(ctx, args) {
    const set = writeSet(ctx, args)
    const element = elementAt(set, args, 2)
    if (set === null || element === NO_ELEMENT) return ctx.reply.boolean(false)
    if (set.size === 1) ctx.db.remove()
    else set.remove(element)
    ctx.changedSilently(args, 1)
    ctx.reply.boolean(true)
  },
})
