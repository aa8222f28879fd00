import { countedKeys, oneKey } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import { field } from '../../values/paged/fields.ts'
import { unite } from '../../values/t-digest/merge.ts'
import { COMPRESSION, COUNT, createDigest, fillDigest, TOTAL } from '../../values/t-digest/t-digest.ts'
import { tDigestType } from '../../values/t-digest/t-digest-type.ts'
import { hasLimits } from '../has-limits.ts'
import { badArity, integerAt, valueAfter } from '../sketch/arguments.ts'
import { createValue, Refusal } from '../sketch/sketch-command.ts'
import { checkWork } from '../work-limit.ts'
import { compressionAt, digestOf, OVERFLOW, tDigestCommand, WRONG_KEYWORD } from './digest.ts'

const FIRST_SOURCE = 3

export const tdigestMerge = tDigestCommand({
  name: 'TDIGEST.MERGE',
  arity: -4,
  summary: 'Unites t-digests, with the destination or in place of it.',
  complexity: 'O(S*C) for S digests with a compression of C.',
  syntax: 'destination:key numkeys:integer source:key#1... [COMPRESSION compression:integer] [OVERRIDE]',
  flags: ['write', 'denyoom'],
  keys: [...oneKey('RW', 'access', 'update'), ...countedKeys(2, 'RO', 'access')],
  run(ctx, args) {
    const { db } = ctx
    const { blocks } = ctx.values
    // Before any lookup: with a wrong count, ACL has found no keys to check.
    const count = integerAt(args, 2, 'ERR T-Digest: error parsing numkeys')
    if (count <= 0) throw new Refusal('ERR T-Digest: numkeys needs to be a positive integer')
    const end = FIRST_SOURCE + count
    if (end > args.argc) throw badArity(args)
    const options = readOptions(ctx, args, end)
    const ref = db.write(args, 1)
    const roots = ref === 0 ? [] : [digestOf(ctx, ref).root]
    if (options.overrides) roots.length = 0
    const own = roots.length === 0 ? null : field(blocks, COMPRESSION)
    for (let i = FIRST_SOURCE; i < end; i++) roots.push(digestOf(ctx, db.read(args, i)).root)
    const each = (which: number): number[] => roots.map(root => field(blocks.open(root), which))
    if (each(TOTAL).reduce((a, b) => a + b) > Number.MAX_SAFE_INTEGER) throw new Refusal(OVERFLOW)
    const compression = options.compression ?? own ?? each(COMPRESSION).reduce((a, b) => Math.max(a, b))
    // Each source is read, and the union so far is compressed for it.
    const centroids = each(COUNT).reduce((a, b) => a + b)
    checkWork(ctx, args, (centroids + count * Math.min(centroids, compression)) / 2)
    const { list, compressions } = unite(blocks, roots, compression)
    // As in Redis, the destination is a new key, without an expiry.
    const exists = db.writeAgain(args, 1) !== 0
    const isBlessed = exists && db.records.isBlessed
    if (exists) db.remove()
    createDigest(createValue(ctx, tDigestType), compression)
    fillDigest(blocks, list, compressions)
    if (isBlessed) db.bless(true)
    ctx.changedSilently(args, 1)
    ctx.reply.ok()
  },
})

interface Options {
  compression: number | null
  overrides: boolean
}

function readOptions(ctx: ServerContext, args: Args, first: number): Options {
  const options: Options = { compression: null, overrides: false }
  for (let i = first; i < args.argc; i++) {
    if (args.is(i, 'OVERRIDE')) options.overrides = true
    else if (args.is(i, 'COMPRESSION')) {
      i = valueAfter(args, i)
      options.compression ??= compressionAt(ctx, args, i)
    } else if (hasLimits(ctx)) throw new Refusal(WRONG_KEYWORD)
  }
  return options
}
