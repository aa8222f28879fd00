/** Finds the best suggestions for a prefix. The ordered members serve as a trie: a branch is a range. */
import { latin1, latin1Bytes } from '../../../shared/bytes/text.ts'
import type { SortedSets } from '../../values/sorted-set/sorted-set.ts'
import { foldedCase, type Suggestion, suggestionOf } from '../../values/sorted-set/suggestion.ts'
import { EditDistance } from '../edit-distance.ts'
import { decoded, encoded } from '../text/unicode.ts'
import { TopCollector } from '../top-collector.ts'
import { Glance } from './glance.ts'

/** Of the suggestion that is the prefix itself. */
const EXACT_WEIGHT = 2 ** 31
/** No UTF-8 has this byte. */
const AFTER_ALL = '\xff'

interface Completion {
  readonly suggestion: Suggestion
  readonly score: number
}

type Branch = readonly [from: number, to: number, edits: number]

export function rankOf(set: SortedSets, bound: string): number {
  return set.rankOfMember(latin1Bytes(bound), 0, bound.length, false)
}

/** '' after the last. */
export function memberAt(set: SortedSets, rank: number): string {
  if (rank >= set.length()) return ''
  set.at(rank)
  return current(set)
}

function current({ element }: SortedSets): string {
  return latin1(element.bytes, element.off, element.len)
}

function scoreOf(weight: number, left: number): number {
  return Math.fround(Math.fround(weight) / Math.sqrt(1 + Math.abs(left)))
}

/** The best first. As in Redis, a weight counts less with each edit and each character left to type. */
export function completions(set: SortedSets, typed: string, editsMax: number, most: number): Completion[] {
  const prefix = foldedCase(typed)
  // Redis overlooks that a suggestion is the prefix itself if its first half has a capital.
  const [whole, half] = [`${prefix}\0`, prefix.slice(0, Math.ceil(prefix.length / 2))]
  const top = new TopCollector<Completion>(
    most,
    (a, b) => b.score - a.score || a.suggestion.age - b.suggestion.age,
  )
  const glance = new Glance()
  for (const [from, to, edits] of branches(set, prefix, editsMax)) {
    const share = Math.exp(-2 * edits)
    for (let rank = from; rank < to; rank++) {
      if (rank === from) set.at(rank)
      else set.forward()
      const { last } = top
      if (last !== undefined && glance.read(set.element) && glance.foldedBytes !== prefix.length) {
        const score = scoreOf(share * glance.weight, glance.length - typed.length)
        if (score < last.score || (score === last.score && glance.age >= last.suggestion.age)) continue
      }
      const member = current(set)
      const suggestion = suggestionOf(member)
      if (suggestion === null) continue
      const isExact = member.startsWith(whole) && suggestion.text.startsWith(half)
      const weight = share * (isExact ? EXACT_WEIGHT : suggestion.weight)
      const completion = {
        suggestion,
        score: scoreOf(weight, decoded(suggestion.text).length - typed.length),
      }
      if (top.wants(completion)) top.add(completion)
    }
  }
  return Array.from({ length: top.size }, () => top.pop()).reverse()
}

/** The ranks of the members that begin with the prefix after at most so many edits. */
function* branches(set: SortedSets, prefix: string, editsMax: number): Generator<Branch> {
  if (editsMax === 0) return yield [rankOf(set, prefix), rankOf(set, prefix + AFTER_ALL), 0]
  const measure = new EditDistance(decoded(prefix))
  for (let from = 0; from < set.length();) {
    measure.begin()
    let edits = measure.distance
    // The shortest beginning that decides for all members which share it.
    let stem = ''
    for (const letter of decoded(memberAt(set, from))) {
      if (measure.bound >= Math.min(edits, editsMax + 1)) break
      stem += letter
      if (letter === '\0') break
      measure.append(letter)
      edits = Math.min(edits, measure.distance)
    }
    const to = Math.max(from + 1, rankOf(set, encoded(stem) + AFTER_ALL))
    if (edits <= editsMax) yield [from, to, edits]
    from = to
  }
}
