/**
 * How a document enters, changes and leaves a store. It touches only the rows that differ, and leaves nothing
 * behind, so there is no garbage to collect.
 *
 * Other documents may change in its pauses, and queries run. So the document first joins its new terms, which
 * keeps them alive; then its entry is replaced at once; and only then does it leave its old terms.
 */
import type { Definition, Field } from '../schema/definition.ts'
import { boxIn } from '../shapes/stored-shape.ts'
import { Pace } from '../steps.ts'
import { Entry, GAP, HIDDEN, numberAt, type Section, sectionOfNumbers } from '../storage/entry.ts'
import { NO_TERM, SOUNDS, stemSpace, tagSpace, UNSTEMMED, WORDS } from '../storage/terms.ts'
import { pieceEnd, tagsOf, tokensOf } from '../text/tokens.ts'
import { Census } from './census.ts'
import type { Content } from './content.ts'
import { hasPhonetics, type Placer, type Store } from './store.ts'

export type Work<Result = void> = Generator<undefined, Result, void>

/** In units of `Pace`, of which a word of a text is one. */
const ROW_WORK = 8
const TERM_WORK = 32
const LINK_WORK = 512
/** From this many words on, a field remembers the terms of the first distinct ones. */
const REMEMBERING_MIN = 512
const REMEMBERED_MAX = 2 ** 16

export class Revision {
  private readonly store: Store
  private readonly key: string
  /** That of the store may get further fields in a pause. */
  private readonly definition: Definition
  private readonly pace = new Pace()
  private readonly id: number
  private readonly old: readonly Section[]
  private readonly before: Census

  /**
   * `found` is the key's document, or -1. Either `put` or `remove` must follow, and end before the next
   * revision of this key begins.
   */
  constructor(store: Store, key: string, found: number) {
    const { definition, documents, entry } = store
    store.clock++
    this.store = store
    this.key = key
    this.definition = definition
    this.id = found < 0 ? documents.add(key, Entry.bytesFor([])) : found
    entry.open(this.id)
    if (found < 0) entry.write(HIDDEN, [])
    this.old = found < 0 ? [] : definition.fields.map(({ number }) => entry.section(number))
    this.before = new Census(store.terms, entry.language)
  }

  *put({ score, due, language, values }: Content, placer?: Placer): Work {
    const { store } = this
    const now = new Census(store.terms, store.numberOfLanguage(language))
    const sections: Section[] = []
    if (this.old.length > 0) yield* this.countOld()
    for (const field of this.definition.fields) {
      const value = values[field.number]!
      if (value.is === 'texts') sections.push(yield* this.joinTerms(field, value.texts, now))
      else if (value.is === 'numbers') sections.push(sectionOfNumbers(value.numbers))
      else sections.push(value.is === 'missing' ? null : [])
      if (field.vector !== null)
        yield* this.changeVectors(field, value.is === 'vectors' ? value.vectors : [], placer)
    }
    const written = ++store.clock
    const serial = Math.min(written, store.entry.open(this.id).serial)
    const { length, peak } = now
    this.replaceEntry({ serial, written, due, score, length, peak, language: now.language }, sections)
    yield* this.changeRows(sections, now)
  }

  *remove(): Work {
    this.replaceEntry(HIDDEN, [])
    yield* this.countOld()
    for (const field of this.definition.fields)
      if (field.vector !== null) yield* this.changeVectors(field, [])
    yield* this.changeRows([], null)
    this.store.documents.remove(this.id)
  }

  private replaceEntry(head: typeof HIDDEN, sections: readonly Section[]): void {
    const { id, store } = this
    const { due, length } = store.entry.open(id)
    store.length += head.length - length
    if (due !== Number.POSITIVE_INFINITY) store.dues.remove(due, id)
    if (head.due !== Number.POSITIVE_INFINITY) store.dues.add(head.due, id)
    store.documents.resize(id, this.key, Entry.bytesFor(sections))
    store.entry.open(id).write(head, sections)
  }

  private *countOld(): Work {
    for (const field of this.definition.fields) {
      const section = this.old[field.number]
      if (!section || (field.type !== 'TEXT' && field.type !== 'TAG')) continue
      for (let at = 0; at < section.length; at++) {
        if (section[at] !== GAP) this.before.add(section[at]!, field)
        if (this.pace.isDue()) yield
      }
    }
  }

