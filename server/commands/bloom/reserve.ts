import { oneKey } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { CAPACITY_MAX, EXPANSION_MAX } from '../../config/directives/filters.ts'
import type { ServerContext } from '../../engine/context.ts'
import { bloomType } from '../../values/bloom/bloom-type.ts'
import { badArity, doubleAt, fraction, integerAt, strayWord, within } from '../sketch/arguments.ts'
import { checkMissing, Refusal } from '../sketch/sketch-command.ts'
import { bloomCommand, createFilter, EXISTS, type Reservation } from './filter.ts'

const RATE_RANGE = 'ERR error rate must be in the range (0.000000, 1.000000)'
const CAPACITY_RANGE = `ERR capacity must be in the range [1, ${CAPACITY_MAX}]`
const EXPANSION_RANGE = `ERR expansion must be in the range [0, ${EXPANSION_MAX}]`
/** What a filter that does not scale stores as its growth, whatever the server's settings. */
const IDLE_GROWTH = 2

export const bfReserve = bloomCommand({
  name: 'BF.RESERVE',
  arity: -4,
  summary: 'Creates a Bloom filter for a number of items and a share of false positives.',
  complexity: 'O(P) for P pages of 16 KiB.',
  syntax: 'key error-rate:double capacity:integer [EXPANSION expansion:integer] [NONSCALING]',
  flags: ['write', 'denyoom', 'fast'],
  keys: oneKey('RW', 'insert'),
  run(ctx, args) {
    const wanted = readReservation(ctx, args)
    checkMissing(ctx, args, bloomType, EXISTS)
    createFilter(ctx, args, wanted)
    const log = ctx.logAs('BF.RESERVE')?.args(args, 1, 4)
    if (wanted.isNonScaling && wanted.growth !== 0) log?.text('NONSCALING')
    else log?.text('EXPANSION').number(wanted.growth)
    ctx.reply.ok()
  },
})

function readReservation(ctx: ServerContext, args: Args): Reservation {
  if (args.argc > 7) throw badArity(args)
  const error = fraction(doubleAt(args, 2, 'ERR bad error rate'), RATE_RANGE)
  const capacity = within(integerAt(args, 3, 'ERR bad capacity'), 1, CAPACITY_MAX, CAPACITY_RANGE)
  let isNonScaling = false
  let growth: number | null = null
  for (let i = 4; i < args.argc; i++) {
    if (args.is(i, 'NONSCALING')) isNonScaling = true
    else if (!args.is(i, 'EXPANSION')) strayWord(ctx)
    else if (++i === args.argc) throw new Refusal('ERR no expansion')
    else growth = integerAt(args, i, 'ERR bad expansion')
  }
  if (isNonScaling && growth !== null && growth !== 0) throw new Refusal('Nonscaling filters cannot expand')
  growth ??= isNonScaling ? IDLE_GROWTH : ctx.server.settings.bfExpansionFactor
  return { error, capacity, growth: within(growth, 0, EXPANSION_MAX, EXPANSION_RANGE), isNonScaling }
}
