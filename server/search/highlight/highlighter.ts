/**
 * Marks the words of a result that its query has matched, and cuts texts down to the passages around them.
 * The text is split into words again, so an index needs no offsets.
 */
import type { Budget } from '../aggregate/budget.ts'
import { firstOf } from '../first-of.ts'
import type { Index } from '../index/index.ts'
import { type Definition, fieldNamed } from '../schema/definition.ts'
import { Pace, type Steps } from '../steps.ts'
import { WORDS } from '../storage/terms.ts'
import { unescaped, wordEnd } from '../text/tokens.ts'
import { folded } from '../text/unicode.ts'
import type { Highlighting, Summary, Tags } from './options.ts'

/** As in Redis: the most words from one match of a passage to the next, and what a word counts for. */
const GAP_MAX = 8
const WORD_BYTES = 6
/** On the heap. */
const MARK_BYTES = 128
const BREAK = /[\t !-/:-@[\]^`{-~]/

/** The matched words of a document, with how rare each is. */
export type Rarities = ReadonlyMap<string, number>

type Span = readonly [from: number, to: number]

interface Mark {
  readonly from: number
  readonly to: number
  /** Among the words that are no stop words. */
  readonly position: number
}

/** Marks that are near each other. */
interface Passage {
  readonly marks: Mark[]
  score: number
}

export function raritiesOf({ store: { documents, terms } }: Index, words: ReadonlySet<string>): Rarities {
  const rarity = (word: string): number =>
    Math.floor(Math.log2(1 + (documents.size + 1) / terms.memberCount(terms.find(WORDS, word))))
  return new Map(words.values().map(word => [word, rarity(word)]))
}

export class Highlighter {
  private readonly options: Highlighting
  private readonly definition: Definition
  private readonly budget: Budget
  private readonly pace = new Pace()

  constructor(options: Highlighting, definition: Definition, budget: Budget) {
    this.options = options
    this.definition = definition
    this.budget = budget
  }

  /** Replaces the values. */
  *apply(fields: [name: string, value: string][], rarities: Rarities): Steps<void> {
    const { options, definition } = this
    for (const pair of fields) {
      const [name, text] = pair
      const tags = options.tags.get(name) ?? options.tags.get(null)
      const summary = options.summaries.get(name) ?? options.summaries.get(null)
      if (tags === undefined && summary === undefined) continue
      const field = fieldNamed(definition, name)
      const isIndexed = field?.type === 'TEXT' && !field.flags.has('NOINDEX')
      const passages = isIndexed && rarities.size > 0 ? yield* this.passagesIn(text, rarities) : []
      if (summary === undefined) {
        const marks = passages.flatMap(({ marks }) => marks)
        pair[1] = yield* this.marked(text, [0, text.length], marks, tags)
      } else if (passages.length > 0) pair[1] = yield* this.summarized(text, passages, summary, tags)
      else if (tags === undefined && field?.type !== 'NUMERIC') pair[1] = beginningOf(text, summary)
    }
  }

  private *passagesIn(text: string, rarities: Rarities): Steps<Passage[]> {
    if (text === '' && rarities.has('')) return [{ marks: [{ from: 0, to: 0, position: 0 }], score: 0 }]
    const passages: Passage[] = []
    const counted = new Set<string>()
    let last = Number.NEGATIVE_INFINITY
    for (let from = 0, to = 0, position = 0; from < text.length; from = to + 1) {
      if (this.pace.isDue()) yield
      to = wordEnd(text, from)
      const word = unescaped(folded(text.slice(from, to)))
      if (word === '' || this.definition.stopWords.has(word)) continue
      position++
      if (!rarities.has(word)) continue
      if (position - last > GAP_MAX) {
        passages.push({ marks: [], score: 0 })
        counted.clear()
      }
      const passage = passages.at(-1)!
      this.budget.take(MARK_BYTES)
      passage.marks.push({ from, to, position: (last = position) })
      if (!counted.has(word)) passage.score += rarities.get(word)!
      counted.add(word)
    }
    return passages
  }

  private *marked(
    text: string,
    [start, end]: Span,
    marks: readonly Mark[],
    [open, close]: Tags = ['', ''],
  ): Steps<string> {
    this.budget.take(end - start + marks.length * (open.length + close.length))
    let [result, at] = ['', start]
    for (const { from, to } of marks) {
      result += text.slice(at, from) + open + text.slice(from, (at = to)) + close
      if (this.pace.isDue()) yield
    }
    return result + text.slice(at, end)
  }

  /** The passages with the rarest words, in the order of the text. */
  private *summarized(
    text: string,
    passages: readonly Passage[],
    summary: Summary,
    tags: Tags | undefined,
  ): Steps<string> {
    const byPlace = (a: Passage, b: Passage): number => a.marks[0]!.from - b.marks[0]!.from
    const best = yield* firstOf(passages, summary.fragments, (a, b) => b.score - a.score || byPlace(a, b))
    const chosen = yield* firstOf(best, best.length, byPlace)
    let result = ''
    for (const [n, { marks }] of chosen.entries()) {
      const room: Span = [
        chosen[n - 1]?.marks.at(-1)?.to ?? 0,
        (chosen[n + 1]?.marks[0]?.from ?? text.length - 1) + 1,
      ]
      const fragment = yield* this.marked(text, widened(text, marks, summary.context, room), marks, tags)
      this.budget.take(summary.separator.length)
      result += withSingleBlanks(fragment) + summary.separator
    }
    return result
  }
}

/** A passage with whole words on both sides, as far as those between its marks leave some of `context`. */
function widened(text: string, marks: readonly Mark[], context: number, room: Span): Span {
  const [first, last] = [marks[0]!, marks.at(-1)!]
  const spare = context - (last.position - first.position + 1 - marks.length)
  if (spare <= 0) return [first.from, last.to]
  const reach = WORD_BYTES * Math.floor(spare / 2)
  return [
    nextWord(text, Math.max(room[0], first.from - reach), first.from, 1),
    nextWord(text, Math.min(room[1] - 1, last.to + reach), last.to, -1) + 1,
  ]
}

/** Goes from a word, which may be cut, to the nearest letter of the next, but not beyond `limit`. */
function nextWord(text: string, from: number, limit: number, step: 1 | -1): number {
  let at = from
  for (const isBreak of [false, true])
    while ((limit - at) * step > 0 && BREAK.test(text[at]!) === isBreak) at += step
  return at
}

/** The summary of a text without a match. Unlike Redis, it keeps the last word of a text that fits. */
function beginningOf(text: string, { fragments, context }: Summary): string {
  const most = WORD_BYTES * (fragments * context + 1)
  const head = withSingleBlanks(text.slice(0, most))
  let end = head.length
  if (text.length > most) while (end > 0 && !BREAK.test(head[end - 1]!)) end--
  return head.slice(0, end || head.length).replace(/ $/, '')
}

function withSingleBlanks(text: string): string {
  return text.replace(/[ \t-\r]{2,}|[\t-\r]/g, ' ')
}
