/** Finds all words of a query in a document, in one pass over its TEXT fields. */
import { SearchError } from '../error.ts'
import type { Field } from '../schema/definition.ts'
import { type Entry, GAP } from '../storage/entry.ts'
import { type Candidates, Clause } from './clause.ts'
import type { WordScore } from './scoring.ts'

/** As in Redis, this many positions lie between two values of an array, so that no phrase spans them. */
const GAP_POSITIONS = 100
const FILTER_MASK = 1023
/** Of all words of a query in one document, which is tested at once. */
const OCCURRENCES_MAX = 2 ** 23

/** One word of the query, with everything that it stands for. */
export class Word extends Clause {
  readonly candidates: Candidates
  /** Of the pass that last found it: its number, the sum of the fields' weights, and the positions. */
  pass = 0
  frequency = 0
  found: number[] = []
  private readonly occurrences: Occurrences
  private readonly scoreOf: WordScore

  constructor(occurrences: Occurrences, candidates: Candidates, scoreOf: WordScore) {
    super()
    this.occurrences = occurrences
    this.candidates = candidates
    this.scoreOf = scoreOf
  }

  test(entry: Entry): boolean {
    return this.occurrences.find(entry) === this.pass
  }

  override score(entry: Entry): number {
    return this.scoreOf(this.frequency, entry)
  }

  override positions(): readonly number[] {
    return this.found
  }
}

interface Sought {
  readonly word: Word
  /** By the numbers of the fields. */
  readonly isIn: readonly boolean[]
}

export class Occurrences {
  private readonly fields: readonly Field[]
  private readonly isMeant: (term: number, entry: Entry) => boolean
  private readonly sought = new Map<number, Sought[]>()
  /** By a term's low bits: whether it may be sought. */
  private filter: Uint8Array | null = null
  private pass = 0
  /** The entry of the last pass, by the time when it was written. */
  private written = -1

  /** `isMeant`: whether a term of an entry is still the one that had its number when the query began. */
  constructor(fields: readonly Field[], isMeant: (term: number, entry: Entry) => boolean) {
    this.fields = fields.filter(({ type }) => type === 'TEXT')
    this.isMeant = isMeant
  }

  get isEmpty(): boolean {
    return this.filter === null
  }

  seek(term: number, word: Word, isIn: readonly boolean[]): void {
    this.filter ??= new Uint8Array(FILTER_MASK + 1)
    this.filter[term & FILTER_MASK] = 1
    const others = this.sought.get(term)
    if (others === undefined) this.sought.set(term, [{ word, isIn }])
    else others.push({ word, isIn })
  }

  /** Makes the pass over an entry, unless it was the last one. Returns its number. */
  find(entry: Entry): number {
    if (entry.written === this.written) return this.pass
    this.written = entry.written
    const pass = ++this.pass
    const { filter } = this
    if (filter === null) return pass
    const { words } = entry
    let [position, occurrences] = [0, 0]
    for (const { number, weight } of this.fields) {
      for (let at = entry.start(number), end = entry.end(number); at < end; at++) {
        const term = words[at]!
        position += term === GAP ? GAP_POSITIONS : 1
        const sought = filter[term & FILTER_MASK] === 0 ? undefined : this.sought.get(term)
        if (sought === undefined || !this.isMeant(term, entry)) continue
        if ((occurrences += sought.length) > OCCURRENCES_MAX) throw tooMany()
        for (const { word, isIn } of sought) if (isIn[number]) note(word, pass, position, weight)
      }
    }
    return pass
  }
}

function note(word: Word, pass: number, position: number, weight: number): void {
  if (word.pass !== pass) {
    word.pass = pass
    word.frequency = weight
    word.found = [position]
  } else if (word.found.at(-1) !== position) {
    word.frequency += weight
    word.found.push(position)
  }
}

function tooMany(): SearchError {
  return new SearchError(
    `ERR The words of a query may occur at most ${OCCURRENCES_MAX} times in one document`,
  )
}
