/** Finds all terms of a query in a document, in one pass over its TEXT fields, or over one TAG field. */
import { SearchError } from '../error.ts'
import { frequencyIn } from '../index/census.ts'
import type { Field } from '../schema/definition.ts'
import { type Entry, GAP } from '../storage/entry.ts'
import { type Candidates, unionOf } from './candidates.ts'
import { Clause } from './clause.ts'
import { positionsOf } from './operators.ts'
import type { PlanState } from './plan-state.ts'
import { merged } from './proximity.ts'

const FILTER_MASK = 1023
/** Of all words of a query in one document, which is tested at once. */
const OCCURRENCES_MAX = 2 ** 23
/** This many words of an entry are a unit of `Pace`. */
export const WORDS_PER_UNIT = 32
export const ANY_LANGUAGE = -1

/** What has a frequency and a rarity of its own. A `word` may also be a group of synonyms. */
export interface Form {
  readonly is: 'word' | 'stem' | 'sound' | 'tag'
  readonly text: string
  /** By the numbers of the fields: where it matches. As in Redis, its frequency is that in all fields. */
  readonly isIn: readonly boolean[]
}

export class Term extends Clause {
  readonly form: Form
  readonly rarity: number
  /** The list that it is in, and its place there. */
  list: TermList | null = null
  rank = 0
  /** The last passes that have counted it, and that have found it where it matches. */
  private counted = 0
  private pass = 0
  private found: number[] | null = null
  private readonly occurrences: Occurrences

  constructor(occurrences: Occurrences, form: Form, candidates: Candidates, rarity: number) {
    super('term', candidates)
    this.occurrences = occurrences
    this.form = form
    this.rarity = rarity
  }

  test(entry: Entry): boolean {
    return this.occurrences.find(entry) === this.pass
  }

  override positions(): readonly number[] | null {
    return this.found
  }

  /** Returns whether this occurrence matches. */
  note(pass: number, field: Field, position: number): boolean {
    const { is, isIn } = this.form
    if (is === 'stem' ? field.flags.has('NOSTEM') : is === 'sound' && !field.isPhonetic) return false
    const before = this.counted === pass && is !== 'tag' ? this.frequency : 0
    this.frequency = this.occurrences.hasFrequencies ? before + frequencyIn(field, is === 'stem') : 1
    this.counted = pass
    if (!isIn[field.number]) return false
    if (this.pass === pass) this.found?.push(position)
    else {
      this.pass = pass
      if (is !== 'tag' && this.occurrences.hasPositions) this.found = [position]
      this.list?.note(pass, this)
    }
    return true
  }
}

/** A union of terms. The pass tells it which of them a document has, so there may be very many. */
export class TermList extends Clause {
  private pass = 0
  private found: Term[] = []
  private readonly occurrences: Occurrences
  private readonly isPattern: boolean

  /** As in Redis, only the first of the terms of a pattern that a document has counts for its score. */
  constructor(occurrences: Occurrences, terms: readonly Term[], isPattern: boolean) {
    super('or', unionOf(terms.map(term => term.candidates)))
    this.occurrences = occurrences
    this.isPattern = isPattern
    terms.forEach((term, rank) => {
      term.list = this
      term.rank = rank
    })
  }

  test(entry: Entry): boolean {
    return this.occurrences.find(entry) === this.pass
  }

  override matching(): readonly Clause[] {
    const { found } = this
    if (found.length === 1) return found
    // In the order of the list, so that equal sums are rounded alike.
    if (found.length === 2) {
      if (found[0]!.rank > found[1]!.rank) found.reverse()
    } else found.sort((a, b) => a.rank - b.rank)
    return this.isPattern ? [found[0]!] : found
  }

  override positions(): readonly number[] | null {
    return merged(positionsOf(this.found))
  }

  note(pass: number, term: Term): void {
    if (this.pass === pass) this.found.push(term)
    else this.found = [term]
    this.pass = pass
  }
}

interface Sought {
  readonly term: Term
  /** Of the documents in which the word stands for this term. */
  readonly language: number
  /** They were written after this time of the index's clock. */
  readonly after: number
  readonly next: Sought | undefined
}

export class Occurrences {
  readonly hasFrequencies: boolean
  readonly hasPositions: boolean
  /** From the last word of one value of an array to the first of the next, in positions. */
  private readonly gap: number
  private readonly plan: PlanState
  private readonly fields: readonly Field[]
  /** By the numbers of words or tags in the dictionary. */
  private readonly sought = new Map<number, Sought>()
  /** By a word's low bits: whether it may be sought. */
  private readonly filter = new Uint8Array(FILTER_MASK + 1)
  private pass = 0
  /** The entry of the last pass, by the time when it was written. */
  private written = -1

  constructor(plan: PlanState, fields: readonly Field[]) {
    const { hints } = plan.index.definition
    this.hasFrequencies = !hints.includes('NOFREQS')
    this.hasPositions = !hints.includes('NOOFFSETS')
    this.gap = Math.max(1, plan.index.settings.number('search-multi-text-slop'))
    this.plan = plan
    this.fields = fields
    this.filter[GAP & FILTER_MASK] = 1
  }

  seek(word: number, term: Term, language: number, after = 0): void {
    this.filter[word & FILTER_MASK] = 1
    this.sought.set(word, { term, language, after, next: this.sought.get(word) })
  }

  /** Makes the pass over an entry, unless it was the last one. Returns its number. */
  find(entry: Entry): number {
    if (entry.written !== this.written) this.scan(entry, null)
    return this.pass
  }

  /** Makes a pass, and tells `hear` of each occurrence that matches. */
  scan(entry: Entry, hear: ((word: number, term: Term) => void) | null): void {
    this.written = entry.written
    const pass = ++this.pass
    const { filter, plan } = this
    const { language, words } = entry
    let passed = 0
    let occurrences = 0
    for (const field of this.fields) {
      const start = entry.start(field.number)
      const end = entry.end(field.number)
      plan.pace.spend((end - start) / WORDS_PER_UNIT)
      for (let at = start; (at = nextMarked(words, at, end, filter)) < end; at++) {
        const word = words[at]!
        if (word === GAP) passed += this.gap - 2
        const position = passed + at - start
        for (let sought = this.sought.get(word); sought !== undefined; sought = sought.next) {
          if (++occurrences > OCCURRENCES_MAX) throw tooMany()
          if (sought.language !== ANY_LANGUAGE && sought.language !== language) continue
          if (this.written <= sought.after) continue
          if (sought.term.note(pass, field, position)) hear?.(word, sought.term)
        }
      }
      passed += end - start
    }
    plan.pace.spend(occurrences / WORDS_PER_UNIT)
  }
}

function nextMarked(words: Int32Array, from: number, end: number, filter: Uint8Array): number {
  let at = from
  while (at < end && filter[words[at]! & FILTER_MASK] === 0) at++
  return at
}

function tooMany(): SearchError {
  return new SearchError(
    `ERR The words of a query may occur at most ${OCCURRENCES_MAX} times in one document`,
  )
}
