/** The readers of strings, lists, sets, sorted sets and hashes. */
import { ask, type Context, doubleText, pages, type Reading } from './reader.ts'

export function* readString({ key, out, portion }: Context): Reading {
  for (let at = 0; ; at += portion.bytes) {
    const piece = yield* ask('GETRANGE', key, String(at), String(at + portion.bytes - 1))
    out.bytes(piece)
    if (piece.length < portion.bytes) return
  }
}

export function readList({ key, out, portion }: Context): Reading {
  let at = 0
  return pages<string>(
    portion,
    () => ['LRANGE', key, String(at), String(at + portion.count - 1)],
    items => {
      at += items.length
      out.elements('RPUSH', items)
    },
  )
}

export function readSet(context: Context): Reading {
  const { key, out, hasTimedMembers } = context
  return scan('SSCAN', context, function* (items): Reading {
    const [times] = hasTimedMembers
      ? yield [['SPEXPIRETIME', key, 'MEMBERS', String(items.length), ...items]]
      : []
    out.members('SADD', items, 1, times === undefined ? undefined : expiriesOf(times as string[]))
  })
}

export function readSortedSet(context: Context): Reading {
  return scan('ZSCAN', context, items => {
    const scoresFirst = items.map((_, at) => (at % 2 === 0 ? doubleText(items[at + 1]!) : items[at - 1]!))
    context.out.members('ZADD', scoresFirst, 2)
  })
}

export function readHash(context: Context): Reading {
  const { key, out, hasTimedFields } = context
  if (!hasTimedFields) return scan('HSCAN', context, items => void out.members('HSET', items, 2))
  return scan('HSCAN', context, function* (items) {
    const fields = items.filter((_, at) => at % 2 === 0)
    const [times] = yield [['HPEXPIRETIME', key, 'FIELDS', String(fields.length), ...fields]]
    out.members('HSET', items, 2, expiriesOf(times as string[]))
  })
}

/** A field or member that has gone since gets a time long past. */
function expiriesOf(times: readonly string[]): string[] {
  return times.map(time => (time === '-2' ? '1' : time))
}

function* scan(
  command: string,
  { key, portion }: Context,
  take: (items: string[]) => Reading | undefined,
): Reading {
  for (let cursor = '0'; ;) {
    const [next, items] = yield* ask<[string, string[]]>(command, key, cursor, 'COUNT', String(portion.count))
    const more = items.length > 0 ? take(items) : undefined
    if (more !== undefined) yield* more
    if (next === '0') return
    cursor = next
    portion.adapt(items)
  }
}
