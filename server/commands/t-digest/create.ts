import { oneKey } from '../../../shared/command/command.ts'
import { createDigest } from '../../values/t-digest/t-digest.ts'
import { tDigestType } from '../../values/t-digest/t-digest-type.ts'
import { badArity } from '../sketch/arguments.ts'
import { checkMissing, createValue, Refusal } from '../sketch/sketch-command.ts'
import { compressionAt, tDigestCommand, WRONG_KEYWORD } from './digest.ts'

const DEFAULT_COMPRESSION = 100

export const tdigestCreate = tDigestCommand({
  name: 'TDIGEST.CREATE',
  arity: -2,
  summary: 'Creates a t-digest, which estimates the quantiles of many numbers.',
  complexity: 'O(1)',
  syntax: 'key [COMPRESSION compression:integer]',
  flags: ['write', 'denyoom', 'fast'],
  keys: oneKey('RW', 'insert'),
  run(ctx, args) {
    if (args.argc !== 2 && args.argc !== 4) throw badArity(args)
    checkMissing(ctx, args, tDigestType, 'ERR T-Digest: key already exists')
    if (args.argc === 4 && !args.is(2, 'COMPRESSION')) throw new Refusal(WRONG_KEYWORD)
    const compression = args.argc === 4 ? compressionAt(ctx, args, 3) : DEFAULT_COMPRESSION
    createDigest(createValue(ctx, tDigestType), compression)
    ctx.changedSilently(args, 1)
    ctx.reply.ok()
  },
})
