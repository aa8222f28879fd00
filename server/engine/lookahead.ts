/**
 * Looks ahead in a pipeline: before its requests run one by one, this touches the memory that many of them
 * will need, in short loops of independent reads whose cache misses overlap. Otherwise each request would
 * wait for its own misses. It reads first the buckets of the keys, then the records found there; for large
 * hashes, sets or sorted sets also the buckets of the members, then their entries. If the first or last
 * members of a sorted set are popped, these are known: it reads their entries, then their buckets. (Valkey 8
 * prefetches keys and values.)
 *
 * Nothing is decided or changed here: a wrong guess (argument 1 is not a key, another key has the same tag)
 * only costs an unnecessary read.
 *
 * Measured with 1M keys or fields, 16 per pipeline: a look-up in a table of members takes 90 ns if it is in
 * the cache, and 400 ns if it waits for each miss.
 */

import { sameBytes } from '../../shared/bytes/copy.ts'
import { hashBytes } from '../../shared/bytes/hash.ts'
import { type RequestParser, SKIMMED } from '../../shared/resp/request-parser.ts'
import type { Database } from '../keyspace/database.ts'
import { ENTRIES_MIN, LINE_WORDS, toCandidates, touch } from '../keyspace/table/prefetch.ts'
import type { Arena } from '../memory/arena.ts'
import { MEMBER_TABLES } from '../rdb/types/all.ts'
import { TREE_WORD } from '../values/sorted-set/sorted-set.ts'
import { SortedTree } from '../values/sorted-set/sorted-tree.ts'
import { MemberTable, SET_KIND, ZSET_KIND } from '../values/table/member-table.ts'
import { TYPE_BITS, TYPE_SHIFT, type, typeOf } from '../values/type-numbers.ts'
import { LARGE } from '../values/value-owner.ts'

/** The most requests that are looked at together, and the fewest that are worth it. */
const MOST = 16
const FEWEST = 4
/** A data set smaller than this is expected to be in the processor's cache. */
const MEMORY_MIN = 8 << 20
/** After a look-ahead that found nothing to do, this many requests run without one. */
const REST = 31

const ZSETS = type.zset << TYPE_SHIFT
/** Where `SKIMMED` numbers have arguments 1, 2 and 3. */
const KEY = 2
const SECOND = 4
const THIRD = 6
const LETTER_E = 0x65
const LETTER_N = 0x6e
const LETTER_X = 0x78

export class Lookahead {
  private readonly arena: Arena
  private readonly members: MemberTable
  private readonly scored: MemberTable
  private readonly tree: SortedTree
  /** Output of `RequestParser.skim`. */
  private readonly found: Int32Array
  private readonly hashes: Int32Array
  /** One reference per request: a bucket, later a record or entry; 0 for none. */
  private readonly refs: Int32Array
  private resting: number
  /** Root of the sorted set that is popped from, 0 for none; and the end at which it is popped. */
  private popped: number
  private poppedLast: boolean

  constructor(arena: Arena) {
    this.arena = arena
    this.members = new MemberTable(arena, SET_KIND)
    this.scored = new MemberTable(arena, ZSET_KIND)
    this.tree = new SortedTree(arena)
    this.found = new Int32Array(MOST * SKIMMED)
    this.hashes = new Int32Array(MOST)
    this.refs = new Int32Array(MOST)
    this.resting = 0
    this.popped = 0
    this.poppedLast = false
  }

  /** Looks at the next requests of a connection in `db`; returns how many to run before the next look. */
  look(parser: RequestParser, db: Database): number {
    return this.arena.used < MEMORY_MIN ? MOST : this.prefetch(parser, db) || MOST
  }

  /** Touches the memory for the parser's next requests; returns their number, 0 if that is not worth it. */
  prefetch(parser: RequestParser, db: Database): number {
    if (this.arena.used < MEMORY_MIN) return 0
    if (this.resting > 0) {
      this.resting--
      return 0
    }
    const count = parser.skim(this.found, MOST)
    if (count < FEWEST) return 0
    const bytes = parser.bytes
    const keys = this.touchKeys(bytes, db, count)
    this.popped = 0
    const useful = this.touchMembers(bytes, db, count) || keys
    if (this.popped !== 0) this.touchPops(count)
    else if (!useful) this.resting = REST
    return count
  }

