/**
 * The documents among which all matches of a clause are. Reading a row takes a few nanoseconds and testing an
 * entry some hundred, so an intersection first sifts the rows of its smallest part by bitmaps of the others.
 */
import type { Steps } from '../steps.ts'
import { batchesOf, type Range } from '../storage/rows.ts'
import type { PlanState } from './plan-state.ts'

/** Rows, numbers of documents, steps that find such numbers if they are needed, or those of a clause. */
type Part = Range | readonly number[] | (() => Steps<readonly number[]>) | Candidates

export interface Candidates {
  /** About how many; a document may be among them more than once. */
  readonly count: number
  /** Null: all documents. */
  readonly parts: readonly Part[] | null
  /** Whether all its parts can be read without a search. */
  readonly areListed: boolean
  /** The matches are also among each of these. */
  readonly sieves: readonly Candidates[]
}

/** A sieve pays from so many candidates on, if for each it has at most so many rows, and bits to clear. */
const SIFTED_MIN = 64
const SIEVE_ROWS = 32
const SIEVE_BITS = 8192
const SIEVES_MAX = 3
/** A batch from a bitmap ends after so many of its words, or numbers. */
const BATCH = 512
/** In units of `Pace`. */
const SEEK_WORK = 8
const ROWS_PER_UNIT = 16

export const EVERY_DOCUMENT: Candidates = {
  count: Number.POSITIVE_INFINITY,
  parts: null,
  areListed: false,
  sieves: [],
}

export function among(count: number, parts: readonly Part[]): Candidates {
  const areListed = parts.every(part => typeof part !== 'function' && (!('parts' in part) || part.areListed))
  return { count, parts, areListed, sieves: EVERY_DOCUMENT.sieves }
}

export function inRanges(parts: readonly Range[]): Candidates {
  return among(
    parts.reduce((sum, { rows, from, to }) => sum + rows.estimate(from, to), 0),
    parts,
  )
}

export function unionOf(all: readonly Candidates[]): Candidates {
  if (all.some(({ parts }) => parts === null)) return EVERY_DOCUMENT
  return among(
    all.reduce((sum, { count }) => sum + count, 0),
    all,
  )
}

export function intersectionOf(all: readonly Candidates[]): Candidates {
  const [least, ...others] = all
    .flatMap(each => [each, ...each.sieves])
    .sort((a, b) => a.count - b.count || 0)
  const sieves = others.filter(({ count, areListed }) => areListed && count <= SIEVE_ROWS * least!.count)
  return { ...least!, sieves: least!.count < SIFTED_MIN ? [] : sieves.slice(0, SIEVES_MAX) }
}

/** Gives `visit` the numbers of candidates that have parts, a batch at a time. */
export function* readCandidates(
  plan: PlanState,
  { count, parts, sieves }: Candidates,
  visit: (ids: readonly number[]) => Steps<void> | undefined,
  sifts = true,
): Steps<void> {
  const end = plan.index.store.documents.blocks.count
  const bitmaps: Int32Array[] = []
  if (sifts && end <= SIEVE_BITS * count)
    for (const sieve of sieves) bitmaps.push(yield* bitmapOf(plan, sieve))
  const take: typeof visit = bitmaps.length === 0 ? visit : ids => visit(bitmaps.reduce(sifted, ids))
  for (const part of parts!) {
    if ('parts' in part) {
      yield* readCandidates(plan, part, take, sifts)
      continue
    }
    for (const ids of 'rows' in part
      ? batchesOf(part)
      : [typeof part === 'function' ? yield* part() : part]) {
      yield* take(ids) ?? []
      if (plan.pace.isDue(SEEK_WORK + ids.length / ROWS_PER_UNIT)) yield* plan.index.pause()
    }
  }
  for (const bits of bitmaps) plan.hold(-bits.byteLength)
}

/** Like `readCandidates`, but gives each number once, the least first. */
export function* readInOrder(
  plan: PlanState,
  candidates: Candidates,
  visit: (ids: readonly number[]) => Steps<void>,
): Steps<void> {
  const bits = yield* bitmapOf(plan, candidates, true)
  for (let at = 0; at < bits.length;) {
    const ids: number[] = []
    for (const end = Math.min(bits.length, at + BATCH); at < end && ids.length < BATCH; at++)
      for (let rest = bits[at]!; rest !== 0; rest &= rest - 1)
        ids.push(32 * at + 31 - Math.clz32(rest & -rest))
    yield* visit(ids)
    if (plan.pace.isDue(SEEK_WORK)) yield* plan.index.pause()
  }
  plan.hold(-bits.byteLength)
}

/** A number beyond its end is that of a document which is newer than the query. */
function* bitmapOf(plan: PlanState, candidates: Candidates, sifts = false): Steps<Int32Array> {
  const bits = new Int32Array(Math.ceil(plan.index.store.documents.blocks.count / 32))
  plan.hold(bits.byteLength)
  yield* readCandidates(plan, candidates, ids => mark(bits, ids), sifts)
  return bits
}

function mark(bits: Int32Array, ids: readonly number[]): undefined {
  for (let n = 0; n < ids.length; n++) bits[ids[n]! >>> 5]! |= 1 << ids[n]!
}

function sifted(ids: readonly number[], bits: Int32Array): readonly number[] {
  const kept: number[] = []
  for (const id of ids) if ((bits[id >>> 5]! & (1 << id)) !== 0) kept.push(id)
  return kept
}
