import { oneKey } from '../../../shared/command/command.ts'
import { COUNT_COMPLEXITY, COUNT_SYNTAX, countBy } from './count-by.ts'
import { seriesCommand } from './series-command.ts'

export const tsIncrby = seriesCommand({
  name: 'TS.INCRBY',
  arity: -3,
  summary: 'Stores the last value plus an amount as the latest sample. A missing series is created.',
  complexity: COUNT_COMPLEXITY,
  syntax: COUNT_SYNTAX,
  flags: ['write', 'denyoom'],
  usesHeap: true,
  keys: oneKey('RW', 'access', 'update'),
  run(ctx, args) {
    countBy(ctx, args, 1)
  },
})
