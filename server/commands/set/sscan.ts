import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { type } from '../../values/type-numbers.ts'
import { type ScanKind, scanCollection } from '../keys/scan-collection.ts'
import { openVisible } from './open-set.ts'
import { replyMember } from './reply-members.ts'

export const sscan = command<ServerContext>({
  name: 'SSCAN',
  group: 'set',
  since: '2.8.0',
  arity: -3,
  summary: 'Lists some members of a set and a cursor to go on from, like SCAN.',
  complexity: 'O(N) for a COUNT of N; a small set comes whole.',
  syntax: 'key cursor:integer [MATCH pattern] [COUNT count:integer]',
  flags: ['readonly'],
  tips: ['nondeterministic_output'],
  keys: oneKey('RO', 'access'),
  run: (ctx, args) => scanCollection(ctx, args, kind),
})

const kind: ScanKind = {
  open(ctx, args) {
    const ref = ctx.read(args, 1, type.set)
    if (ref === 0 || ref === -1) return ref === 0 ? false : null
    openVisible(ctx, ctx.values.sets)
    return true
  },
  isLarge: ({ sets }) => sets.isLarge,
  scan: ({ sets }, cursor, emit) => sets.scan(cursor, emit),
  visit: ({ sets }, place) => sets.show(place),
  walk: ({ sets }, position) => sets.walk(position),
  element: ({ values: { sets } }) => (sets.expiry !== 0 && sets.timed.isHidden ? null : sets.element),
  reply: ({ reply, values }) => replyMember(reply, values.sets),
  words: () => 1,
}
