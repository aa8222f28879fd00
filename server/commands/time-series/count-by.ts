/** TS.INCRBY and TS.DECRBY. */
import type { Args } from '../../../shared/resp/args.ts'
import type { NodeContext } from '../../subsystems.ts'
import { refusal, SeriesError } from '../../values/time-series/limits.ts'
import { addSample, isNow, nowOf, sample, timeError } from './add-sample.ts'
import { doubleAt, find, integerAt, seriesOf } from './series-command.ts'
import { CREATE_SYNTAX, createSeries, readOptions } from './settings.ts'

export const COUNT_SYNTAX = `key amount:double [TIMESTAMP timestamp] ${CREATE_SYNTAX}`

export const COUNT_COMPLEXITY = 'That of TS.ADD.'

export function countBy(ctx: NodeContext, args: Args, sign: 1 | -1): void {
  const ref = ctx.db.write(args, 1)
  const existing = ref === 0 ? null : seriesOf(ctx, ref)
  const amount = doubleAt(args, 2)
  if (Number.isNaN(amount)) throw refusal('invalid increase/decrease value')
  const at = find(args, 'TIMESTAMP', 3) + 1
  const isAutomatic = at === 0 || (at < args.argc && isNow(args, at))
  const time = isAutomatic ? nowOf(ctx) : integerAt(args, at)
  const error = timeError(time)
  if (error !== null) throw new SeriesError(error)
  const series = existing ?? createSeries(ctx, args, readOptions(args, 3))
  if (time < series.lastTime)
    throw new SeriesError('TSDB: timestamp must be equal to or higher than the maximum existing timestamp')
  const { lastValue } = series
  if (Number.isNaN(lastValue)) throw refusal('cannot increment/decrement NaN value')
  sample.time = time
  sample.value = lastValue + sign * amount
  const event = sign > 0 ? 'ts.incrby' : 'ts.decrby'
  if (!addSample(ctx, args, 1, series, 'last')) return ctx.event(args, 1, 'g', event)
  ctx.changed(args, 1, 'g', event)
  if (!isAutomatic && existing !== null) return
  ctx
    .logAs(sign > 0 ? 'TS.INCRBY' : 'TS.DECRBY')
    ?.args(args, 1, 3)
    .text('TIMESTAMP')
    .number(time)
}
