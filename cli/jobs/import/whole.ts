/**
 * Reads values in one piece, and finds out before which are too large for that: their DUMP would stall the
 * source and fill its memory.
 */
import { constants } from 'node:buffer'
import { errorIn, listIn, Pipeline, TOO_LARGE, type Value } from '../../core/connect/values.ts'
import { GROUP_BYTES } from './portions.ts'
import { Batch, type Side } from './side.ts'

/** The replies of PEXPIRETIME that are no time. */
export const NEVER = '-1'
export const ABSENT = '-2'

/** The most that is kept of the replies, should that estimate be wrong. */
export const ROOM_BYTES: number = 8 * 1024 * 1024
/** Guesses, for a source without MEMORY USAGE. */
const ELEMENT_BYTES = 100
const OTHER_TYPE_BYTES = 4096

const LENGTHS = new Map(
  Object.entries({
    string: 'STRLEN',
    list: 'LLEN',
    set: 'SCARD',
    zset: 'ZCARD',
    hash: 'HLEN',
    stream: 'XLEN',
  }),
)

export interface Whole {
  readonly key: string
  /** A `payload` is that of DUMP. What is `unread` is left to the commands of its type. */
  form: 'string' | 'payload' | 'absent' | 'large' | 'unread'
  data: string
  readonly expiry: string
}

export interface Means {
  readonly dumps: boolean
  readonly usesMget: boolean
  readonly room: number
}

export async function readWhole(
  side: Side,
  db: number,
  keys: readonly string[],
  means: Means,
): Promise<Whole[]> {
  const [[found], expiries] = await Promise.all([
    means.usesMget ? side.exchange(0, db, new Pipeline().add(['MGET', ...keys]), means.room) : [],
    side.askEach(db, [side.expiryCommand], keys),
  ])
  const strings = listIn<string | null>(found)
  const others: Whole[] = []
  const all = keys.map((key, at): Whole => {
    const [data, reply] = [strings[at], expiries[at]]
    if (typeof reply !== 'string') return { key, form: 'unread', data: '', expiry: NEVER }
    const expiry = side.expiryIn(reply)
    if (expiry === ABSENT) return { key, form: 'absent', data: '', expiry }
    if (typeof data === 'string') return { key, form: 'string', data, expiry }
    others.push({ key, form: 'unread', data: '', expiry })
    return others.at(-1)!
  })
  const names = means.dumps ? others.map(({ key }) => key) : []
  for (const [at, payload] of (await side.askEach(db, ['DUMP'], names, means.room)).entries()) {
    const whole = others[at]!
    if (payload === null) whole.form = 'absent'
    else if (payload === TOO_LARGE) whole.form = 'large'
    else if (typeof payload === 'string') {
      whole.form = 'payload'
      whole.data = payload
    }
  }
  return all
}

/** A key of unknown size may be large, unless it cannot be read at all. */
function sizeIn(reply: Value, unit = 1): number {
  const error = errorIn(reply)
  return error === null ? Number(reply) * unit : /^(NOPERM|WRONGTYPE)/.test(error) ? 0 : GROUP_BYTES + 1
}

export async function sizesOf(side: Side, db: number, keys: readonly string[]): Promise<number[]> {
  if (side.can.measure) return (await side.askEach(db, ['MEMORY', 'USAGE'], keys)).map(n => sizeIn(n))
  const types = await side.askEach(db, ['TYPE'], keys)
  const batch = new Batch(side, db)
  for (const [at, key] of keys.entries()) batch.add(key, [LENGTHS.get(String(types[at])) ?? 'EXISTS', key])
  const unitOf = (type: string) =>
    type === 'string' ? 1 : LENGTHS.has(type) ? ELEMENT_BYTES : OTHER_TYPE_BYTES
  return (await batch.send()).map((n, at) => sizeIn(n, unitOf(String(types[at]))))
}

/** Groups of up to `groupBytes`, and the keys that are read alone. */
export function bySize(
  keys: readonly string[],
  sizes: readonly number[],
  groupBytes: number,
  largeBytes: number,
): { groups: string[][]; large: string[] } {
  const [groups, large]: [string[][], string[]] = [[], []]
  let room = -1
  for (const [at, size] of sizes.entries()) {
    if (size > largeBytes) {
      large.push(keys[at]!)
      continue
    }
    if (size > room) {
      groups.push([])
      room = groupBytes
    }
    groups.at(-1)!.push(keys[at]!)
    room -= size
  }
  return { groups, large }
}

/** How large the DUMP of a large key may be; 0 if it is better read in pieces. */
export async function roomToDump(side: Side, db: number, key: string, streamBytes: number): Promise<number> {
  const type = String((await side.askEach(db, ['TYPE'], [key]))[0])
  if (type === 'stream') return (await sizesOf(side, db, [key]))[0]! > streamBytes ? 0 : streamBytes
  return LENGTHS.has(type) || type === 'array' ? 0 : constants.MAX_STRING_LENGTH - ROOM_BYTES
}
