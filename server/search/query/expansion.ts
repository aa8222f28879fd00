/**
 * Finds the terms that the words, tags and patterns of a query stand for. As in Redis, a word is the union of
 * itself, its groups of synonyms, its sound, the other words with its stem, and that stem as a word. Each is
 * scored, so the word as it was asked for counts twice where it has a stem.
 */
import { SearchError } from '../error.ts'
import type { Store } from '../index/store.ts'
import type { Field } from '../schema/definition.ts'
import type { Steps } from '../steps.ts'
import { Entry } from '../storage/entry.ts'
import { IdSet } from '../storage/id-set.ts'
import { batchesOf } from '../storage/rows.ts'
import { NO_TERM, SOUNDS, stemSpace, tagSpace, WORDS } from '../storage/terms.ts'
import { commonPrefix, matcherOf, type Pattern } from '../text/patterns.ts'
import { among, type Candidates, readCandidates } from './candidates.ts'
import { type Clause, nothing } from './clause.ts'
import { ANY_LANGUAGE, type Form, Occurrences, Term, TermList } from './occurrences.ts'
import { union } from './operators.ts'
import type { PlanState } from './plan-state.ts'
import type { Scoring } from './scoring.ts'
import type { Query, WordNode } from './tree.ts'

/** The terms that one query may stand for. */
const TERMS_MAX = 200_000
/** Looking up a term or a key, in units of `Pace`. */
export const TERM_WORK = 8
const TEXT_BYTES_PER_UNIT = 256
/** On the heap: a term with its range of rows, and an element of an array. */
const TERM_BYTES = 768
export const ELEMENT_BYTES = 8

/** A word or tag of the dictionary, and the documents in which it is meant: see `Occurrences.seek`. */
type WordVariant = readonly [word: number, language: number, after?: number]

interface Planning extends PlanState {
  readonly query: Query
  readonly scoring: Scoring
  clauses: number
}

export class Expansion {
  private readonly plan: Planning
  private readonly store: Store
  /** By the space of their terms. */
  private readonly passes = new Map<string, Occurrences>()
  private terms = 0

  constructor(plan: Planning) {
    this.plan = plan
    this.store = plan.index.store
  }

  /** As in Redis, `weight` is not for the other forms of a word. */
  *word(node: WordNode, weight: number): Steps<Clause> {
    const { pattern, fields, usesStem, usesSound } = node
    const { definition, linguist } = this.store
    const { text } = pattern
    if (!this.passes.has(WORDS))
      this.passes.set(
        WORDS,
        new Occurrences(
          this.plan,
          definition.fields.filter(({ type }) => type === 'TEXT'),
        ),
      )
    const isIn = this.maskOf(fields)
    if (pattern.is !== 'exact') return (yield* this.pattern(WORDS, pattern, isIn)).weigh(weight)
    const { expander } = this.plan.query.options
    const by = (way: string): boolean => expander === way || expander === 'DEFAULT'
    const forms = [this.exact(WORDS, text, isIn)?.weigh(weight)]
    // Redis keeps stems among the words, after a plus sign.
    if (text.startsWith('+')) forms.push(this.ofStem(text.slice(1), isIn)?.weigh(weight))
    for (const [group, words] of usesStem && by('SYNONYM') ? this.plan.index.synonymsOf(text) : [])
      forms.push(yield* this.synonyms(group, words, isIn))
    if (usesSound && by('PHONETIC') && fields.some(({ isPhonetic }) => isPhonetic)) {
      const sound = linguist.sound(text)
      forms.push(this.ofClass({ is: 'sound', text: `<${sound}`, isIn }, sound, [[SOUNDS, ANY_LANGUAGE]]))
    }
    if (usesStem && by('SBSTEM') && text !== '') forms.push(...this.stems(node))
    return this.listOf(WORDS, forms, false)
  }

  *tags(field: Field, patterns: readonly Pattern[], weight: number): Steps<Clause> {
    const { plan } = this
    const space = tagSpace(field.number)
    if (!this.passes.has(space)) this.passes.set(space, new Occurrences(plan, [field]))
    const isIn = this.maskOf([field])
    const exact: (Term | undefined)[] = []
    const others: Clause[] = []
    for (const pattern of patterns) {
      if (pattern.is === 'exact') exact.push(this.exact(space, pattern.text, isIn)?.weigh(weight))
      else others.push((yield* this.pattern(space, pattern, isIn)).weigh(weight))
      if (plan.pace.isDue(TERM_WORK)) yield* plan.index.pause()
    }
    plan.clauses += others.length
    const all = union([this.listOf(space, exact, false), ...others])
    // Redis weighs the union of several tags, and each of them too.
    return all.kind === 'or' && !others.includes(all) ? all.weigh(weight) : all
  }

  /** The words of an entry that stand for one of these terms. */
  wordsIn(entry: Entry, counts: (term: Term) => boolean): Set<string> {
    const words = new Set<number>()
    this.passes.get(WORDS)?.scan(entry, (word, term) => counts(term) && words.add(word))
    return new Set([...words].map(word => this.store.terms.textOf(word)))
  }

  private stems({ pattern: { text }, fields, namesFields }: WordNode): (Term | undefined)[] {
    const { definition, linguist } = this.store
    const stemmed = namesFields ? fields.filter(({ flags }) => !flags.has('NOSTEM')) : fields
    if (stemmed.length === 0) return []
    const isIn = this.maskOf(stemmed)
    const stem = linguist.stem(text, this.plan.query.options.language ?? definition.language, 0)
    const others = this.ofStem(stem, isIn)
    return stem === text ? [others] : [others, this.exact(WORDS, stem, isIn)]
  }

