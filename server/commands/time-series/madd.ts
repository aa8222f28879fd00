import { manyKeys } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { CommandBuffer } from '../../log/command-buffer.ts'
import type { NodeContext } from '../../subsystems.ts'
import { seriesType } from '../../values/time-series/series-type.ts'
import { beginWork, isOverworked, TOO_MUCH_WORK } from '../work-limit.ts'
import { addSample, isNow, NOT_A_SERIES, nowOf, readSample, refuse, sample } from './add-sample.ts'
import { seriesCommand, wrongArity } from './series-command.ts'

export const tsMadd = seriesCommand({
  name: 'TS.MADD',
  arity: -4,
  summary: 'Stores several samples in series that exist. Each gets its own answer, which may be an error.',
  complexity: 'That of TS.ADD for each sample.',
  syntax: 'samples=(key timestamp value:double)...',
  flags: ['write', 'denyoom'],
  keys: manyKeys(1, 3, 'RW', 'insert'),
  run(ctx, args) {
    const { argc } = args
    if (argc % 3 !== 1) throw wrongArity(args)
    ctx.reply.array((argc - 1) / 3)
    beginWork()
    let now = 0
    // The request is logged as it is, unless a sample has the time `*` or was not stored.
    let isVerbatim = true
    let log: CommandBuffer | null = null
    for (let at = 1; at < argc; at += 3) {
      const isAutomatic = isNow(args, at + 1)
      if (isAutomatic && now === 0) now = nowOf(ctx)
      const isStored = add(ctx, args, at, now)
      if (isVerbatim && (isAutomatic || !isStored)) {
        isVerbatim = false
        log = ctx.logAs('TS.MADD')?.args(args, 1, at) ?? null
      }
      if (!isStored) continue
      log
        ?.arg(args, at)
        .number(sample.time)
        .arg(args, at + 2)
      ctx.changedSilently(args, at)
    }
    for (let at = 1; at < argc; at += 3) ctx.event(args, at, 'd', 'ts.add')
  },
})

function add(ctx: NodeContext, args: Args, at: number, now: number): boolean {
  const error = isOverworked(ctx, args) ? TOO_MUCH_WORK : readSample(args, at, now)
  if (error !== null) return refuse(ctx, error)
  if (ctx.db.write(args, at) === 0 || !ctx.holds(seriesType)) return refuse(ctx, NOT_A_SERIES)
  return addSample(ctx, args, at, ctx.values.series.open(), null)
}
