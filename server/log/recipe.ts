/**
 * A large reply, told in terms of what a reader of the log can make itself. The reader runs the reply's
 * *sources* at the same offset as the primary, and keeps their replies, the *yields*. The *recipe* is the
 * reply with a reference in place of each large RESP value that a yield has.
 *
 * It alternates between literal bytes, after their length (4), and references: the index of the yield (2),
 * its `GROUP` (1), and the value's length (4) and sum (4). A yield that differs from what the
 * primary saw makes the reply unknown, never wrong.
 */
import type { ByteQueue } from '../../shared/bytes/byte-queue.ts'
import { crc32 } from '../../shared/bytes/crc32.ts'
import { ReplyFramer } from '../../shared/resp/reply-framer.ts'

/** A smaller value stays literal. */
export const VALUE_MIN = 96
const REFERENCE_BYTES = 11
/** How deep values are looked for. A yield may nest them one level deeper than a reply. */
const DEPTH = 6
const AGGREGATES = Buffer.from('*%~')
const LINE_FEED = 10

/** What a yield is sure to have of a value: all, its strings, or its members or pairs in any order. */
export type Likeness = 'exact' | 'strings' | 'members' | 'pairs'
/** How many elements stay together; 0 if all do. */
const GROUP: Readonly<Record<Likeness, number>> = { exact: 0, strings: 0, members: 1, pairs: 2 }

export interface Expected {
  readonly value: Uint8Array
  readonly likeness: Likeness
}

interface Found {
  readonly index: number
  readonly value: Uint8Array
  readonly group: number
}

/** The values that follow each other in `bytes`, as far as they are complete and have that size. */
function valuesIn(bytes: Uint8Array, from: number, least: number): Uint8Array[] {
  const framer = new ReplyFramer()
  const values: Uint8Array[] = []
  for (let at = from; at < bytes.length;) {
    const end = framer.scan(bytes, at, bytes.length)
    if (!framer.isComplete) break
    if (end - at >= least) values.push(bytes.subarray(at, end))
    at = end
  }
  return values
}

/** None if the value is no aggregate. */
export function elementsOf(value: Uint8Array, least = 0): Uint8Array[] {
  return isAggregate(value) ? valuesIn(value, value.indexOf(LINE_FEED) + 1, least) : []
}

function isAggregate(value: Uint8Array): boolean {
  return AGGREGATES.includes(value[0]!)
}

/** Shows `enters` a value and then, if it says so, the large ones inside it. */
function walk(value: Uint8Array, depth: number, enters: (value: Uint8Array) => boolean): void {
  if (enters(value) && depth > 0)
    for (const each of elementsOf(value, VALUE_MIN)) walk(each, depth - 1, enters)
}

/** The same for any order of the groups of so many elements. */
function unorderedSum(value: Uint8Array, group: number): number {
  const framer = new ReplyFramer()
  let sum = 0
  for (let at = value.indexOf(LINE_FEED) + 1; at < value.length && framer.isComplete;) {
    let [end, hash] = [at, 0]
    for (let n = 0; n < group; n++) end = framer.scan(value, end, value.length)
    for (; at < end; at++) hash = Math.imul(hash ^ (hash >>> 15) ^ value[at]!, 0x2c1b3c6d)
    sum = (sum + hash) | 0
  }
  return sum >>> 0
}

/** The large values in a value, by length and sum; null where different ones have the same. */
function indexOf(whole: Uint8Array, depth: number): Map<string, Uint8Array | null> {
  const values = new Map<string, Uint8Array | null>()
  walk(whole, depth, value => {
    const key = `${value.length} ${crc32(value)}`
    const other = values.getOrInsert(key, value)
    if (other !== value && other !== null && Buffer.compare(other, value) !== 0) values.set(key, null)
    return true
  })
  return values
}

function addLiteral(to: ByteQueue, bytes: Uint8Array, from: number, end: number): void {
  const at = to.extend(4)
  to.buf.view.setUint32(at, end - from)
  to.append(bytes, from, end)
}

