import { oneKey } from '../../../shared/command/command.ts'
import { NO_ELEMENT } from '../../values/vector-set/elements.ts'
import { elementAt, readSet, vectorSetCommand } from './lookup.ts'

export const vemb = vectorSetCommand({
  name: 'VEMB',
  since: '8.0.0',
  arity: -3,
  summary: "Gives an element's vector, as far as its quantization has kept it, or its stored bytes.",
  complexity: 'O(D+log(N)) for N elements of D dimensions.',
  syntax: 'key element [RAW]',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const { reply } = ctx
    for (let i = 3; i < args.argc; i++) if (!args.is(i, 'RAW')) return reply.error('ERR invalid option')
    const set = readSet(ctx, args)
    const element = elementAt(set, args, 2)
    if (set === null || element === NO_ELEMENT) return reply.null()
    if (args.argc === 3) {
      reply.array(set.dimensions)
      for (const component of set.vector(element)) reply.double(component)
      return
    }
    const { bytes, norm, range } = set.stored(element)
    const { name, shape } = set.quantization
    const hasRange = shape.component === 'INT8'
    reply.array(hasRange ? 4 : 3)
    reply.status(name)
    reply.bulkBytes(bytes)
    reply.double(norm)
    if (hasRange) reply.double(range)
  },
})
