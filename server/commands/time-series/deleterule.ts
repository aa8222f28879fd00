import { refusal } from '../../values/time-series/limits.ts'
import { feeds } from './links.ts'
import { seriesCommand, seriesOf } from './series-command.ts'

export const tsDeleterule = seriesCommand({
  name: 'TS.DELETERULE',
  arity: 3,
  summary: 'Ends the rule between two series. The destination keeps its samples.',
  complexity: 'O(R) for R rules of the source.',
  syntax: 'source:key destination:key',
  flags: ['write', 'fast'],
  keys: [{ flags: ['RW', 'update'], begin: { index: 1 }, find: { last: 1, step: 1, limit: 0 } }],
  run(ctx, args) {
    const [from, to] = [args.text(1), args.text(2)]
    const { rules } = seriesOf(ctx, ctx.db.write(args, 1))
    if (!rules.destinations.includes(to) || !feeds(ctx, from, to))
      throw refusal('compaction rule does not exist')
    rules.keep(other => other !== to)
    seriesOf(ctx, ctx.db.write(args, 2)).rules.source = null
    ctx.changed(args, 1, 'd', 'ts.deleterule:src')
    ctx.alsoChanged(ctx.db, args, 2, 'd', 'ts.deleterule:dest')
    ctx.reply.ok()
  },
})
