import type { KeySpec } from '../../../shared/command/command.ts'
import { refusal, TIME_MAX } from '../../values/time-series/limits.ts'
import { Rule } from '../../values/time-series/rules.ts'
import { feeds, prune, sourceOf } from './links.ts'
import { integerAt, seriesCommand, seriesOf, wrongArity } from './series-command.ts'
import { readBuckets } from './span-options.ts'

/** The destination gets to see what the source holds. */
const keys: KeySpec[] = [
  { flags: ['RW', 'access', 'update'], begin: { index: 1 }, find: { last: 0, step: 1, limit: 0 } },
  { flags: ['RW', 'update'], begin: { index: 2 }, find: { last: 0, step: 1, limit: 0 } },
]

export const tsCreaterule = seriesCommand({
  name: 'TS.CREATERULE',
  arity: -5,
  summary: 'From now on aggregates the samples of one series into buckets, which become those of another.',
  complexity: 'O(R) for R rules of the source.',
  syntax: 'source:key destination:key#1 AGGREGATION aggregator duration:integer [alignment:integer]',
  flags: ['write'],
  keys,
  run(ctx, args) {
    if (args.argc < 6 || args.argc > 7 || !args.is(3, 'AGGREGATION')) throw wrongArity(args)
    const { aggregates, duration } = readBuckets(args, 3)
    const alignment = args.argc === 7 ? integerAt(args, 6) : 0
    if (!(alignment >= 0 && alignment <= TIME_MAX)) throw refusal("Couldn't parse alignTimestamp")
    if (aggregates.length > 1) throw refusal('CREATERULE requires exactly one aggregation type')
    if (args.same(1, 2)) throw refusal('the source key and destination key should be different')
    const [from, to] = [args.text(1), args.text(2)]
    if (sourceOf(ctx, from, seriesOf(ctx, ctx.db.write(args, 1))) !== null)
      throw refusal('the source key already has a source rule')
    const destination = seriesOf(ctx, ctx.db.write(args, 2))
    if (destination.rules.destinations.some(other => feeds(ctx, to, other)))
      throw refusal('the destination key already has a dst rule')
    if (sourceOf(ctx, to, destination) !== null) throw refusal('the destination key already has a src rule')

    destination.rules.destinations = []
    destination.rules.source = from
    const source = seriesOf(ctx, ctx.db.writeAgain(args, 1))
    // An earlier rule to a destination of this name would count again now.
    source.rules.keep(other => other !== to)
    prune(ctx, from, source)
    const rule = Object.assign(new Rule(), { duration, alignment })
    rule.aggregator.reset(aggregates[0])
    source.rules.add(to, rule)
    ctx.changed(args, 1, 'd', 'ts.createrule:src')
    ctx.alsoChanged(ctx.db, args, 2, 'd', 'ts.createrule:dest')
    ctx.reply.ok()
  },
})