  /** Touches the records of the keys and puts them in `refs`; true when it was worth it. */
  private touchKeys(bytes: Uint8Array, db: Database, count: number): boolean {
    const { found, hashes, refs } = this
    const { table } = db
    for (let i = 0; i < count; i++) {
      const len = found[i * SKIMMED + KEY + 1]!
      if (i > 0 && this.sameKey(bytes, i)) {
        hashes[i] = hashes[i - 1]!
        refs[i] = refs[i - 1]!
        continue
      }
      const off = found[i * SKIMMED + KEY]!
      hashes[i] = len < 0 ? 0 : hashBytes(bytes, off, len)
      refs[i] = len < 0 ? 0 : table.homeOf(hashes[i]!, bytes, off, len)
    }
    if (table.count >= ENTRIES_MIN) touch(this.arena, refs, count, 0)
    toCandidates(this.arena, refs, hashes, count)
    if (table.count < ENTRIES_MIN) return false
    touch(this.arena, refs, count, LINE_WORDS)
    return true
  }

  /** Whether request i has the same key as the request before it. */
  private sameKey(bytes: Uint8Array, i: number): boolean {
    const { found } = this
    const at = i * SKIMMED + KEY
    const len = found[at + 1]!
    return len === found[at - SKIMMED + 1] && sameBytes(bytes, found[at]!, bytes, found[at - SKIMMED]!, len)
  }

  /** Goes on from the records in `refs` to the members; true when it was worth it. */
  private touchMembers(bytes: Uint8Array, db: Database, count: number): boolean {
    const { found, hashes, members, refs } = this
    const { records } = db
    let any = false
    for (let i = 0; i < count; i++) {
      const ref = refs[i]!
      refs[i] = 0
      if (ref === 0) continue
      const meta = records.word0(ref)
      const bits = meta & TYPE_BITS
      if ((meta & LARGE) === 0 || ((MEMBER_TABLES >>> typeOf(meta)) & 1) === 0) continue
      // In ZADD the score precedes the member; ZRANGE and other range commands name no member.
      const scored = bits === ZSETS && found[i * SKIMMED + THIRD + 1]! >= 0
      if (scored && this.lastLetter(bytes, i) === LETTER_E) continue
      const argument = i * SKIMMED + (scored ? THIRD : SECOND)
      const len = found[argument + 1]!
      if (len < 0) {
        if (bits === ZSETS) this.notePop(bytes, i, records.root(ref))
        continue
      }
      members.open(records.root(ref))
      if (members.count < ENTRIES_MIN) continue
      hashes[i] = hashBytes(bytes, found[argument]!, len)
      refs[i] = members.homeOf(hashes[i]!)
      any = true
    }
    if (!any) return false
    touch(this.arena, refs, count, 0)
    toCandidates(this.arena, refs, hashes, count)
    touch(this.arena, refs, count, LINE_WORDS)
    return true
  }

  /** The last letter of request i's command, in lower case. */
  private lastLetter(bytes: Uint8Array, i: number): number {
    const name = i * SKIMMED
    return bytes[this.found[name]! + this.found[name + 1]! - 1]! | 0x20
  }

  /** Request i names only a sorted set: the last letter distinguishes ZPOPMIN from ZPOPMAX. */
  private notePop(bytes: Uint8Array, i: number, root: number): void {
    const letter = this.lastLetter(bytes, i)
    if (letter !== LETTER_N && letter !== LETTER_X) return
    this.popped = root
    this.poppedLast = letter === LETTER_X
  }

  /** Touches the members that `count` pops from the sorted set will probably remove. */
  private touchPops(count: number): void {
    const { scored, refs, tree } = this
    scored.open(this.popped)
    if (scored.count < ENTRIES_MIN) return
    tree.open(scored.rootWords, scored.rootAt + TREE_WORD)
    const known = tree.edge(this.poppedLast, count, refs)
    touch(this.arena, refs, known, 0)
    for (let i = 0; i < known; i++) refs[i] = scored.homeOf(scored.hashOf(refs[i]!))
    touch(this.arena, refs, known, 0)
  }
}
