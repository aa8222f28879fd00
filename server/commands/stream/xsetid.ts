import { command, oneKey } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'

export const xsetid = command<NodeContext>({
  name: 'XSETID',
  group: 'stream',
  since: '5.0.0',
  arity: -3,
  summary: "Overwrites a stream's last ID and its counters, as when rebuilding it.",
  complexity: 'O(1)',
  syntax: 'key last-id [ENTRIESADDED entries-added:integer@7.0.0] [MAXDELETEDID max-deleted-entry-id@7.0.0]',
  flags: ['write', 'denyoom', 'fast'],
  history: [['7.0.0', 'New options: `ENTRIESADDED`, `MAXDELETEDID`.']],
  keys: oneKey('RW', 'update'),
  run: (ctx, args) => ctx.node.lazyCode.rare().runXsetid(ctx, args),
})
