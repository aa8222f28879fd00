/** BITOP: DIFF, DIFF1, ANDOR and ONE as Redis 8.2 has them; the others are older. */

import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import { type BitOperation, type BitSource, combineBits } from '../../values/string/combine-bits.ts'
import { RAW } from '../../values/string/string-forms.ts'
import { type } from '../../values/type-numbers.ts'
import { storeNothing, storeResult } from '../keys/store-result.ts'
import { demandLength } from '../string/length-limit.ts'

const OLD: readonly BitOperation[] = ['AND', 'OR', 'XOR', 'NOT']
const OPERATIONS: readonly BitOperation[] = [...OLD, 'DIFF', 'DIFF1', 'ANDOR', 'ONE']

export function runBitop(ctx: ServerContext, args: Args): void {
  const { reply } = ctx
  const operation = OPERATIONS.find(name => args.is(1, name))
  if (operation === undefined) return reply.error(errors.syntax)
  const refusal = wrongCount(operation, args.argc - 3)
  if (refusal !== null) return reply.error(refusal)
  const sources = readSources(ctx, args)
  if (sources === null) return
  let length = 0
  for (const source of sources) length = Math.max(length, source.length)
  // Replicas of Redis 7.2 do not know the later operations: they get the result.
  const isTold = OLD.includes(operation)
  if (length === 0) {
    if (!isTold) ctx.logAs('DEL')?.arg(args, 2)
    return storeNothing(ctx, args, 2)
  }
  const { detached } = ctx.server.keyspace
  demandLength(ctx, length)
  detached.begin(type.string, args.buf, args.off[2]!, args.len[2]!, -1, length)
  detached.setEncoding(RAW)
  const { valueBytes, valueAt } = detached.records
  combineBits(operation, sources, valueBytes, valueAt)
  if (!isTold) ctx.logAs('SET')?.arg(args, 2).bytes(valueBytes, valueAt, length)
  storeResult(ctx, args, 2, length, '$', 'set')
}

function wrongCount(operation: BitOperation, keys: number): string | null {
  if (operation === 'NOT' && keys !== 1) return 'ERR BITOP NOT must be called with a single source key.'
  const needsTwo = operation === 'DIFF' || operation === 'DIFF1' || operation === 'ANDOR'
  return needsTwo && keys < 2 ? `ERR BITOP ${operation} must be called with at least two source keys.` : null
}

/** The strings at arguments 3 and up; null after an error reply, when a key holds another type. */
function readSources(ctx: ServerContext, args: Args): BitSource[] | null {
  const sources: BitSource[] = []
  for (let i = 3; i < args.argc; i++) {
    const ref = ctx.read(args, i, type.string)
    if (ref === -1) return null
    const { valueBytes, valueAt, valueLength } = ctx.db.records
    sources.push({ bytes: valueBytes, at: valueAt, length: ref === 0 ? 0 : valueLength })
  }
  return sources
}
