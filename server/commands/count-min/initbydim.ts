import { oneKey } from '../../../shared/command/command.ts'
import { integerWithin } from '../sketch/arguments.ts'
import { checkNewKey, countMinCommand, initSketch } from './sketch.ts'

export const cmsInitbydim = countMinCommand({
  name: 'CMS.INITBYDIM',
  arity: 4,
  summary: 'Creates a count-min sketch of a width and a depth.',
  complexity: 'O(P) for P pages of 16 KiB.',
  syntax: 'key width:integer depth:integer',
  flags: ['write', 'denyoom', 'fast'],
  keys: oneKey('RW', 'insert'),
  run(ctx, args) {
    checkNewKey(ctx, args)
    const width = integerWithin(args, 2, 1, Number.POSITIVE_INFINITY, 'CMS: invalid width')
    const depth = integerWithin(args, 3, 1, Number.POSITIVE_INFINITY, 'CMS: invalid depth')
    initSketch(ctx, args, width, depth)
  },
})
