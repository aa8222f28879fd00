import { oneKey } from '../../../shared/command/command.ts'
import { wrongArity } from '../../../shared/resp/errors.ts'
import { NO_ELEMENT } from '../../values/vector-set/elements.ts'
import { elementAt, readSet, vectorSetCommand } from './lookup.ts'
import { replyName } from './reply-elements.ts'

export const vlinks = vectorSetCommand({
  name: 'VLINKS',
  since: '8.0.0',
  arity: -3,
  summary: 'Lists what an element is linked to, from its top level down.',
  complexity: 'O(M+log(N)) for N elements with M links each.',
  syntax: 'key element [WITHSCORES]',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const { reply } = ctx
    const withScores = args.argc === 4 && args.is(3, 'WITHSCORES')
    if (args.argc > 3 && !withScores) return reply.error(wrongArity('vlinks'))
    const set = readSet(ctx, args)
    const element = elementAt(set, args, 2)
    if (set === null || element === NO_ELEMENT) return reply.null()
    const { links } = set.graph
    const node = set.elements.node(element)
    reply.array(links.levelOf(node) + 1)
    for (let level = links.levelOf(node); level >= 0; level--) {
      const neighbors = links.neighbors(node, level)
      if (withScores) reply.map(neighbors.length)
      else reply.array(neighbors.length)
      for (const { id, distance } of neighbors) {
        replyName(reply, set, set.elementOf(id))
        if (withScores) reply.double(set.similarity(distance))
      }
    }
  },
})