  private ofStem(stem: string, isIn: Form['isIn']): Term | undefined {
    const spaces = this.store.languages.map((_, language) => [stemSpace(language), language] as const)
    return this.ofClass({ is: 'stem', text: `+${stem}`, isIn }, stem, spaces)
  }

  private exact(space: string, text: string, isIn: Form['isIn'], known?: number): Term | undefined {
    const word = known ?? this.store.terms.find(space, text)
    if (word === NO_TERM) return undefined
    const form: Form = { is: space === WORDS ? 'word' : 'tag', text, isIn }
    return this.termOf(space, form, [[word, ANY_LANGUAGE]], this.store.terms.memberCount(word))
  }

  private *pattern(space: string, pattern: Pattern, isIn: Form['isIn']): Steps<Clause> {
    const { index, pace } = this.plan
    const isAffix = pattern.is !== 'fuzzy' && pattern.is !== 'wildcard'
    if (isAffix && pattern.text !== '' && pattern.text.length < index.settings.number('search-min-prefix'))
      return nothing()
    const most = index.settings.number('search-max-prefix-expansions')
    const matches = matcherOf(pattern, space !== WORDS)
    const findsEmpty = this.plan.query.options.dialect > 1
    const found: (Term | undefined)[] = []
    for (const batch of this.store.terms.walk(space, commonPrefix(pattern))) {
      for (const [word, text] of batch) {
        pace.spend(text.length / TEXT_BYTES_PER_UNIT)
        if (!matches(text) || (text === '' && !findsEmpty)) continue
        // Only who has lowered the directive gets a part. By default, the general limit makes an error.
        if (found.length === most && most < TERMS_MAX) {
          this.plan.query.warnings.add('Max prefix expansions limit was reached')
          return this.listOf(space, found, true)
        }
        found.push(this.exact(space, text, isIn, word))
      }
      if (pace.isDue(batch.length)) yield* index.pause()
    }
    return this.listOf(space, found, true)
  }

  /** The words that have this stem or sound. */
  private ofClass(
    form: Form,
    text: string,
    spaces: readonly (readonly [space: string, language: number])[],
  ): Term | undefined {
    const { terms } = this.store
    const variants: WordVariant[] = []
    let holders = 0
    for (const [space, language] of spaces) {
      const term = terms.find(space, text)
      if (term === NO_TERM) continue
      holders += terms.holdersOf(term)
      for (const words of batchesOf(terms.members(term)))
        for (const word of words) variants.push([word, language])
    }
    return this.termOf(WORDS, form, variants, holders)
  }

  /** The index knows nothing of synonyms, so their documents are counted here. */
  private *synonyms(group: string, words: Iterable<string>, isIn: Form['isIn']): Steps<Term | undefined> {
    const { plan, store } = this
    const variants: WordVariant[] = []
    for (const text of words) {
      const word = store.terms.find(WORDS, text)
      if (word !== NO_TERM) variants.push([word, ANY_LANGUAGE, store.lateSynonyms.get(group)?.get(text) ?? 0])
      if (plan.pace.isDue(TERM_WORK)) yield* plan.index.pause()
    }
    const seen = new IdSet(store.documents.blocks.count)
    let holders = 0
    const entry = new Entry(store.documents)
    for (const variant of variants) {
      const [, , after] = variant
      yield* readCandidates(plan, this.candidatesOf([variant]), (ids): undefined => {
        for (const id of ids) {
          const isMeant = !after || (store.documents.has(id) && entry.open(id).written > after)
          if (isMeant && seen.add(id)) holders++
        }
      })
    }
    return this.termOf(WORDS, { is: 'word', text: `~${group}`, isIn }, variants, holders)
  }

  private termOf(
    space: string,
    form: Form,
    variants: readonly WordVariant[],
    holders: number,
  ): Term | undefined {
    if (holders === 0) return undefined
    if ((this.terms += variants.length) > TERMS_MAX)
      throw new SearchError(
        `ERR The words, tags and patterns of a query may match at most ${TERMS_MAX} terms`,
      )
    const { plan } = this
    plan.hold(TERM_BYTES * variants.length + form.text.length)
    plan.pace.spend(variants.length)
    const occurrences = this.passes.get(space)!
    const term = new Term(occurrences, form, this.candidatesOf(variants), plan.scoring.rarityOf(holders))
    for (const [word, language, after] of variants) occurrences.seek(word, term, language, after)
    return term
  }

  private candidatesOf(variants: readonly WordVariant[]): Candidates {
    const { terms } = this.store
    const count = variants.reduce((sum, [word]) => sum + terms.memberCount(word), 0)
    return among(
      count,
      variants.map(([word]) => terms.members(word)),
    )
  }

  private listOf(space: string, given: readonly (Term | undefined)[], isPattern: boolean): Clause {
    const terms = given.filter(term => term !== undefined)
    return terms.length > 1
      ? new TermList(this.passes.get(space)!, terms, isPattern)
      : (terms[0] ?? nothing())
  }

  private maskOf(fields: readonly Field[]): boolean[] {
    const isIn: boolean[] = []
    for (const { number } of fields) isIn[number] = true
    this.plan.hold(ELEMENT_BYTES * isIn.length)
    return isIn
  }
}
