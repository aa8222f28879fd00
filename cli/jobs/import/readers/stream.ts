/**
 * The reader of streams. An entry may be pending although it has been deleted, and XCLAIM takes only entries
 * that exist. So such an entry is added as a stand-in, claimed, and deleted again.
 */
import { pairsIn, type Value } from '../../../core/connect/values.ts'
import { ask, type Context, pages, type Reading } from './reader.ts'

type Pending = [id: string, consumer: string, idleMs: string, deliveries: string]
type Described = Record<string, string | null | undefined>

interface Group {
  readonly info: Described
  readonly consumers: readonly string[]
  readonly pending: readonly Pending[]
}

const IDMP_DEFAULT = '100'

const described = (reply: Value): Described => pairsIn(reply) as Described

function numberOf(id: string): bigint {
  const [ms, sequence] = id.split('-')
  return (BigInt(ms!) << 64n) + BigInt(sequence!)
}

const idOf = (number: bigint): string => `${number >> 64n}-${BigInt.asUintN(64, number)}`

/** The rest of a range; null after the highest ID. Before Redis 6.2 a range cannot exclude its start. */
function rangeAfter(id: string | undefined, request: (start: string) => string[]): string[] | null {
  const next = id === undefined ? 0n : numberOf(id) + 1n
  return next >> 128n > 0n ? null : request(idOf(next))
}

export function* readStream(context: Context): Reading {
  const { key, out, countsEntries } = context
  const groups: Group[] = []
  for (const group of yield* ask<Value[]>('XINFO', 'GROUPS', key))
    groups.push(yield* readGroup(context, described(group)))
  const { first, standIns } = yield* readEntries(context, groups)
  const info = described(yield* ask('XINFO', 'STREAM', key))
  const counts = ['ENTRIESADDED', info['entries-added']!, 'MAXDELETEDID', info['max-deleted-entry-id']!]
  const state = [info['last-generated-id']!, ...(countsEntries ? counts : [])]
  if (first === null && standIns.length === 0) out.command('XADD', ['MAXLEN', '0', '0-1', '', ''])
  out.command('XSETID', state)
  for (const group of groups) writeGroup(context, group)
  if (standIns.length > 0) {
    // Unlike XDEL, trimming leaves the highest deleted ID alone, which XSETID cannot set back to 0-0.
    out.command('XTRIM', first === null ? ['MAXLEN', '0'] : ['MINID', first])
    for (const id of standIns) out.command('XDEL', [id])
    out.command('XSETID', state)
  }
  const [duration, size] = [info['idmp-duration'] ?? IDMP_DEFAULT, info['idmp-maxsize'] ?? IDMP_DEFAULT]
  if (duration !== IDMP_DEFAULT || size !== IDMP_DEFAULT)
    out.command('XCFGSET', ['IDMP-DURATION', duration, 'IDMP-MAXSIZE', size])
  if (Number(info['iids-tracked']) > 0) out.lacks('the IDs that XADD IDMP remembers')
}

function* readGroup({ key, portion }: Context, info: Described): Reading<Group> {
  const consumers = yield* ask<Value[]>('XINFO', 'CONSUMERS', key, info.name!)
  const pending: Pending[] = []
  const { count } = portion
  yield* pages<Pending>(
    portion,
    (last, count) => rangeAfter(last?.[0], start => ['XPENDING', key, info.name!, start, '+', count]),
    items => pending.push(...items),
  )
  portion.count = count
  return { info, consumers: consumers.map(each => described(each).name!), pending }
}

function* readEntries(
  { key, out, portion }: Context,
  groups: readonly Group[],
): Reading<{ first: string | null; standIns: string[] }> {
  const ids = new Set(groups.flatMap(({ pending }) => pending.map(([id]) => id)))
  const awaited = Array.from(ids, numberOf).sort((a, b) => (a < b ? 1 : -1))
  const standIns: string[] = []
  let first: string | null = null
  const fillUpTo = (next: bigint): void => {
    while (awaited.length > 0 && awaited.at(-1)! <= next) {
      const number = awaited.pop()!
      if (number === next) return
      standIns.push(idOf(number))
      out.command('XADD', [idOf(number), '', ''])
    }
  }
  yield* pages<[id: string, fields: string[]]>(
    portion,
    (last, count) => rangeAfter(last?.[0], start => ['XRANGE', key, start, '+', 'COUNT', count]),
    entries => {
      for (const [id, fields] of entries) {
        first ??= id
        if (awaited.length > 0) fillUpTo(numberOf(id))
        out.command('XADD', [id, ...fields])
      }
    },
  )
  fillUpTo(1n << 128n)
  return { first, standIns }
}

function writeGroup({ out, countsEntries }: Context, { info, consumers, pending }: Group): void {
  const name = info.name!
  const read = countsEntries ? ['ENTRIESREAD', info['entries-read'] ?? '-1'] : []
  out.command('XGROUP CREATE', [name, info['last-delivered-id']!, ...read])
  for (const consumer of consumers) out.command('XGROUP CREATECONSUMER', [name, consumer])
  for (const [id, consumer, idleMs, deliveries] of pending) {
    const forced = [id, 'RETRYCOUNT', deliveries, 'FORCE']
    const claim = [name, consumer, '0', ...forced, 'JUSTID']
    if (consumer === '' && idleMs === '-1') out.command('XNACK', [name, 'FAIL', 'IDS', '1', ...forced])
    else out.command('XCLAIM', [...claim, 'IDLE', idleMs], claim)
  }
}
