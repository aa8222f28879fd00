import { command, oneKey } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'

export const bitfieldRo = command<NodeContext>({
  name: 'BITFIELD_RO',
  group: 'bitmap',
  since: '6.0.0',
  arity: -2,
  summary: 'BITFIELD with only GET, so that replicas can run it.',
  complexity: 'O(N) for N operations.',
  syntax: 'key [encoding_offset=GET (encoding offset:integer)]...',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run: (ctx, args) => ctx.node.lazyCode.rare().runBitfield(ctx, args, true),
})