function addReference(to: ByteQueue, { index, value, group }: Found, crc?: number): void {
  const at = to.extend(REFERENCE_BYTES)
  const { view } = to.buf
  view.setUint16(at, index)
  view.setUint8(at + 2, group)
  view.setUint32(at + 3, value.length)
  view.setUint32(at + 7, group > 0 ? unorderedSum(value, group) : (crc ?? crc32(value)))
}

/** @param yields what each source has shown on the primary */
export function addRecipe(to: ByteQueue, reply: Uint8Array, yields: readonly Expected[]): void {
  if (yields.length === 0) return addLiteral(to, reply, 0, reply.length)
  let done = 0
  const refer = (found: Found, crc?: number): void => {
    const at = found.value.byteOffset - reply.byteOffset
    addLiteral(to, reply, done, at)
    addReference(to, found, crc)
    done = at + found.value.length
  }
  if (areInPlace(reply, yields))
    for (const [index, { value, likeness }] of yields.entries())
      refer({ index, value, group: GROUP[likeness] })
  else search(reply, yields, refer)
  if (done < reply.length) addLiteral(to, reply, done, reply.length)
}

/** Whether the values are parts of the reply, in their order, so that they need not be looked for. */
function areInPlace(reply: Uint8Array, yields: readonly Expected[]): boolean {
  let at = reply.byteOffset
  for (const { value, likeness } of yields) {
    if (likeness === 'strings' || value.buffer !== reply.buffer || value.byteOffset < at) return false
    at = value.byteOffset + value.length
  }
  return at <= reply.byteOffset + reply.length
}

/** Shows each large value of the reply that a yield has too. */
function search(reply: Uint8Array, yields: readonly Expected[], refer: (found: Found, crc: number) => void) {
  const known = new Map<string, Found>()
  const lengths = new Set<number>()
  for (const [index, { value: whole, likeness }] of yields.entries()) {
    for (const [key, value] of indexOf(whole, DEPTH)) {
      const group = value === whole ? GROUP[likeness] : 0
      if (value === null || (likeness !== 'exact' && group === 0 && isAggregate(value))) continue
      known.set(key, { index, value, group })
      lengths.add(value.length)
    }
  }
  const replace = (value: Uint8Array): boolean => {
    if (!lengths.has(value.length)) return true
    const crc = crc32(value)
    const found = known.get(`${value.length} ${crc}`)
    if (found === undefined || Buffer.compare(found.value, value) !== 0) return true
    refer({ ...found, value }, crc)
    return false
  }
  for (const value of valuesIn(reply, 0, VALUE_MIN)) walk(value, DEPTH, replace)
}

/** The reply; null if the yields lack one of its values, or the recipe is malformed. */
export function followRecipe(recipe: Buffer, yields: readonly Uint8Array[]): Uint8Array | null {
  const indexes: ReturnType<typeof indexOf>[] = []
  const pieces: Uint8Array[] = []
  let at = 0
  while (at + 4 <= recipe.length) {
    const end = at + 4 + recipe.readUInt32BE(at)
    pieces.push(recipe.subarray(at + 4, end))
    if (end === recipe.length) return Buffer.concat(pieces)
    at = end + REFERENCE_BYTES
    if (at > recipe.length) return null
    const [index, length, sum] = [
      recipe.readUInt16BE(end),
      recipe.readUInt32BE(at - 8),
      recipe.readUInt32BE(at - 4),
    ]
    const whole = yields[index]
    if (whole === undefined) return null
    const value =
      recipe[end + 2] === 0
        ? (indexes[index] ??= indexOf(whole, DEPTH + 1)).get(`${length} ${sum}`)
        : whole.length === length && unorderedSum(whole, recipe[end + 2]!) === sum && whole
    if (!value) return null
    pieces.push(value)
  }
  return at > 0 && at === recipe.length ? Buffer.concat(pieces) : null
}
