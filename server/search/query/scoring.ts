/**
 * What a word of the query adds to a document's score. A word with its other forms, or a pattern with all
 * that it matches, counts as one term; Redis adds up a score for each.
 */
import type { Store } from '../index/store.ts'
import { type Entry, GAP } from '../storage/entry.ts'
import type { Scorer } from './options.ts'

/** `frequency` is the sum of the fields' weights over the word's occurrences. */
export type WordScore = (frequency: number, entry: Entry) => number

/** The usual constants of Okapi BM25. */
const K1 = 1.2
const B = 0.75

export class Scoring {
  private readonly scorer: Scorer
  private readonly store: Store
  /** Of the entry that was written at that time. */
  private highest = { written: -1, frequency: 0 }

  constructor(scorer: Scorer, store: Store) {
    this.scorer = scorer
    this.store = store
  }

  /** For a word that about `holders` documents have. */
  ofWord(holders: number): WordScore {
    const { store } = this
    const documents = Math.max(1, store.documents.size)
    const having = Math.min(Math.max(1, holders), documents)
    const rarity = Math.floor(Math.log2(1 + (documents + 1) / having))
    switch (this.scorer) {
      // What Redis had under this name ignores the length of the document itself.
      case 'BM25': {
        const damping = Math.fround(K1) * (0.5 + (0.5 * store.tokens) / documents)
        return frequency => (rarity * frequency) / (frequency + damping)
      }
      case 'BM25STD': {
        const idf = Math.log(1 + (documents - having + 0.5) / (having + 0.5))
        const mean = Math.max(1, store.tokens) / documents
        return (frequency, { tokens }) =>
          (idf * frequency * (K1 + 1)) / (frequency + K1 * (1 - B + (B * tokens) / mean))
      }
      case 'TFIDF':
        return (frequency, entry) => (rarity * frequency) / this.highestFrequency(entry)
      case 'TFIDF.DOCNORM':
        return (frequency, { tokens }) => (rarity * frequency) / tokens
      case 'DISMAX':
      case 'DOCSCORE':
        return frequency => frequency
    }
  }

  /** The score of a document to which the words of a query have added `sum`. */
  ofDocument(sum: number, { score }: Entry): number {
    return this.scorer === 'DOCSCORE' ? score : this.scorer === 'DISMAX' ? sum : sum * score
  }

  /** Of any word of the document; at least 1. */
  private highestFrequency(entry: Entry): number {
    if (this.highest.written === entry.written) return this.highest.frequency
    const frequencies = new Map<number, number>()
    let frequency = 1
    for (const { type, number, weight } of this.store.definition.fields) {
      for (const term of (type === 'TEXT' ? entry.section(number) : null) ?? []) {
        if (term === GAP) continue
        frequencies.set(term, (frequencies.get(term) ?? 0) + weight)
        frequency = Math.max(frequency, frequencies.get(term)!)
      }
    }
    this.highest = { written: entry.written, frequency }
    return frequency
  }
}
