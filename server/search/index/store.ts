/**
 * The structures of one index, and how a document enters, changes and leaves them. A change touches only the
 * rows that differ, and a removal leaves nothing behind, so there is no garbage to collect.
 */
import { hashBytes } from '../../../shared/bytes/hash.ts'
import { viewedBuffer } from '../../../shared/bytes/view.ts'
import type { Arena } from '../../memory/arena.ts'
import { Blocks } from '../../values/paged/blocks.ts'
import { levelFor } from '../../values/vectors/graph.ts'
import { VectorIndex } from '../../values/vectors/vector-index.ts'
import type { Definition, Field } from '../schema/definition.ts'
import { Entry, GAP, numberAt, type Section, sectionOfNumbers } from '../storage/entry.ts'
import { NamedBlocks } from '../storage/named-blocks.ts'
import { NumberRows } from '../storage/number-rows.ts'
import { NO_TERM, SOUNDS, STEMS, TermDictionary, tagSpace, WORDS } from '../storage/terms.ts'
import type { Linguist } from '../text/language.ts'
import { tagsOf, tokensOf } from '../text/tokens.ts'
import { type Content, notVector, type Value } from './content.ts'

/** No key has these blocks, so nothing asks for their kind. */
const NO_KIND = -1
const clockBytes = viewedBuffer(8)

export function hasPhonetics({ fields }: Definition): boolean {
  return fields.some(field => field.isPhonetic)
}

/** Returns whether it has taken care of a document's vector. */
export type Placer = (field: Field, id: number, vector: Uint8Array) => boolean

export class Store {
  /** May be replaced by one with further fields. */
  definition: Definition
  /** Counts the changes. Numbers of documents and terms are used again, and this tells their users apart. */
  clock = 0
  /** The words in the TEXT fields of all documents. */
  tokens = 0
  readonly documents: NamedBlocks
  readonly terms: TermDictionary
  /** The documents that expire, or have an indexed field that does, by that time. */
  readonly dues: NumberRows
  readonly linguist: Linguist
  readonly blocks: Readonly<Record<'documents' | 'terms' | 'leaves' | 'vectors', Blocks>>
  private readonly numbers: NumberRows[] = []
  private readonly vectors: VectorIndex[] = []
  private readonly entry: Entry

  constructor(arena: Arena, definition: Definition, linguist: Linguist) {
    const create = (): Blocks => new Blocks(arena).create(NO_KIND)
    const [documents, terms, leaves] = [create(), create(), create()]
    this.definition = definition
    this.linguist = linguist
    this.blocks = { documents, terms, leaves, vectors: create() }
    this.documents = new NamedBlocks(documents, leaves)
    this.terms = new TermDictionary(terms, leaves)
    this.dues = new NumberRows(leaves)
    this.entry = new Entry(this.documents)
  }

  /** Everything that it has in the arena. */
  get allBlocks(): Blocks[] {
    return Object.values(this.blocks)
  }

  get graphFields(): Field[] {
    return this.definition.fields.filter(({ vector }) => vector?.algorithm === 'HNSW')
  }

  get graphNodes(): number {
    return this.graphFields.reduce((sum, { number }) => sum + (this.vectors[number]?.size ?? 0), 0)
  }

  get graphChanges(): number {
    return this.graphFields.reduce((sum, { number }) => sum + (this.vectors[number]?.changes ?? 0), 0)
  }

  /** Of a NUMERIC or GEO field. */
  numbersOf(field: number): NumberRows {
    return (this.numbers[field] ??= new NumberRows(this.blocks.leaves))
  }

  vectorsOf({ number, vector }: Field): VectorIndex {
    const { algorithm, elementType: component, dimensions, metric, links: m, efConstruction } = vector!
    const graph = algorithm === 'HNSW' ? { m, efConstruction } : null
    return (this.vectors[number] ??= new VectorIndex(
      this.blocks.vectors,
      { component, dimensions, metric },
      graph,
    ))
  }

