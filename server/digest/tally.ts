/**
 * Sums the digests of keys into buckets, so that two data sets are compared by a few kilobytes. A key's
 * bucket is the first byte of its ID. To find the keys behind a difference, another tally splits some of the
 * buckets that differ by the next byte, until they hold so few keys that it lists them.
 */
import { latin1 } from '../../shared/bytes/text.ts'
import {
  count,
  type Infer,
  id,
  listOf,
  orNull,
  record,
  text,
  tuple,
  where,
} from '../../shared/replication/schema.ts'
import { type DifferingKey, LIBRARIES, NAME_MAX } from '../../shared/replication/verification.ts'
import type { DigestSink, KeyName } from './digest-image.ts'
import { type Digest, digestText, Hasher, Sum } from './hasher.ts'

export const DEPTH_MAX = 3
export const PREFIXES_MAX = 16
const BUCKETS = 256
const LISTED_MAX = 1024

/** The keys whose IDs begin with one of these prefixes, which have `depth` bytes. */
export const scope = record({
  depth: where(count, depth => depth >= 0 && depth <= DEPTH_MAX),
  prefixes: where(listOf(count), list => list.length <= PREFIXES_MAX),
})
export interface Scope extends Infer<typeof scope> {}

export const ALL_KEYS: Scope = { depth: 0, prefixes: [0] }

/** A key's ID, digest, database and name. */
const listed = tuple(id, id, count, text)
type Listed = Infer<typeof listed>

export const sums = record({
  keys: count,
  /** 256 for each prefix; '' for an empty one. */
  buckets: listOf(id),
  /** Null if the keys are too many. */
  listed: orNull(listOf(listed)),
})
export interface Sums extends Infer<typeof sums> {}

export class Tally implements DigestSink {
  private readonly scope: Scope
  private readonly buckets: Sum[]
  private keys = 0
  private listed: Listed[] | null = []

  constructor(scope: Scope) {
    this.scope = scope
    this.buckets = Array.from({ length: BUCKETS * scope.prefixes.length }, () => new Sum())
  }

  wants(id: Digest): boolean {
    return this.bucketOf(id) >= 0
  }

  add(id: Digest, db: number, { bytes, keyAt, keyLength }: KeyName, digest: Digest): void {
    this.buckets[this.bucketOf(id)]!.add(digest)
    if (db !== LIBRARIES) this.keys++
    if (this.listed?.length === LISTED_MAX) this.listed = null
    const length = Math.min(keyLength, NAME_MAX + 1)
    this.listed?.push([digestText(id), digestText(digest), db, latin1(bytes, keyAt, length)])
  }

  /** Each counts like a key, whose name is the first line of its code. */
  addLibraries(codes: Iterable<Uint8Array>): void {
    const [names, contents] = [new Hasher(), new Hasher()]
    for (const bytes of codes) {
      const keyLength = Math.max(0, bytes.indexOf(10))
      names.string(bytes, 0, keyLength)
      contents.string(bytes)
      const [id, digest] = [names.finish(), contents.finish()]
      if (this.wants(id)) this.add(id, LIBRARIES, { bytes, keyAt: 0, keyLength }, digest)
    }
  }

  get sums(): Sums {
    const buckets = this.buckets.map(sum => (sum.count === 0 ? '' : digestText(sum)))
    return { keys: this.keys, buckets, listed: this.listed }
  }

  /** Negative outside the scope. */
  private bucketOf({ high }: Digest): number {
    const { depth, prefixes } = this.scope
    const prefix = high >>> (24 - 8 * depth)
    return BUCKETS * prefixes.indexOf(prefix >>> 8) + (prefix & 255)
  }
}

/** The prefixes, a byte longer than those of the scope, under which two tallies differ. */
export function differingPrefixes({ prefixes }: Scope, a: Sums, b: Sums): number[] {
  return a.buckets.flatMap((sum, at) =>
    sum === b.buckets[at] ? [] : BUCKETS * prefixes[Math.floor(at / BUCKETS)]! + (at % BUCKETS),
  )
}

/** How `other` departs from `reference`. Both must have their lists. */
export function differingKeys(reference: Sums, other: Sums): DifferingKey[] {
  const expected = new Map(reference.listed!.map(each => [each[0], each]))
  const found: DifferingKey[] = []
  for (const [id, digest, db, name] of other.listed!) {
    if (expected.get(id)?.[1] !== digest)
      found.push({ db, name, how: expected.has(id) ? 'differs' : 'extra' })
    expected.delete(id)
  }
  for (const [, , db, name] of expected.values()) found.push({ db, name, how: 'missing' })
  return found.sort((a, b) => a.db - b.db || (a.name < b.name ? -1 : 1))
}
