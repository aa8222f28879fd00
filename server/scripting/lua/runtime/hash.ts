/** The hashes of table keys. They decide the order of `pairs`, which is that of Redis 7 and 8. */
import { spend } from './machine.ts'
import { idOf, type Value } from './values.ts'

const double = new Float64Array(1)
const halves = new Int32Array(double.buffer)

/** A string of this length is worth remembering: JavaScript's strings have no place for a hash. */
const LONG = 128
/** V8 hashes only the length of a longer one, and a Map compares such strings far more slowly than `===`. */
const MAPPED_LENGTH = 16_383
const MAPPED_MAX = 4096
const LISTED_MAX = 8

const mapped = new Map<string, number>()
const listed: { text: string; hash: number }[] = []

function mix(text: string): number {
  let hash = text.length
  for (let i = text.length - 1; i >= 0; i--) hash ^= ((hash << 5) + (hash >>> 2) + text.charCodeAt(i)) | 0
  return hash
}

export function hashString(text: string): number {
  if (text.length < LONG) return mix(text)
  spend(text.length >> 3)
  if (text.length <= MAPPED_LENGTH) return mapped.get(text) ?? remember(text)
  for (const entry of listed) if (entry.text === text) return entry.hash
  return remember(text)
}

function remember(text: string): number {
  const hash = mix(text)
  if (text.length <= MAPPED_LENGTH) {
    if (mapped.size === MAPPED_MAX) mapped.clear()
    mapped.set(text, hash)
  } else if (listed.unshift({ text, hash }) > LISTED_MAX) listed.pop()
  return hash
}

/** Lets go of the strings that `hashString` remembers. */
export function forgetHashes(): void {
  if (mapped.size > 0) mapped.clear()
  if (listed.length > 0) listed.length = 0
}

export function hashOf(key: Exclude<Value, null>): number {
  if (typeof key === 'string') return hashString(key)
  if (typeof key === 'number') {
    if (key === 0) return 0
    double[0] = key
    return (halves[0]! + halves[1]!) | 0
  }
  return typeof key === 'boolean' ? Number(key) : idOf(key)
}
