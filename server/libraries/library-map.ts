/**
 * The catalog's map for function libraries. The code is that of `Functions`, which files and replicas get as
 * on a single server. The metadata of the kind `library-stamp` has the stamp and the digest of each last
 * change, so a promoted replica goes on where its primary stopped.
 */

import { latin1, latin1Bytes } from '../../shared/bytes/text.ts'
import { type Infer, oneOf, orNull, record, text } from '../../shared/replication/schema.ts'
import { DIGITS, stamp, timeOf } from '../catalog/stamp.ts'
import { StampedMap, type Topic } from '../catalog/stamped-map.ts'
import type { Metadata } from '../engine/metadata/metadata.ts'
import type { Functions } from '../scripting/functions/functions.ts'
import { digestOf } from '../scripting/functions/library.ts'
import { ownerOf } from '../scripting/functions/owners.ts'

export const entry = record({
  kind: oneOf(['library']),
  name: text,
  value: orNull(text),
  owner: orNull(text),
  stamp,
})
export interface Entry extends Infer<typeof entry> {}

export const STAMPS = 'library-stamp'
/** Of a library that came from a file or from Redis. It reaches only shards that lack its name. */
const UNSTAMPED = '0'.repeat(2 * DIGITS)
const RECORD = /^([0-9a-f]{24}) ([0-9a-f]*)$/

export function topicOf(name: string): Topic<'library'> {
  return { kind: 'library', name }
}

export class LibraryMap extends StampedMap<Entry> {
  private readonly metadata: Metadata
  private readonly functions: Functions
  /** By name, what each entry was made from. */
  private readonly sources = new Map<string, string>()
  private knownDigest: string | null = null
  /** The libraries as of the last `refresh`; null if the metadata has changed since. */
  private seen: Functions['libraries'] | null = null

  constructor(metadata: Metadata, functions: Functions) {
    super()
    this.metadata = metadata
    this.functions = functions
    for (const kind of [STAMPS, 'library-owner'] as const) metadata.listen(kind, () => (this.seen = null))
  }

  get digest(): string {
    return (this.knownDigest ??= digestOf(latin1Bytes(String([...this.versions].sort()))))
  }

  /** Reads the libraries and the metadata again. They change in many ways, so this precedes each use. */
  refresh(): void {
    const { functions, metadata, sources } = this
    if (this.seen === functions.libraries) return
    this.seen = functions.libraries
    const stamped = metadata.entries(STAMPS).map(([name]) => name)
    for (const name of new Set([...sources.keys(), ...functions.libraries.keys(), ...stamped])) {
      const library = functions.libraries.get(name)
      const stamp = this.stampFor(name, library?.digest ?? '')
      const owner = library === undefined ? null : ownerOf(metadata, library)
      const source = JSON.stringify([stamp, library?.digest, owner])
      if (source === sources.get(name)) continue
      const isGone = library === undefined && stamp === UNSTAMPED
      if (isGone) sources.delete(name)
      else sources.set(name, source)
      const value = library === undefined ? null : latin1(library.code)
      this.put(topicOf(name), isGone ? undefined : { ...topicOf(name), value, owner, stamp })
    }
  }

  /** On a primary: records that the library is as it is because of this change. */
  record(name: string, stamp: string): void {
    if (stamp === UNSTAMPED) this.metadata.delete(STAMPS, name)
    else this.metadata.set(STAMPS, name, `${stamp} ${this.functions.libraries.get(name)?.digest ?? ''}`)
  }

  /** Redis, as a primary, changes a library and leaves its record. That change is the later one. */
  private stampFor(name: string, digest: string): string {
    const [, stamp = UNSTAMPED, recorded = digest] = RECORD.exec(this.metadata.get(STAMPS, name) ?? '') ?? []
    if (recorded === digest) return stamp
    return (timeOf(stamp) + 1).toString(16).padStart(DIGITS, '0') + UNSTAMPED.slice(DIGITS)
  }

  protected versionOf({ stamp, value }: Entry): string {
    return value === null || stamp === UNSTAMPED ? stamp : stamp + digestOf(latin1Bytes(value))
  }

  protected replaced(): void {
    this.knownDigest = null
  }
}
