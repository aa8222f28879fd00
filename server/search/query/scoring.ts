/** The scorers of Redis, over the clauses that a document has just matched. */

import type { Scorer } from '../../config/scorers.ts'
import type { Index } from '../index/index.ts'
import type { Entry } from '../storage/entry.ts'
import type { Clause } from './clause.ts'
import type { Term } from './occurrences.ts'
import { positionsOf } from './operators.ts'
import type { QueryOptions } from './options.ts'
import { gapBetween } from './proximity.ts'

/** The usual constants of Okapi BM25. Redis has them, and the scores of documents, in single precision. */
const K1 = Math.fround(1.2)
const K1_PLUS_1 = Math.fround(K1 + 1)
const B = 0.75

/** How a scorer values a clause. */
const FORMULAS = {
  BM25STD: 'BM25STD',
  'BM25STD.NORM': 'BM25STD',
  'BM25STD.TANH': 'BM25STD',
  BM25: 'BM25',
  TFIDF: 'TFIDF',
  'TFIDF.DOCNORM': 'TFIDF',
  DISMAX: 'DISMAX',
  DOCSCORE: 'DOCSCORE',
  HAMMING: 'HAMMING',
} as const

export function scorerOf({ scorer }: QueryOptions, { settings }: Index): Scorer {
  return scorer ?? (settings.text('search-default-scorer') as Scorer)
}

export class Scoring {
  readonly scorer: Scorer
  readonly tanhFactor: number
  readonly payload: string
  readonly formula: (typeof FORMULAS)[Scorer]
  readonly meanLength: number
  private readonly documents: number
  private readonly index: Index

  constructor(options: QueryOptions, index: Index) {
    const { documents, length } = index.store
    this.index = index
    this.scorer = scorerOf(options, index)
    this.tanhFactor = options.tanhFactor ?? index.settings.number('search-bm25std-tanh-factor')
    this.payload = options.payload
    this.formula = FORMULAS[this.scorer]
    this.documents = documents.size
    this.meanLength = length / Math.max(1, documents.size)
  }

  /** The inverse document frequency of a term that so many documents have. */
  rarityOf(holders: number): number {
    const { documents } = this
    if (this.formula !== 'BM25STD') return Math.floor(Math.log2(1 + (documents + 1) / holders))
    return Math.log(1 + (Math.max(0, documents - holders) + 0.5) / (holders + 0.5))
  }

  ofDocument(root: Clause, entry: Entry): number {
    const own = Math.fround(entry.score)
    switch (this.formula) {
      case 'DOCSCORE':
        return own
      case 'HAMMING':
        return 1 / (1 + this.differingBits(entry))
      case 'DISMAX':
        return this.ofClause(root, entry)
      case 'BM25':
        return (own * this.ofClause(root, entry)) / slopOf(root)
      case 'TFIDF':
        return entry.length === 0 ? 0 : (own * this.ofClause(root, entry)) / this.normOf(entry) / slopOf(root)
      case 'BM25STD': {
        const { scorer, tanhFactor } = this
        const sum = this.ofClause(root, entry)
        // In an index without words the formula gives no number, and Redis ranks all documents alike.
        const score = Number.isNaN(sum) || (this.meanLength === 0 && root.kind === 'or') ? own : own * sum
        return scorer === 'BM25STD.TANH' ? Math.tanh((1 / tanhFactor) * score) : score
      }
    }
  }

  /** Between the payloads of the query and the document; infinite unless they have one length. */
  differingBits({ key }: Entry): number {
    const { index, payload } = this
    const own = payload !== '' && index.source.open(key, index.definition) ? index.source.payload() : null
    if (own?.length !== payload.length) return Number.POSITIVE_INFINITY
    let count = 0
    for (let at = 0; at < own.length; at++)
      for (let bits = own.charCodeAt(at) ^ payload.charCodeAt(at); bits !== 0; bits &= bits - 1) count++
    return count
  }

  /** What TFIDF is divided by. */
  normOf(entry: Entry): number {
    return this.scorer === 'TFIDF' ? entry.peak : entry.length
  }

  ofClause(given: Clause, entry: Entry): number {
    const clause = given.scored()
    const { kind, weight, frequency } = clause
    if (kind === 'and' || kind === 'or') return weight * this.ofParts(clause, entry)
    const rarity = kind === 'term' ? (clause as Term).rarity : 1
    const product = weight * rarity * frequency
    switch (this.formula) {
      case 'BM25STD':
        if (kind === 'filter' || product === 0) return 0
        return (product * K1_PLUS_1) / (frequency + K1 * (1 - B + (B * entry.length) / this.meanLength))
      // What Redis has under this name ignores the length of the document itself.
      case 'BM25':
        return product / (frequency + K1 * (0.5 + 0.5 * this.meanLength))
      case 'TFIDF':
        return product
      default:
        return weight * frequency
    }
  }

  ofParts(clause: Clause, entry: Entry): number {
    const takesBest = this.formula === 'DISMAX' && clause.kind === 'or'
    let all = 0
    for (const part of clause.matching()) {
      const score = this.ofClause(part, entry)
      all = takesBest ? Math.max(all, score) : all + score
    }
    return all
  }
}

/** How far apart the outermost parts of a query are in the document; at least 1. */
export function slopOf(root: Clause): number {
  const parts = root.scored().matching()
  if (parts.length <= 1) return 1
  const lists = positionsOf(parts)
  let squares = 0
  for (let n = 1; n < lists.length; n++) squares += gapBetween(lists[n - 1]!, lists[n]!) ** 2
  return squares === 0 ? parts.length - 1 : Math.floor(Math.sqrt(squares))
}
