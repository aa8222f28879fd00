/** EXPLAINSCORE: the terms of a score's formula, in the reply format of Redis. */
import type { Entry } from '../storage/entry.ts'
import type { Clause } from './clause.ts'
import { Term } from './occurrences.ts'
import { type Scoring, slopOf } from './scoring.ts'

export type Explanation = string | [summary: string, parts: Explanation[]]

/** With two decimals. As in C, an exact half goes to the even digit. */
function fixed(n: number): string {
  return ((8 * n) % 4 === 1 ? n - 0.001 : n).toFixed(2)
}

export function explanationOf(scoring: Scoring, root: Clause, entry: Entry): Explanation {
  const { formula, scorer, tanhFactor, payload } = scoring
  if (formula === 'DOCSCORE') return `Document's score is ${fixed(entry.score)}`
  if (formula === 'HAMMING') {
    const bits = scoring.differingBits(entry)
    if (!Number.isFinite(bits)) return 'Payloads provided to scorer vary in length'
    const result = `Result is (1 / count + 1) = ${fixed(1 / (1 + bits))}`
    return `String length is ${payload.length}. Bit count is ${bits}. ${result}`
  }
  const inner = ofClause(scoring, root, entry)
  if (formula === 'DISMAX') return inner
  const sum = scoring.ofClause(root, entry)
  const name = formula === 'TFIDF' ? 'TFIDF' : 'BM25'
  const product = `Final ${name} : words ${name} ${fixed(sum)} * document score ${fixed(entry.score)}`
  if (formula === 'BM25') return [`${product} / slop ${slopOf(root)}`, [inner]]
  if (formula === 'TFIDF') {
    if (entry.score === 0) return 'Document score is 0'
    if (entry.length === 0) return `Document ${scorer === 'TFIDF' ? 'max frequency' : 'length'} is 0`
    return [`${product} / norm ${scoring.normOf(entry)} / slop ${slopOf(root)}`, [inner]]
  }
  if (scorer !== 'BM25STD.TANH') return [product, [inner]]
  const stretched = `stretch factor 1/${tanhFactor} * Final BM25 ${fixed(sum * entry.score)}`
  return [`Final Normalized BM25 : tanh(${stretched})`, [[product, [inner]]]]
}

function ofClause(scoring: Scoring, given: Clause, entry: Entry): Explanation {
  const clause = given.scored()
  const weight = `Weight ${fixed(clause.weight)}`
  const start = `${fixed(scoring.ofClause(clause, entry))} = ${weight}`
  if (clause.kind !== 'and' && clause.kind !== 'or') return ofLeaf(scoring, clause, entry, start)
  const sum = fixed(scoring.ofParts(clause, entry))
  const parts = clause.matching().map(part => ofClause(scoring, part, entry))
  if (scoring.formula === 'DISMAX') return [`${start} * children DISMAX ${sum}`, parts]
  return [
    `(${weight} * ${scoring.formula === 'TFIDF' ? 'total children TFIDF' : 'children BM25'} ${sum})`,
    parts,
  ]
}

function ofLeaf({ formula, meanLength }: Scoring, clause: Clause, entry: Entry, start: string): string {
  const { frequency, kind, weight } = clause
  const term = clause instanceof Term ? clause : null
  const rarity = ` * IDF ${fixed(term?.rarity ?? 1)}`
  if (formula === 'DISMAX') return `DISMAX ${start} * Frequency ${frequency}`
  if (formula === 'TFIDF')
    return `(TFIDF ${start} * ${term ? `TF ${frequency}${rarity}` : `Frequency ${frequency}`})`
  if (formula === 'BM25') {
    if (frequency === 0) return 'Frequency 0 -> value 0'
    const damping = `k1 1.2 * (1 - b 0.5 + b 0.5 * Average Len ${fixed(meanLength)})`
    return `(${start}${term ? rarity : ''} * F ${frequency} / (F ${frequency} + ${damping}))`
  }
  if (term === null && (kind === 'filter' || weight * frequency === 0))
    return 'Irrelevant token -> score is 0'
  const f = `F ${fixed(frequency)}`
  const lengths = `Doc Len ${entry.length} / Average Doc Len ${fixed(meanLength)}`
  const quotient = `(${f} * (k1 1.2 + 1)) / (${f} + k1 1.2 * (1 - b 0.75 + b 0.75 * ${lengths}))`
  return `${term?.form.text ?? '*'}: (${start}${rarity} * ${quotient})`
}
