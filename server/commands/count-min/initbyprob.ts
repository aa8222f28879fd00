import { oneKey } from '../../../shared/command/command.ts'
import { doubleAt, fraction } from '../sketch/arguments.ts'
import { checkNewKey, countMinCommand, initSketch } from './sketch.ts'

const BAD_ERROR = 'CMS: invalid overestimation value'
const BAD_PROBABILITY = 'CMS: invalid prob value'

export const cmsInitbyprob = countMinCommand({
  name: 'CMS.INITBYPROB',
  arity: 4,
  summary: 'Creates a count-min sketch whose error exceeds a share of the total only with a probability.',
  complexity: 'O(P) for P pages of 16 KiB.',
  syntax: 'key error:double probability:double',
  flags: ['write', 'denyoom', 'fast'],
  keys: oneKey('RW', 'insert'),
  run(ctx, args) {
    checkNewKey(ctx, args)
    const width = Math.ceil(2 / fraction(doubleAt(args, 2, BAD_ERROR), BAD_ERROR))
    const depth = depthFor(fraction(doubleAt(args, 3, BAD_PROBABILITY), BAD_PROBABILITY))
    initSketch(ctx, args, width, depth)
    // Logarithms may round differently on another server.
    ctx.logAs('CMS.INITBYDIM')?.arg(args, 1).number(width).number(depth)
  },
})

/** Each row halves the probability. Redis computes this in single precision. */
function depthFor(probability: number): number {
  const log = (n: number): number => Math.fround(Math.log10(Math.fround(n)))
  return Math.ceil(Math.fround(log(probability) / log(0.5)))
}
