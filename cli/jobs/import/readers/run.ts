/** Runs the readers of many keys in step, with one round trip for each step. */
import { typeNames } from '../../../../server/rdb/types/all.ts'
import { errorIn, type Value } from '../../../core/connect/values.ts'
import type { Route } from '../route.ts'
import { Batch, brief, type Side } from '../side.ts'
import { ABSENT, ROOM_BYTES } from '../whole.ts'
import { readHash, readList, readSet, readSortedSet, readString } from './basic.ts'
import { filterReader, readArray, readJson, readSeries, readVectors } from './further.ts'
import { ask, type Context, type Output, Portion, type Reader, type Reading, Unreadable } from './reader.ts'
import { readStream } from './stream.ts'

/** By the reply to TYPE. */
const READERS = new Map<string, Reader>([
  ['string', readString],
  ['list', readList],
  ['set', readSet],
  ['zset', readSortedSet],
  ['hash', readHash],
  ['stream', readStream],
  ['array', readArray],
  ['ReJSON-RL', readJson],
  ['MBbloom--', filterReader('BF')],
  ['MBbloomCF', filterReader('CF')],
  ['TSDB-TYPE', readSeries],
  ['vectorset', readVectors],
])

/** Gets one value, and then one of these calls. */
export interface Receiver extends Output {
  readonly key: string
  /** @param expiry as PEXPIRETIME tells it; ABSENT if the key has gone, whatever was read of it */
  end(expiry: string): void
  fail(reason: string): void
}

/** Null if keys of this type come over. */
export function whyNotType(type: string, dumps: boolean): string | null {
  if (!typeNames.includes(type)) return `Holdfast lacks the type ${type}`
  return dumps || READERS.has(type) ? null : `the type ${type} needs a DUMP that the target can read`
}

function* readKey(side: Side, context: Context): Reading<string> {
  const type = yield* ask('TYPE', context.key)
  if (type === 'none') return ABSENT
  const reader = READERS.get(type)
  if (reader === undefined) throw new Unreadable(whyNotType(type, false)!)
  yield* reader(context)
  return side.expiryIn(yield* ask(side.expiryCommand, context.key))
}

export async function runReaders(
  { countsEntries, portions }: Route,
  side: Side,
  db: number,
  receivers: readonly Receiver[],
  isLarge: boolean,
  afterStep?: () => Promise<void>,
): Promise<void> {
  const { pieceBytes } = portions
  const hasTimedFields = await side.hasTimedFields(db)
  const hasTimedMembers = side.can.expireMembers
  let running = receivers.map(out => {
    const context = {
      key: out.key,
      out,
      portion: new Portion(isLarge, pieceBytes),
      hasTimedFields,
      hasTimedMembers,
      countsEntries,
    }
    return { out, reading: readKey(side, context), from: 0, to: 0 }
  })
  for (let replies: Value[] = []; running.length > 0;) {
    const batch = new Batch(side, db)
    running = running.filter(each => {
      const requests = step(each.reading, replies.slice(each.from, each.to), each.out)
      each.from = batch.keys.length
      for (const words of requests ?? []) batch.add(each.out.key, words)
      each.to = batch.keys.length
      return requests !== null
    })
    ;[replies] = await Promise.all([batch.send(isLarge ? Infinity : ROOM_BYTES), afterStep?.()])
  }
}

/** The next requests; null at the end. */
function step(reading: Reading<string>, replies: Value[], out: Receiver): string[][] | null {
  try {
    for (const reply of replies) if (errorIn(reply) !== null) throw new Unreadable(brief(errorIn(reply)!))
    const next = reading.next(replies)
    if (!next.done) return next.value
    out.end(next.value)
  } catch (error) {
    if (!(error instanceof Unreadable)) throw error
    out.fail(error.message)
  }
  return null
}
