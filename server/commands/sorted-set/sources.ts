/**
 * The keys that ZUNION, ZINTER, ZDIFF and their relatives read: sorted sets, and plain sets whose members
 * have the score 1. Each has its own flyweights, which later commands reuse.
 */

import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import type { Sets } from '../../values/set/set.ts'
import type { Slice } from '../../values/slice.ts'
import type { SortedSets } from '../../values/sorted-set/sorted-set.ts'
import { TYPE_BITS, TYPE_SHIFT, type } from '../../values/type-numbers.ts'
import type { Values } from '../../values/values.ts'

const EXPIRING_SOURCE = 'ERR operation not supported on a set with member expirations'

export class Source {
  weight: number
  /** Number of members; 0 for a missing key. */
  length: number
  /** The score after `walk` or `find`; 1 for a plain set. */
  score: number
  /** The member after `walk`. */
  element: Slice
  private readonly zsets: SortedSets
  private readonly sets: Sets
  private isSet: boolean

  constructor(values: Values) {
    this.weight = 1
    this.length = 0
    this.score = 1
    this.zsets = values.zsets.another()
    this.sets = values.sets.another()
    this.element = this.zsets.element
    this.isSet = false
  }

  /** Opens a key; returns the error if it cannot be a source. */
  open(ctx: ServerContext, args: Args, i: number): string | null {
    this.weight = 1
    this.length = 0
    if (ctx.db.read(args, i) === 0) return null
    const kind = (ctx.db.records.meta & TYPE_BITS) >>> TYPE_SHIFT
    this.isSet = kind === type.set
    if (this.isSet) this.openSet(ctx)
    else if (kind === type.zset) this.openSortedSet(ctx)
    else return errors.wrongType
    return this.isSet && this.sets.nextExpiry() !== 0 ? EXPIRING_SOURCE : null
  }

  private openSet(ctx: ServerContext): void {
    this.sets.open(ctx.db)
    this.length = this.sets.length()
    this.element = this.sets.element
  }

  private openSortedSet(ctx: ServerContext): void {
    this.zsets.open(ctx.db)
    this.length = this.zsets.length()
    this.element = this.zsets.element
  }

  /** Whether the source has a member; sets `score`. */
  find({ bytes, off, len }: Slice): boolean {
    if (this.length === 0) return false
    if (this.isSet) {
      this.score = 1
      return this.sets.contains(bytes, off, len)
    }
    if (!this.zsets.find(bytes, off, len)) return false
    this.score = this.zsets.score
    return true
  }

  /** Moves to the member at a position: 0, then what the last call returned; -1 at the end. */
  walk(position: number): number {
    if (this.length === 0) return -1
    if (this.isSet) {
      this.score = 1
      return this.sets.walk(position)
    }
    if (position === 0) this.zsets.at(0)
    else if (!this.zsets.forward()) return -1
    this.score = this.zsets.score
    return position + 1
  }
}

const pools = new WeakMap<Values, Source[]>()

/** Opens the keys from argument `first` on; null after an error reply. */
export function openSources(ctx: ServerContext, args: Args, first: number, count: number): Source[] | null {
  let pool = pools.get(ctx.values)
  if (pool === undefined) pools.set(ctx.values, (pool = []))
  const sources: Source[] = []
  for (let i = 0; i < count; i++) {
    const source = (pool[i] ??= new Source(ctx.values))
    const error = source.open(ctx, args, first + i)
    if (error !== null) {
      ctx.reply.error(error)
      return null
    }
    sources.push(source)
  }
  return sources
}
