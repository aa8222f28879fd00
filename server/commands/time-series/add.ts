import { oneKey } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { NodeContext } from '../../subsystems.ts'
import { seriesType } from '../../values/time-series/series-type.ts'
import { addSample, isNow, NOT_A_SERIES, nowOf, readSample, refuse, sample } from './add-sample.ts'
import { find, seriesCommand } from './series-command.ts'
import { CREATE_SYNTAX, createSeries, POLICY_SYNTAX, readOptions, readPolicy } from './settings.ts'

export const tsAdd = seriesCommand({
  name: 'TS.ADD',
  arity: -4,
  summary:
    'Stores a value under a timestamp, or under the present time for `*`. A missing series is created.',
  complexity:
    'O(R) for R rules. A sample that is not the latest rewrites its chunk and one bucket for each rule.',
  syntax: `key timestamp value:double [override=ON_DUPLICATE ${POLICY_SYNTAX}] ${CREATE_SYNTAX}`,
  flags: ['write', 'denyoom'],
  usesHeap: true,
  keys: oneKey('RW', 'insert'),
  run(ctx, args) {
    // The module announces also a sample that it has not stored.
    if (add(ctx, args)) ctx.changed(args, 1, 'd', 'ts.add')
    else ctx.event(args, 1, 'd', 'ts.add')
  },
})

function add(ctx: NodeContext, args: Args): boolean {
  const isAutomatic = isNow(args, 2)
  const error = readSample(args, 1, isAutomatic ? nowOf(ctx) : 0)
  if (error !== null) return refuse(ctx, error)
  if (ctx.db.write(args, 1) === 0) {
    addSample(ctx, args, 1, createSeries(ctx, args, readOptions(args, 4)), null)
    ctx.logAs('TS.ADD')?.arg(args, 1).number(sample.time).arg(args, 3)
    return true
  }
  if (!ctx.holds(seriesType)) return refuse(ctx, NOT_A_SERIES)
  const series = ctx.values.series.open()
  const policy = args.argc === 4 ? null : readPolicy(args, find(args, 'ON_DUPLICATE', 4))
  ctx.brief = true
  if (!addSample(ctx, args, 1, series, policy)) return false
  if (isAutomatic) ctx.logAs('TS.ADD')?.arg(args, 1).number(sample.time).args(args, 3)
  return true
}
