import { oneKey } from '../../../shared/command/command.ts'
import { seriesCommand } from './series-command.ts'

export const tsInfo = seriesCommand({
  name: 'TS.INFO',
  arity: -2,
  summary: 'Describes the size, settings, labels and rules of a series; with DEBUG also each chunk.',
  complexity: 'O(L+R) for L labels and R rules; with DEBUG also O(C) for C chunks.',
  syntax: 'key [DEBUG]',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run: (ctx, args) => ctx.node.lazyCode.series().replyInfo(ctx, args),
})
