import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { rankCommand } from './rank.ts'

export const zrank = command<ServerContext>({
  name: 'ZRANK',
  group: 'sorted-set',
  since: '2.0.0',
  arity: -3,
  summary: "Tells a member's rank, counting from 0 at the lowest score.",
  complexity: 'O(log(N)) for a set of N members.',
  syntax: 'key member [WITHSCORE@7.2.0]',
  flags: ['readonly', 'fast'],
  history: [['7.2.0', 'New option: `WITHSCORE`.']],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    rankCommand(ctx, args, false)
  },
})
