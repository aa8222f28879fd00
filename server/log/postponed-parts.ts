/**
 * The parts of large replies (reply-parts.ts) whose sources a replica has not run yet. Nearly always the
 * proxy has the reply before any of its keys changes, and then they never run.
 *
 * Keys share the places of a fixed table by their hash, whatever their database. A collision only makes the
 * sources run earlier.
 */
import { hashBytes } from '../../shared/bytes/hash.ts'
import type { Args } from '../../shared/resp/args.ts'

const PLACES = 1 << 14

/** The parts of one control record. */
export interface Postponed {
  readonly parts: Uint8Array
  /** The number of the last request among them, and whether any of them is a recipe. */
  readonly number: number
  readonly hasRecipe: boolean
  /** Those of the keys of their sources. */
  readonly places: readonly number[]
}

/** That of the key in this word. */
export function placeOf(args: Args, at: number): number {
  return hashBytes(args.buf, args.off[at]!, args.len[at]!) & (PLACES - 1)
}

export class PostponedParts {
  readonly sessions: Map<string, Postponed[]> = new Map()
  /** The records of all sessions. */
  count = 0
  private readonly readers = new Uint32Array(PLACES)

  add(id: string, record: Postponed): void {
    const records = this.sessions.get(id)
    if (records === undefined) this.sessions.set(id, [record])
    else records.push(record)
    this.count++
    for (const place of record.places) this.readers[place]!++
  }

  isRead(place: number): boolean {
    return this.readers[place]! > 0
  }

  /** At the end of a transaction: drops those up to a number, and sources whose reply has stayed small. */
  trim(id: string, upTo: number): void {
    const records = this.sessions.get(id)
    if (records === undefined) return
    while (records.at(-1)?.hasRecipe === false) this.forget(records.pop()!)
    while (records.length > 0 && records[0]!.number <= upTo) this.forget(records.shift()!)
    if (records.length === 0) this.sessions.delete(id)
  }

  /** Removes and returns those of a session. */
  take(id: string): readonly Postponed[] {
    const records = this.sessions.get(id) ?? []
    this.sessions.delete(id)
    for (const record of records) this.forget(record)
    return records
  }

  private forget({ places }: Postponed): void {
    this.count--
    for (const place of places) this.readers[place]!--
  }
}
