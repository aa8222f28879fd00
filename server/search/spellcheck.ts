/** FT.SPELLCHECK: for each word of a query that no document has, the words that are a few edits away. */
import type { Args } from '../../shared/resp/args.ts'
import type { ReplyWriter } from '../../shared/resp/reply-writer.ts'
import type { Budget } from './aggregate/budget.ts'
import { bytesOf } from './aggregate/value.ts'
import type { Item } from './cluster/protocol.ts'
import type { ParseQuery } from './cluster/shard-query.ts'
import { EditDistance } from './edit-distance.ts'
import { SearchError } from './error.ts'
import { byText, firstOf } from './first-of.ts'
import type { Index } from './index/index.ts'
import { isPause, matchesOf } from './query/matches.ts'
import { defaultQueryOptions, readQueryOption } from './query/options.ts'
import { parseQuery } from './query/parse-query.ts'
import type { Node, Query, WordNode } from './query/tree.ts'
import { Pace, type Steps } from './steps.ts'
import { WORDS } from './storage/terms.ts'
import { decoded, folded } from './text/unicode.ts'
import type { Visibility } from './visibility.ts'
import { textsOf, Words } from './words.ts'

const EDITS_MAX = 4
/** A longer word gets no corrections. */
const WORD_BYTES_MAX = 256
/** In place of a word's number, for the row with the number of a shard's documents. */
const ALL_DOCUMENTS = -1

interface Request {
  readonly query: Query
  readonly words: readonly WordNode[]
  readonly edits: number
  readonly dictionaries: Readonly<Record<'INCLUDE' | 'EXCLUDE', string[]>>
}

/** What a shard says. A word that it has is its own correction. */
type Finding = [number: number, correction: string, documents: number]
type Corrected = readonly [word: string, corrections: readonly (readonly [word: string, score: number])[]]

function parseRequest({ definition }: Index, args: Args, dialect: number): Request {
  const words = new Words(textsOf(args, 3))
  const options = defaultQueryOptions(dialect)
  const dictionaries: Request['dictionaries'] = { INCLUDE: [], EXCLUDE: [] }
  let edits = 1
  while (!words.done) {
    if (words.take('DISTANCE')) edits = words.count(1, EDITS_MAX)
    else if (words.take('TERMS')) dictionaries[words.oneOf(['INCLUDE', 'EXCLUDE'])].push(words.text())
    else if (!readQueryOption(words, options)) throw words.unknown()
  }
  const query = parseQuery(args.text(2), definition, options)
  return { query, words: wordsIn(query.root), edits, dictionaries }
}

function wordsIn(node: Node): WordNode[] {
  if ('parts' in node) return node.parts.flatMap(wordsIn)
  if ('part' in node) return wordsIn(node.part)
  return node.is === 'word' && node.pattern.is === 'exact' ? [node] : []
}

function nearTo(word: string, edits: number): (other: string) => boolean {
  if (word.length > WORD_BYTES_MAX) return other => other === word
  const measure = new EditDistance(decoded(word))
  return other => measure.isWithin(decoded(other), edits)
}

function* findings(
  index: Index,
  { query, words, edits }: Request,
  visibility: Visibility,
  budget: Budget,
): Steps<Finding[]> {
  /** Whether a document that the caller may read has this text in one of the node's fields. */
  function* occurs(text: string, node: WordNode): Steps<boolean> {
    const root: Node = { ...node, pattern: { is: 'exact', text }, usesStem: false, usesSound: false }
    for (const step of matchesOf(index, { ...query, root, nearest: null }, visibility, false, budget)) {
      if (!isPause(step)) return true
      yield step
    }
    return false
  }
  yield* index.catchUp(index.definition.fields.length)
  const { documents, terms } = index.store
  const fields = index.definition.fields.filter(({ type }) => type === 'TEXT')
  const found: Finding[] = [[ALL_DOCUMENTS, '', documents.size]]
  for (const [number, node] of words.entries()) {
    const { text } = node.pattern
    yield* index.pause()
    if (yield* occurs(text, { ...node, fields })) {
      found.push([number, text, 1])
      continue
    }
    const isNear = nearTo(text, edits)
    for (const batch of terms.walk(WORDS, '')) {
      const near = batch.filter(([, word]) => word !== '' && isNear(word))
      for (const finding of near.map(([term, word]): Finding => [number, word, terms.memberCount(term)])) {
        if (!(yield* occurs(finding[1], node))) continue
        budget.take(bytesOf(finding))
        found.push(finding)
      }
      yield* index.pause()
    }
  }
  return found
}

