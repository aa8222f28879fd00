/*
 * Replies about streams without the parts that must differ between two servers: when something happened, or
 * how long ago; and how many nodes an index has. Fields that 7.0 lacks are removed. So is the lag of groups,
 * which is wrong in 7.0 when entries were deleted; the property test of streams checks it.
 */
import type { Reply } from '../../support/reply.ts'

const times = new Set(['idle', 'seen-time'])
const since70 = /^(inactive|active-time|idmp-.*|[pi]ids-.*|nacked-count)$/
const internal = new Set(['radix-tree-nodes'])
const repaired = new Set(['entries-read', 'lag'])

/** Later than the numbers in requests, so it must be a time of day in milliseconds. */
const earliestMs = 1_500_000_000_000
const toleranceMs = 5000

function near(a: Reply, b: Reply): boolean {
  if (a.kind !== 'integer' || b.kind !== 'integer') return false
  return a.value >= 0 && b.value >= 0 && Math.abs(a.value - b.value) <= toleranceMs
}

/**
 * Whether two replies to XINFO are the same except for times; their last parts are lists, or maps in RESP3.
 */
export function sameInfo(theirs: Reply, ours: Reply): boolean {
  if (!('items' in theirs && 'items' in ours)) return sameScalar(theirs, ours)
  if (theirs.kind !== ours.kind) return false
  const [a, b] = [pairs(theirs.items), pairs(ours.items)]
  if (a === undefined || b === undefined) {
    return (
      theirs.items.length === ours.items.length &&
      theirs.items.every((item, at) => sameInfo(item, ours.items[at]!))
    )
  }
  return a.length === b.length && a.every(([name, value], at) => sameField(name, value, b[at]!))
}

/**
 * The same without consumers that have nothing pending, and without when the others were seen, because
 * replicas do not always receive that.
 */
export function replicaInfo(reply: Reply): Reply {
  if (!('items' in reply)) return reply
  const idle = (item: Reply) =>
    'items' in item &&
    pairs(item.items)?.some(([name, value]) => name === 'pel-count' && 'value' in value && value.value === 0)
  return {
    ...reply,
    items: reply.items.map((item, at) => {
      const before = reply.items[at - 1]
      if (!('items' in item) || before?.kind !== 'bulk' || before.text !== 'consumers')
        return replicaInfo(item)
      return { ...item, items: item.items.filter(consumer => !idle(consumer)).map(unseen) }
    }),
  }
}

function unseen(consumer: Reply): Reply {
  if (!('items' in consumer)) return consumer
  const at = consumer.items.findIndex(item => item.kind === 'bulk' && item.text === 'seen-time')
  return { ...consumer, items: consumer.items.toSpliced(at, 2) }
}

function sameField(name: string, theirs: Reply, [ourName, ours]: [string, Reply]): boolean {
  if (name !== ourName) return false
  if (internal.has(name)) return theirs.kind === 'integer' && ours.kind === 'integer'
  if (repaired.has(name)) return true
  return times.has(name) ? near(theirs, ours) : sameInfo(theirs, ours)
}

function sameScalar(a: Reply, b: Reply): boolean {
  if (a.kind !== b.kind) return false
  if ('text' in a && 'text' in b && a.text === b.text) return true
  if (a.kind === 'integer' && b.kind === 'integer' && a.value > earliestMs) return near(a, b)
  return !('text' in a)
}

/** Names and values of the fields of a stream, a group or a consumer; undefined for other lists. */
function pairs(items: readonly Reply[]): [string, Reply][] | undefined {
  const first = items[0]
  if (first?.kind !== 'bulk' || !/^(name|length)$/.test(first.text) || items.length % 2 === 1)
    return undefined
  const found: [string, Reply][] = []
  for (let at = 0; at < items.length; at += 2) {
    const name = items[at]!
    if (name.kind === 'bulk' && !since70.test(name.text)) found.push([name.text, items[at + 1]!])
  }
  return found
}

/** The long form of XPENDING's reply: ID, consumer, idle time, count. */
export function samePending(theirs: Reply, ours: Reply): boolean {
  if (!('items' in theirs && 'items' in ours) || theirs.items.length !== ours.items.length) return false
  return theirs.items.every((item, at) => {
    const other = ours.items[at]!
    if (!('items' in item && 'items' in other)) return sameScalar(item, other)
    return item.items.every((part, i) => {
      const its = other.items[i]
      if (its === undefined) return false
      return i === 2 ? near(part, its) : sameInfo(part, its)
    })
  })
}

/**
 * A reply to XINFO as a text, to compare a stream with an earlier state: everything except what 7.0 does not
 * store or does not know.
 *
 * @param seen whether it contains when consumers were seen last, which commands cannot restore
 */
export function streamState(reply: Reply, seen = true): string {
  if (!('items' in reply)) return 'text' in reply ? JSON.stringify(reply.text) : reply.kind
  const told = pairs(reply.items)
  if (told === undefined) return `[${reply.items.map(item => streamState(item, seen)).join(' ')}]`
  return told
    .filter(([name]) => !internal.has(name) && name !== 'lag' && (seen || name !== 'seen-time'))
    .map(([name, value]) => `${name} ${streamState(value, seen)}`)
    .join(', ')
}
