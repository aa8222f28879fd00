import { oneKey } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { CAPACITY_MAX } from '../../config/directives/filters.ts'
import { cuckooType } from '../../values/cuckoo/cuckoo-type.ts'
import { BUCKET_SIZE_MAX, GROWTH_MAX, KICKS_MAX, planShape } from '../../values/cuckoo/layers.ts'
import { badArity, integerAt, strayWord, within } from '../sketch/arguments.ts'
import { checkMissing } from '../sketch/sketch-command.ts'
import { cuckooCommand, EXISTS, reserveFilter } from './filter.ts'

const WORDS = ['BUCKETSIZE', 'MAXITERATIONS', 'EXPANSION']
const CAPACITY_RANGE = `Capacity must be in the range [2 * BUCKETSIZE, ${CAPACITY_MAX}]`

export const cfReserve = cuckooCommand({
  name: 'CF.RESERVE',
  arity: -3,
  summary: 'Creates a Cuckoo filter with room for a number of items.',
  complexity: 'O(P) for P pages of 16 KiB.',
  syntax:
    'key capacity:integer [BUCKETSIZE bucketsize:integer] [MAXITERATIONS maxiterations:integer] ' +
    '[EXPANSION expansion:integer]',
  flags: ['write', 'denyoom', 'fast'],
  keys: oneKey('RW', 'insert'),
  run(ctx, args) {
    if (args.argc % 2 === 0) throw badArity(args)
    const capacity = integerAt(args, 2, 'Bad capacity')
    for (let i = 3; i < args.argc; i += 2) if (!WORDS.includes(args.keyword(i))) strayWord(ctx)
    const { cfMaxIterations, cfBucketSize, cfExpansionFactor } = ctx.server.settings
    const kicks = setting(args, 'MAXITERATIONS', 1, KICKS_MAX) ?? cfMaxIterations
    const bucketSize = setting(args, 'BUCKETSIZE', 1, BUCKET_SIZE_MAX) ?? cfBucketSize
    const growth = setting(args, 'EXPANSION', 0, GROWTH_MAX) ?? cfExpansionFactor
    within(capacity, 2 * bucketSize, CAPACITY_MAX, CAPACITY_RANGE)
    checkMissing(ctx, args, cuckooType, EXISTS)
    reserveFilter(ctx, args, capacity, planShape(capacity, bucketSize, kicks, growth))
    ctx.reply.ok()
  },
})

/** The number after the first `word`, or null. */
function setting(args: Args, word: string, least: number, most: number): number | null {
  for (let i = 3; i + 1 < args.argc; i++) {
    if (!args.is(i, word)) continue
    const n = integerAt(args, i + 1, `Couldn't parse ${word}`)
    return within(n, least, most, `${word}: value must be in the range [${least}, ${most}]`)
  }
  return null
}
