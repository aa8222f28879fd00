/**
 * Finds the arguments of a request that are keys, from the command's key specs or, if these cannot describe
 * them, with its `getKeys`. The specs are compiled once into objects of one shape, so finding keys allocates
 * nothing. Also computes the older description by first, last and step, which COMMAND INFO still contains.
 */
import type { Args } from '../resp/args.ts'
import type { GetKeys, KeySpec } from './command.ts'
import { type FoundKeys, keyBit, keyBits } from './found-keys.ts'

export class KeyFinder {
  /** Whether requests of this command can have keys. */
  readonly any: boolean
  /** The argument of the key, if every request has exactly one, always in the same place; else 0. */
  readonly only: number
  /** Whether a request may read keys that none of its arguments names (SORT ... BY). */
  readonly isIncomplete: boolean
  private readonly getKeys: GetKeys | null
  private readonly rules: readonly KeyRule[]

  constructor(specs: readonly KeySpec[] = [], getKeys: GetKeys | null = null) {
    const ofKeys = specs.filter(spec => !spec.flags.includes('not_key'))
    this.any = getKeys !== null || ofKeys.length > 0
    this.isIncomplete = ofKeys.some(spec => spec.begin === 'unknown')
    this.getKeys = getKeys
    this.rules = ofKeys.flatMap(({ flags, begin, find }) => {
      return begin === 'unknown' || find === 'unknown' ? [] : [new KeyRule(keyBits(flags), begin, find)]
    })
    this.only = specs.length === 1 ? (this.rules[0]?.only ?? 0) : 0
  }

  /**
   * Replaces the content of `found` with the keys of a request. False, and no keys, when the request does not
   * match the command's form, for example when its number of keys is invalid.
   */
  find(args: Args, found: FoundKeys): boolean {
    found.clear()
    let valid = this.getKeys === null || this.getKeys(args, found)
    if (this.getKeys === null) {
      for (let i = 0; valid && i < this.rules.length; i++) valid = this.rules[i]!.add(args, found)
    }
    if (!valid) found.count = 0
    return valid
  }
}

const NONE = -1
/** These flags describe the spec itself, not its keys. */
const OF_SPEC = keyBit.variable_flags | keyBit.incomplete

/** One key spec. The fields have the meanings of `KeySpec`. */
class KeyRule {
  private readonly use: number
  /** The keys begin after this word, which is searched from `index` on; without a word, at `index`. */
  private readonly keyword: string | null
  private readonly index: number
  /** NONE for a range, which has `last` and `limit`. */
  private readonly countAt: number
  private readonly firstAt: number
  private readonly last: number
  private readonly limit: number
  private readonly step: number

  constructor(use: number, begin: Exclude<KeySpec['begin'], string>, find: Exclude<KeySpec['find'], string>) {
    this.use = use & ~OF_SPEC
    this.keyword = 'index' in begin ? null : begin.keyword
    this.index = 'index' in begin ? begin.index : begin.startFrom
    this.countAt = 'last' in find ? NONE : find.countAt
    this.firstAt = 'last' in find ? 0 : find.firstAt
    this.last = 'last' in find ? find.last : 0
    this.limit = 'last' in find ? find.limit : 0
    this.step = find.step
  }

  /** See `KeyFinder.only`. */
  get only(): number {
    return this.keyword === null && this.countAt === NONE && this.last === 0 ? this.index : 0
  }

  /** Adds this spec's keys; false when the request cannot have them. */
  add(args: Args, found: FoundKeys): boolean {
    const begin = this.keyword === null ? this.index : this.after(this.keyword, args)
    if (begin === NONE) return true
    const first = begin + this.firstAt
    const last = this.countAt === NONE ? this.endOfRange(args, first) : this.endOfList(args, begin)
    // An open range after other keys may be empty, as the sources of PFMERGE are.
    if (this.last < 0 && this.keyword === null && last === first - 1 && found.count > 0) return true
    if (first < 1 || last < first || last >= args.argc) return false
    for (let at = first; at <= last; at += this.step) found.add(at, this.use)
    return true
  }

  private after(keyword: string, args: Args): number {
    const step = this.index < 0 ? -1 : 1
    for (let i = step < 0 ? args.argc + this.index : this.index; i >= 1 && i < args.argc; i += step) {
      if (args.is(i, keyword)) return i + 1
    }
    return NONE
  }

  private endOfRange({ argc }: Args, first: number): number {
    if (this.last >= 0) return first + this.last
    return (this.limit === 0 ? argc : first + Math.trunc((argc - first) / this.limit)) + this.last
  }

  private endOfList(args: Args, begin: number): number {
    const count = begin + this.countAt < args.argc ? args.integer(begin + this.countAt) : 0
    return count > 0 ? begin + this.firstAt + (count - 1) * this.step : NONE
  }
}

type KeyRange = { first: number; last: number; step: number }

/**
 * First key, last key (negative: from the end) and step: for one spec with a step of its own, or for several
 * adjacent ones that begin at an index. Zeros when no range describes the keys.
 */
export function keyRange(specs: readonly KeySpec[]): KeyRange {
  const range: KeyRange = { first: 0, last: 0, step: 0 }
  for (const { begin, find } of specs) {
    if (begin === 'unknown' || find === 'unknown' || !('index' in begin) || !('last' in find)) continue
    const last = find.last >= 0 ? begin.index + find.last : find.last
    if (range.first === 0) {
      range.first = begin.index
      range.last = last
      range.step = find.step
      if (find.step !== 1) break
    } else if (find.step === 1 && range.last === begin.index - 1) range.last = last
    else break
  }
  return range
}
