/** ZSCAN; NOSCORES is from Valkey 8, and Redis has none. */

import { formatDouble17g } from '../../../shared/bytes/double.ts'
import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { type } from '../../values/type-numbers.ts'
import { type ScanKind, scanCollection } from '../keys/scan-collection.ts'

export const zscan = command<ServerContext>({
  name: 'ZSCAN',
  group: 'sorted-set',
  since: '2.8.0',
  arity: -3,
  summary: 'Lists some members of a sorted set and a cursor to go on from, like SCAN.',
  complexity: 'O(N) for a COUNT of N; a small set comes whole.',
  syntax: 'key cursor:integer [MATCH pattern] [COUNT count:integer] [NOSCORES@8.0.0]',
  flags: ['readonly'],
  tips: ['nondeterministic_output'],
  keys: oneKey('RO', 'access'),
  run: (ctx, args) => scanCollection(ctx, args, kind, 'NOSCORES'),
})

const kind: ScanKind = {
  open(ctx, args) {
    const ref = ctx.read(args, 1, type.zset)
    if (ref === 0 || ref === -1) return ref === 0 ? false : null
    ctx.values.zsets.open(ctx.db)
    return true
  },
  isLarge: ({ zsets }) => zsets.isLarge(),
  scan: ({ zsets }, cursor, emit) => zsets.scan(cursor, emit),
  visit: ({ zsets }, ref) => zsets.loadEntry(ref),
  walk: ({ zsets }, position) => zsets.walk(position, false),
  element: ({ values }) => values.zsets.element,
  reply({ reply, values }, { noValues }) {
    const { zsets } = values
    const { element } = zsets
    reply.bulk(element.bytes, element.off, element.len)
    if (noValues) return
    if (zsets.isLarge()) {
      // Redis prints these scores as long doubles, with 17 digits.
      const { score } = zsets
      if (Number.isSafeInteger(score) && !Object.is(score, -0)) reply.bulkInteger(score)
      else reply.bulkText(formatDouble17g(score))
      return
    }
    const text = zsets.keptScore()
    reply.bulk(text.bytes, text.off, text.len)
  },
  words: ({ noValues }) => (noValues ? 1 : 2),
}