function* entriesNear(
  dictionaries: readonly ReadonlySet<string>[],
  word: string,
  edits: number,
): Steps<string[]> {
  const [pace, isNear] = [new Pace(), nearTo(word, edits)]
  const near: string[] = []
  for (const dictionary of new Set(dictionaries)) {
    for (const entry of dictionary) {
      if (isNear(folded(entry))) near.push(entry)
      if (pace.isDue()) yield
    }
  }
  yield
  return near
}

export const spellcheckQuery: ParseQuery = (search, index, args, dialect) => {
  const request = parseRequest(index, args, dialect)
  const dictionary = (name: string): ReadonlySet<string> => {
    const words = search.indexes.lexicon.dictionary(name)
    if (words === undefined) throw new SearchError(`Dict does not exist: ${name.slice(0, 128)}`)
    return words
  }
  return {
    timeoutMs: request.query.options.timeoutMs,

    *find(visibility, { budget }) {
      const found = yield* findings(index, request, visibility, budget)
      return { total: 0, items: found.map((row): Item => [null, row]) }
    },

    *answer(gather) {
      const included = request.dictionaries.INCLUDE.map(dictionary)
      const excluded = request.dictionaries.EXCLUDE.map(dictionary)
      const run = search.aggregations.newRun()
      using budget = run.budget
      const rows = (yield* gather(run)).items.map(([, row]) => row as Finding)
      const found = Map.groupBy(rows, ([number]) => number)
      const all = found.get(ALL_DOCUMENTS)?.reduce((sum, [, , documents]) => sum + documents, 0) || 1
      const corrected: Corrected[] = []
      for (const [number, { pattern }] of request.words.entries()) {
        const counts = new Map<string, number>()
        for (const [, word, documents] of found.get(number) ?? [])
          counts.set(word, (counts.get(word) ?? 0) + documents)
        if (counts.has(pattern.text) || (yield* entriesNear(excluded, pattern.text, 0)).length > 0) continue
        for (const word of yield* entriesNear(included, pattern.text, request.edits))
          counts.getOrInsert(word, 0)
        const best = yield* firstOf(counts, Infinity, (a, b) => b[1] - a[1] || byText(a[0], b[0]))
        budget.take(bytesOf(best))
        corrected.push([pattern.text, best.map(([word, documents]) => [word, documents / all])])
      }
      return reply => (reply.resp3 ? writeMaps : writeArrays)(reply, corrected)
    },
  }
}

function writeArrays(reply: ReplyWriter, corrected: readonly Corrected[]): void {
  reply.array(corrected.length)
  for (const [word, corrections] of corrected) {
    reply.array(3)
    reply.status('TERM')
    reply.bulkText(word)
    reply.array(corrections.length)
    for (const [correction, score] of corrections) {
      reply.array(2)
      reply.double(score)
      reply.bulkText(correction)
    }
  }
}

function writeMaps(reply: ReplyWriter, corrected: readonly Corrected[]): void {
  reply.map(1)
  reply.status('results')
  reply.map(corrected.length)
  for (const [word, corrections] of corrected) {
    reply.bulkText(word)
    reply.array(corrections.length)
    for (const [correction, score] of corrections) {
      reply.map(1)
      reply.bulkText(correction)
      reply.double(score)
    }
  }
}
