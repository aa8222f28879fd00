import { command } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'

export const lcs = command<NodeContext>({
  name: 'LCS',
  group: 'string',
  since: '7.0.0',
  arity: -3,
  summary: 'Finds the longest subsequence that two strings have in common.',
  complexity: 'O(N*M) in time and memory, for strings of N and M bytes.',
  syntax: 'key1:key key2:key [LEN] [IDX] [MINMATCHLEN len:integer] [WITHMATCHLEN]',
  flags: ['readonly'],
  keys: [{ flags: ['RO', 'access'], begin: { index: 1 }, find: { last: 1, step: 1, limit: 0 } }],
  run: (ctx, args) => ctx.node.lazyCode.lcs().replyCommon(ctx, args),
})
