/** The terms of one version of a document, and how often it has each. */
import type { Field } from '../schema/definition.ts'
import { WORD_MAX } from '../storage/rows.ts'
import type { TermDictionary } from '../storage/terms.ts'

const STEM_SHARE = 0.2

/** What an occurrence in a field adds to a frequency. As in Redis, a whole number, and less for a stem. */
export function frequencyIn({ weight }: Field, isStem: boolean): number {
  return Math.max(1, Math.floor(isStem ? Math.fround(STEM_SHARE * weight) : weight))
}

export class Census {
  /** Words and tags; and the stems and sounds of the words. */
  readonly terms = new Map<number, number>()
  readonly classes = new Map<number, number>()
  /** As in `Entry`. */
  length = 0
  peak = 0
  readonly language: number
  private readonly dictionary: TermDictionary

  constructor(dictionary: TermDictionary, language: number) {
    this.dictionary = dictionary
    this.language = language
  }

  /** Counts an occurrence; true for the first. */
  add(term: number, field: Field): boolean {
    const { classes, dictionary, terms } = this
    const { size } = terms
    if (field.type === 'TAG') return terms.set(term, 1).size > size
    const frequency = frequencyIn(field, false)
    this.length = Math.min(WORD_MAX, this.length + frequency)
    this.count(terms, term, frequency)
    if (!field.flags.has('NOSTEM'))
      this.count(classes, dictionary.stemOf(term, this.language), frequencyIn(field, true))
    if (field.isPhonetic) this.count(classes, dictionary.soundOf(term), frequency)
    return terms.size > size
  }

  private count(frequencies: Map<number, number>, term: number, more: number): void {
    if (term < 0) return
    const frequency = Math.min(WORD_MAX, (frequencies.get(term) ?? 0) + more)
    frequencies.set(term, frequency)
    this.peak = Math.max(this.peak, frequency)
  }
}
