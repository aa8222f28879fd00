import { oneKey } from '../../../shared/command/command.ts'
import { seriesCommand, seriesOf } from './series-command.ts'
import { ALTER_SYNTAX, readOptions, setLabels } from './settings.ts'

export const tsAlter = seriesCommand({
  name: 'TS.ALTER',
  arity: -2,
  summary: 'Changes the named settings of a series. LABELS replaces all its labels.',
  complexity: 'O(L) for L labels.',
  syntax: `key ${ALTER_SYNTAX}`,
  flags: ['write', 'denyoom'],
  usesHeap: true,
  keys: oneKey('RW', 'update'),
  run(ctx, args) {
    const { settings, labels } = readOptions(args, 2)
    const series = seriesOf(ctx, ctx.db.write(args, 1))
    const old = series.settings
    series.settings = { ...old, ...settings, isPlain: old.isPlain }
    if (labels !== null) setLabels(ctx, args.text(1), series, labels)
    ctx.changed(args, 1, 'd', 'ts.alter')
    ctx.reply.ok()
  },
})
