/**
 * The types that later releases of Redis and Valkey have and we lack: their names, and how to read past them.
 */
import {
  isKnownVersion,
  TYPE_HASH_2,
  TYPE_HASH_TMPL_ARRAY_REF,
  VERSION_COMMANDS,
  VERSION_TEMPLATES,
  VERSION_VALKEY,
} from '../rdb-format.ts'
import type { RdbValueRun } from './rdb-codec.ts'
import { ByteSlice, type RdbCursor } from './rdb-cursor.ts'

export interface LackedType {
  readonly name: string
  /** Begins to skip a value; missing if its layout is not known. */
  readonly skip?: () => RdbValueRun
}

type Item = 'length' | 'string' | Repeated

/** A count, and so many times these items. */
interface Repeated {
  readonly each: readonly Item[]
}

const BITMAP = 'bitmap'
const EXPIRING_SET = 'set with members that expire'

function lacked(name: string, ...layout: Item[]): LackedType {
  return { name, skip: () => new LayoutRun(layout) }
}

const GCRA = lacked('gcra', 'length')
/** In the order of their numbers, which follow those of hashes with templates. We have the two between. */
const OF_REDIS = [lacked(BITMAP, 'length', 'string'), null, null, GCRA]
const PATH_HASH = lacked('pathhash', { each: ['string', { each: ['string', 'string'] }] })

/** The type, if this version has or may have it and we lack it; otherwise null. */
export function lackedType(type: number, version: number): LackedType | null {
  const beyond = type - 1 - (version >= VERSION_VALKEY ? TYPE_HASH_2 : TYPE_HASH_TMPL_ARRAY_REF)
  if (beyond < 0) return null
  return (
    lackedIn(version)[beyond] ??
    (isKnownVersion(version) ? null : { name: `${type} of RDB version ${version}` })
  )
}

function lackedIn(version: number): readonly (LackedType | null)[] {
  if (version > VERSION_COMMANDS) return [PATH_HASH, { name: EXPIRING_SET }]
  if (version === VERSION_COMMANDS) return [PATH_HASH]
  if (version === VERSION_VALKEY || version < VERSION_TEMPLATES) return []
  return version === VERSION_TEMPLATES ? [GCRA] : OF_REDIS
}

/** Whether commands that we have write to this type. After a skipped key they would create a part of it. */
export function sharesCommands(name: string): boolean {
  return name === BITMAP || name === EXPIRING_SET
}

/** Reads item by item, so memory use does not depend on their number. */
class LayoutRun implements RdbValueRun {
  private readonly skipped = new ByteSlice()
  /**
   * The lists that have begun, the innermost last, with the numbers of items that were read and that they
   * have.
   */
  private readonly open: { items: readonly Item[]; read: number; all: number }[]

  constructor(items: readonly Item[]) {
    this.open = [{ items, read: 0, all: items.length }]
  }

  advance(cursor: RdbCursor): boolean {
    const { open } = this
    for (let list = open.at(-1); list !== undefined; list = open.at(-1)) {
      const item = list.items[list.read % list.items.length]!
      if (list.read === list.all) open.pop()
      else if (item === 'length') cursor.length()
      else if (item === 'string') cursor.string(this.skipped)
      else open.push({ items: item.each, read: 0, all: item.each.length * cursor.length() })
      list.read++
      cursor.commit()
    }
    return true
  }
}