  /** Returns the field's section. */
  private *joinTerms(field: Field, texts: readonly string[], now: Census): Work<Section> {
    const section: number[] = []
    let remembered: Map<string, number> | undefined
    for (let n = 0; n < texts.length; n++) {
      const text = texts[n]!
      if (n > 0 && field.type === 'TEXT') section.push(GAP)
      for (let at = 0, end = 0; at <= text.length; at = end + 1) {
        end = pieceEnd(text, at, field)
        if (section.length >= REMEMBERING_MIN) remembered ??= new Map()
        for (const token of this.tokensIn(text, at, end, field)) {
          let term = remembered?.get(token)
          if (term === undefined) {
            term = this.termOf(token, field, now.language)
            if (remembered !== undefined && remembered.size < REMEMBERED_MAX) remembered.set(token, term)
          }
          section.push(term)
          if (now.add(term, field) && !this.before.terms.has(term)) {
            this.store.terms.join(term, this.id)
            this.pace.spend(ROW_WORK)
          }
          if (this.pace.isDue()) yield
        }
        if (this.pace.isDue(ROW_WORK)) yield
      }
    }
    return section
  }

  private tokensIn(text: string, at: number, end: number, field: Field): string[] {
    if (field.type === 'TAG') return tagsOf(text.slice(at, end), field)
    if (text === '' && field.flags.has('INDEXEMPTY')) return ['']
    return tokensOf(text.slice(at, end), this.definition.stopWords)
  }

  private termOf(text: string, field: Field, language: number): number {
    if (field.type === 'TAG') return this.findOrAdd(tagSpace(field.number), text)
    const { languages, linguist, terms } = this.store
    const word = this.findOrAdd(WORDS, text)
    if (terms.memberCount(word) === 0 && hasPhonetics(this.definition)) {
      const sound = linguist.sound(text)
      if (sound !== '') terms.setSound(word, this.findOrAdd(SOUNDS, sound))
    }
    if (terms.stemOf(word, language) === UNSTEMMED && !field.flags.has('NOSTEM')) {
      const stem = linguist.stem(text, languages[language]!)
      terms.setStem(word, language, stem === text ? NO_TERM : this.findOrAdd(stemSpace(language), stem))
      this.pace.spend(TERM_WORK)
    }
    return word
  }

  private findOrAdd(space: string, text: string): number {
    const { store } = this
    const found = store.terms.find(space, text)
    if (found !== NO_TERM) return found
    this.pace.spend(TERM_WORK)
    return store.terms.add(space, text, ++store.clock)
  }

  private *changeVectors(field: Field, vectors: readonly Uint8Array[], placer?: Placer): Work {
    const { id, pace, store } = this
    const index = store.vectorsOf(field)
    const work = field.vector!.algorithm === 'HNSW' ? LINK_WORK : ROW_WORK
    while (index.countOf(id) > vectors.length) {
      index.remove(id)
      if (pace.isDue(work)) yield
    }
    for (const [ordinal, vector] of vectors.entries()) {
      const isLinked =
        !placer?.(field, id, vector, ordinal) && index.set(id, vector, store.drawLevel(field), ordinal)
      if (pace.isDue(isLinked ? work : ROW_WORK)) yield
    }
  }

  private changeBox(field: Field, old: Section = null, fresh: Section = null): void {
    const boxes = this.store.boxesOf(field)
    if (old?.length) boxes.remove(boxIn(old, 0, old.length), this.id)
    if (fresh?.length) boxes.add(boxIn(fresh, 0, fresh.length), this.id)
    this.pace.spend(TERM_WORK)
  }

  private *changeRows(sections: readonly Section[], now: Census | null): Work {
    const { before, id, pace, store } = this
    for (const field of this.definition.fields) {
      const { number, type } = field
      if (type === 'GEOSHAPE') this.changeBox(field, this.old[number], sections[number])
      if (type !== 'NUMERIC' && type !== 'GEO') continue
      const [old, fresh] = [this.old[number] ?? [], sections[number] ?? []]
      if (areEqual(old, fresh)) continue
      for (let at = 0; at < old.length; at += 2) {
        store.numbersOf(number).remove(numberAt(old, at), id)
        if (pace.isDue(ROW_WORK)) yield
      }
      for (let at = 0; at < fresh.length; at += 2) {
        store.numbersOf(number).add(numberAt(fresh, at), id)
        if (pace.isDue(ROW_WORK)) yield
      }
    }
    for (const term of now?.classes.keys() ?? []) {
      store.terms.addHolders(term, 1)
      if (pace.isDue()) yield
    }
    for (const term of before.classes.keys()) {
      store.terms.addHolders(term, -1)
      if (pace.isDue()) yield
    }
    for (const term of before.terms.keys()) {
      const isKept = now?.terms.has(term)
      if (!isKept) store.terms.leave(term, id)
      if (pace.isDue(isKept ? 1 : TERM_WORK)) yield
    }
  }
}

function areEqual(a: ArrayLike<number>, b: ArrayLike<number>): boolean {
  for (let at = 0; at < a.length; at++) if (a[at] !== b[at]) return false
  return a.length === b.length
}
