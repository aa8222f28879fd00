import { oneKey } from '../../../shared/command/command.ts'
import { vectorSetCommand } from './lookup.ts'

export const vsim = vectorSetCommand({
  name: 'VSIM',
  since: '8.0.0',
  arity: -4,
  summary: 'Finds the elements whose vectors point most nearly the same way as a given one, the best first.',
  complexity: 'O(D*EF*log(N)) for N elements of D dimensions; O(D*N) with TRUTH.',
  syntax:
    'key query=(ELE element|FP32 floats|VALUES (dimensions:integer value:double...)) [WITHSCORES] ' +
    '[WITHATTRIBS] [COUNT count:integer] [EPSILON distance:double] [EF candidates:integer] ' +
    '[FILTER expression] [FILTER-EF effort:integer] [TRUTH] [NOTHREAD]',
  flags: ['readonly'],
  keys: oneKey('RO', 'access'),
  run: (ctx, args) => ctx.node.lazyCode.similar().replySimilar(ctx, args),
})
