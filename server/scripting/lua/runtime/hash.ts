/** The hashes of table keys. They decide the order of `pairs`, which is that of Redis 7 and 8. */
import { spend } from './machine.ts'
import { idOf, type Value } from './values.ts'

const double = new Float64Array(1)
const halves = new Int32Array(double.buffer)

/** A string of this length is worth remembering: JavaScript's strings have no place for a hash. */
const LONG = 128
/** V8 hashes only the length of a longer one, so a Map compares it with each other one of that length. */
const HASHED_MAX = 16_383
/** So many strings are remembered; one that V8 does not hash counts as many. */
const PLACES = 4096
const UNHASHED_PLACES = 256

const remembered = new Map<string, number>()
let placesTaken = 0

function mix(text: string): number {
  let hash = text.length
  for (let i = text.length - 1; i >= 0; i--) hash ^= ((hash << 5) + (hash >>> 2) + text.charCodeAt(i)) | 0
  return hash
}

export function hashString(text: string): number {
  if (text.length < LONG) return mix(text)
  spend(text.length >> 3)
  return remembered.get(text) ?? remember(text)
}

function remember(text: string): number {
  if (placesTaken >= PLACES) forgetHashes()
  placesTaken += text.length > HASHED_MAX ? UNHASHED_PLACES : 1
  const hash = mix(text)
  remembered.set(text, hash)
  return hash
}

/** Lets go of the strings that `hashString` remembers. */
export function forgetHashes(): void {
  if (placesTaken === 0) return
  placesTaken = 0
  remembered.clear()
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
