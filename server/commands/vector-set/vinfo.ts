import { oneKey } from '../../../shared/command/command.ts'
import { readSet, vectorSetCommand } from './lookup.ts'

export const vinfo = vectorSetCommand({
  name: 'VINFO',
  since: '8.0.0',
  arity: 2,
  summary: 'Describes the form and the size of a vector set.',
  complexity: 'O(1)',
  syntax: 'key',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const { reply } = ctx
    const set = readSet(ctx, args)
    if (set === null) return reply.nullArray()
    const numbers = Object.entries({
      'hnsw-m': set.m,
      'vector-dim': set.dimensions,
      'projection-input-dim': set.inputs,
      size: set.size,
      'max-level': set.graph.topLevel,
      'attributes-count': set.attributed,
      'vset-uid': set.uid,
      // Nodes are numbered without gaps.
      'hnsw-max-node-uid': set.size,
    })
    reply.map(1 + numbers.length)
    reply.status('quant-type')
    reply.status(set.quantization.name)
    for (const [name, n] of numbers) {
      reply.status(name)
      reply.integer(n)
    }
  },
})
