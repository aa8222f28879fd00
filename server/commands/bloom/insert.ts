import { oneKey } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { CAPACITY_MAX, EXPANSION_MAX } from '../../config/directives/filters.ts'
import { bloomType } from '../../values/bloom/bloom-type.ts'
import { badArity, doubleAt, fraction, integerWithin, letterAt, valueAfter } from '../sketch/arguments.ts'
import { opened, Refusal } from '../sketch/sketch-command.ts'
import { addItems, bloomCommand, defaults, NOT_FOUND, type Reservation, replyOutcomes } from './filter.ts'

const BAD_RATE = 'Bad error rate'

export const bfInsert = bloomCommand({
  name: 'BF.INSERT',
  arity: -4,
  summary: 'Puts items into a Bloom filter, and names the settings in case it is new.',
  complexity: 'O(N*L*H) for N items, and L layers with H hashes each.',
  syntax:
    'key [CAPACITY capacity:integer] [ERROR error:double] [EXPANSION expansion:integer] ' +
    '[NOCREATE] [NONSCALING] ITEMS item...',
  flags: ['write', 'denyoom'],
  keys: oneKey('RW', 'access', 'update'),
  run(ctx, args) {
    const wanted = defaults(ctx.server.settings)
    let creates = true
    let i = 2
    for (; i < args.argc && letterAt(args, i, 0) !== 'I'; i++) {
      const letter = letterAt(args, i, 0)
      if (letter === 'N' && letterAt(args, i, 2) === 'C') creates = false
      else if (letter === 'N') wanted.isNonScaling = true
      else if (letter === 'C' || letter === 'E') readSetting(args, i++, wanted)
      else throw new Refusal('Unknown argument received')
    }
    if (i + 1 >= args.argc) throw badArity(args)
    if (!creates) opened(ctx, ctx.db.write(args, 1), bloomType, NOT_FOUND)
    replyOutcomes(ctx, addItems(ctx, args, i + 1, wanted))
  },
})

function readSetting(args: Args, i: number, wanted: Reservation): void {
  const at = valueAfter(args, i)
  if (letterAt(args, i, 0) === 'C') wanted.capacity = integerWithin(args, at, 1, CAPACITY_MAX, 'Bad capacity')
  else if (letterAt(args, i, 1) === 'R') wanted.error = fraction(doubleAt(args, at, BAD_RATE), BAD_RATE)
  else wanted.growth = integerWithin(args, at, 0, EXPANSION_MAX, 'Bad expansion')
}
