/**
 * The objects and arrays that have not ended, in a text that is parsed in parts. Names are remembered only as
 * hashes of 52 bits, so that it can tell whether an object may have one twice.
 */
import { CLOSE_OBJECT } from './characters.ts'

/** The names of larger objects are sorted to find two that are equal. */
const FEW_MEMBERS = 24
/** Those of still larger ones go into tables: so many that none takes long to grow. */
const MANY_MEMBERS = 4096
const TABLES = 256

interface Level {
  readonly closer: number
  /** Where its names begin in `names`. */
  readonly first: number
  tables: HashSet[] | null
}

export class Nesting {
  /** The byte that ends the innermost level; -1 outside all. */
  closer = -1
  mayRepeatNames = false
  private readonly levels: Level[] = []
  private readonly names: number[] = []

  get depth(): number {
    return this.levels.length
  }

  get isInObject(): boolean {
    return this.closer === CLOSE_OBJECT
  }

  enter(closer: number): void {
    this.levels.push({ closer, first: this.names.length, tables: null })
    this.closer = closer
  }

  /** A name of the innermost object. */
  name(bytes: Uint8Array, from: number, to: number): void {
    let high = 0
    let low = 0
    for (let i = from; i < to; i++) {
      high = Math.imul(high ^ bytes[i]!, 0x01000193)
      low = Math.imul(low + bytes[i]!, 0x9e3779b1)
      low ^= low >>> 15
    }
    const { levels, names } = this
    const level = levels[levels.length - 1]!
    names.push((high >>> 12) * 2 ** 32 + (low >>> 0) + 1)
    if (names.length - level.first === MANY_MEMBERS) this.file(level)
  }

  leave(): void {
    const { levels, names } = this
    const level = levels.pop()!
    if (level.tables !== null) this.file(level)
    else if (hasTwice(names, level.first)) this.mayRepeatNames = true
    while (names.length > level.first) names.pop()
    this.closer = levels.length === 0 ? -1 : levels[levels.length - 1]!.closer
  }

  private file(level: Level): void {
    const tables = (level.tables ??= Array.from({ length: TABLES }, () => new HashSet()))
    for (const hash of this.names.splice(level.first))
      if (!tables[hash & (TABLES - 1)]!.add(hash)) this.mayRepeatNames = true
  }
}

/** Whether two of the hashes from `first` on are equal. */
export function hasTwice(hashes: readonly number[], first: number): boolean {
  if (hashes.length - first > FEW_MEMBERS) {
    const sorted = new Float64Array(hashes.slice(first)).sort()
    return sorted.some((hash, n) => n > 0 && hash === sorted[n - 1])
  }
  for (let a = first + 1; a < hashes.length; a++)
    for (let b = first; b < a; b++) if (hashes[a] === hashes[b]) return true
  return false
}

/** Outside V8's heap, where millions of numbers would lengthen its collections. 0 is a free place. */
class HashSet {
  private places = new Float64Array(64)
  private size = 0

  /** False if it was there already. */
  add(hash: number): boolean {
    if (4 * ++this.size > 3 * this.places.length) {
      const old = this.places
      this.places = new Float64Array(2 * old.length)
      for (const each of old) if (each !== 0) this.place(each)
    }
    return this.place(hash)
  }

  private place(hash: number): boolean {
    const { places } = this
    const mask = places.length - 1
    let at = (hash >>> 8) & mask
    for (; places[at] !== 0; at = (at + 1) & mask) if (places[at] === hash) return false
    places[at] = hash
    return true
  }
}