  /** @throws SearchError before anything has changed */
  put(key: string, { score, due, values }: Content, placer?: Placer): void {
    const { definition, documents, entry } = this
    for (const field of definition.fields) {
      const value = values[field.number]!
      if (value.is === 'vector' && !this.vectorsOf(field).accepts(value.bytes)) throw notVector(field)
    }
    const written = ++this.clock
    const sections = definition.fields.map(field => this.sectionOf(field, values[field.number]!))
    let tokens = 0
    for (const { type, number } of definition.fields)
      if (type === 'TEXT') for (const term of sections[number] ?? []) if (term !== GAP) tokens++
    let id = documents.find(key)
    let [serial, old] = [written, [] as Section[]]
    if (id < 0) id = documents.add(key, Entry.bytesFor(sections))
    else {
      serial = entry.open(id).serial
      old = this.retire(id)
      documents.resize(id, key, Entry.bytesFor(sections))
    }
    entry.open(id).write({ serial, written, due, score, tokens }, sections)
    this.tokens += tokens
    if (due !== Number.POSITIVE_INFINITY) this.dues.add(due, id)
    this.changeRows(id, old, sections)
    this.changeVectors(id, values, placer)
  }

  remove(key: string): void {
    const id = this.documents.find(key)
    if (id < 0) return
    this.clock++
    this.changeRows(id, this.retire(id), [])
    this.changeVectors(id, [])
    this.documents.remove(id)
  }

  /** Takes back what the head of an entry has added, and returns its sections. */
  private retire(id: number): Section[] {
    const entry = this.entry.open(id)
    this.tokens -= entry.tokens
    if (entry.due !== Number.POSITIVE_INFINITY) this.dues.remove(entry.due, id)
    return this.definition.fields.map(({ number }) => entry.section(number))
  }

  private sectionOf(field: Field, value: Value): Section {
    if (value.is === 'missing') return null
    if (value.is === 'vector') return []
    if (value.is === 'numbers') return sectionOfNumbers(value.numbers)
    const terms: number[] = []
    value.texts.forEach((text, n) => {
      if (field.type === 'TAG') {
        for (const tag of tagsOf(text, field)) terms.push(this.termOf(tagSpace(field.number), tag))
        return
      }
      if (n > 0) terms.push(GAP)
      const isEmpty = text === '' && field.flags.has('INDEXEMPTY')
      for (const word of isEmpty ? [''] : tokensOf(text, this.definition.stopWords))
        terms.push(this.termOf(WORDS, word))
    })
    return terms
  }

  private termOf(space: string, text: string): number {
    const { clock, definition, linguist, terms } = this
    const found = terms.find(space, text)
    if (found !== NO_TERM) return found
    const term = terms.add(space, text, clock)
    if (space !== WORDS) return term
    const stem = linguist.stem(text, definition.language)
    if (stem !== text) terms.link(term, STEMS, stem, clock)
    const sound = hasPhonetics(definition) ? linguist.sound(text) : ''
    if (sound !== '') terms.link(term, SOUNDS, sound, clock)
    return term
  }

  private changeRows(id: number, old: readonly Section[], now: readonly Section[]): void {
    let haveTermsChanged = false
    for (const { number, type } of this.definition.fields) {
      const [before, after] = [old[number] ?? [], now[number] ?? []]
      if (before.length === after.length && before.every((word, n) => word === after[n])) continue
      if (type === 'TEXT' || type === 'TAG') haveTermsChanged = true
      else {
        const numbers = this.numbersOf(number)
        for (let at = 0; at < before.length; at += 2) numbers.remove(numberAt(before, at), id)
        for (let at = 0; at < after.length; at += 2) numbers.add(numberAt(after, at), id)
      }
    }
    if (!haveTermsChanged) return
    const left = this.termsIn(old)
    for (const term of this.termsIn(now)) if (!left.delete(term)) this.terms.join(term, id)
    for (const term of left) this.terms.leave(term, id)
  }

  private changeVectors(id: number, values: readonly Value[], placer?: Placer): void {
    for (const field of this.definition.fields) {
      if (field.vector === null) continue
      const value = values[field.number]
      if (value?.is !== 'vector') this.vectorsOf(field).remove(id)
      else if (!placer?.(field, id, value.bytes))
        this.vectorsOf(field).set(id, value.bytes, levelFor(this.drawBits(), field.vector.links))
    }
  }

  /** As good as random for clients, who do not know the hash function's key. */
  private drawBits(): number {
    clockBytes.view.setFloat64(0, this.clock)
    return hashBytes(clockBytes, 0, clockBytes.length)
  }

  private termsIn(sections: readonly Section[]): Set<number> {
    const terms = new Set<number>()
    for (const { number, type } of this.definition.fields)
      if (type === 'TEXT' || type === 'TAG') for (const term of sections[number] ?? []) terms.add(term)
    terms.delete(GAP)
    return terms
  }
}
