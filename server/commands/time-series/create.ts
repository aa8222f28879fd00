import { oneKey } from '../../../shared/command/command.ts'
import { refusal } from '../../values/time-series/limits.ts'
import { seriesCommand } from './series-command.ts'
import { CREATE_SYNTAX, createSeries, readOptions } from './settings.ts'

export const tsCreate = seriesCommand({
  name: 'TS.CREATE',
  arity: -2,
  summary: 'Sets up a series without samples.',
  complexity: 'O(L) for L labels.',
  syntax: `key ${CREATE_SYNTAX}`,
  flags: ['write', 'denyoom', 'fast'],
  usesHeap: true,
  keys: oneKey('RW', 'insert'),
  run(ctx, args) {
    const options = readOptions(args, 2)
    if (ctx.db.write(args, 1) !== 0) throw refusal('key already exists')
    createSeries(ctx, args, options)
    ctx.alsoChanged(ctx.db, args, 1, 'd', 'ts.create')
    ctx.reply.ok()
  },
})
