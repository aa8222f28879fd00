/**
 * The dictionary of an index, and its postings. A term is a text in a *space*: the words of all TEXT fields,
 * or the tags of one field. Its *members* are the documents that have it, and it exists while it has any.
 *
 * Stems and sounds are *classes*: terms whose members are words. So a word is stemmed once for each language
 * that it appears in, and no document is listed twice for it. For scores, a class counts its *holders*, the
 * documents that have one of its words in a field where it applies.
 *
 *   block   length of the name | members | birth (a double) | stem | sound | holders |
 *           name: space (2 bytes), text
 */
import type { Blocks } from '../../values/paged/blocks.ts'
import { NamedBlocks } from './named-blocks.ts'
import { type Range, Rows, WORD_MAX } from './rows.ts'

const [MEMBERS, STEM, SOUND, HOLDERS] = [1, 4, 5, 6]
/** In doubles. */
const BIRTH = 1
const HEAD_BYTES = 28
const SPACE_BYTES = 2
/** A batch of `walk` ends with the text that takes it past this. */
const BATCH_BYTES = 64 * 1024
export const NO_TERM = -1
/** In place of the stem of a word that has not appeared in that language, or only in fields without stems. */
export const UNSTEMMED = -2

function space(n: number): string {
  return String.fromCharCode(n >>> 8, n & 0xff)
}

export const WORDS: string = space(0)
export const SOUNDS: string = space(1)

export function tagSpace(field: number): string {
  return space(2 + field)
}

export function stemSpace(language: number): string {
  return space(0x8000 + language)
}

export class TermDictionary {
  /** The number of terms in the space of words. */
  words = 0
  readonly postings: Rows
  private readonly named: NamedBlocks
  private readonly ordered: Rows
  private readonly leaves: Blocks
  /** For the languages other than 0, that of the index: rows of a word, and its stem plus 1. */
  private readonly otherStems = new Map<number, Rows>()
  /** The name that `ordered` seeks. */
  private sought = ''

  constructor(blocks: Blocks, leaves: Blocks) {
    this.named = new NamedBlocks(blocks, leaves)
    this.leaves = leaves
    this.postings = new Rows(leaves, 2)
    this.ordered = new Rows(leaves, 1, term => this.named.compare(this.sought, term))
  }

  /** NO_TERM if there is none. */
  find(space: string, text: string): number {
    return this.named.find(space + text)
  }

  /** Adds a term that is not there. It must get a member. `birth` is the index's clock. */
  add(space: string, text: string, birth: number): number {
    const { blocks } = this.named
    const term = this.named.add((this.sought = space + text), HEAD_BYTES)
    const at = blocks.read(term)
    blocks.doubles[(at >>> 3) + BIRTH] = birth
    blocks.words[(at >>> 2) + STEM] = UNSTEMMED
    blocks.words[(at >>> 2) + SOUND] = NO_TERM
    this.ordered.insert(term)
    if (space === WORDS) this.words++
    return term
  }

  /** NO_TERM for a word that is its own stem; or UNSTEMMED. */
  stemOf(word: number, language: number): number {
    return language === 0 ? this.word(word, STEM) : (this.otherStems.get(language)?.next(word, 0) ?? -1) - 1
  }

  /** The word is UNSTEMMED. */
  setStem(word: number, language: number, stem: number): void {
    if (stem !== NO_TERM) this.join(stem, word)
    if (language === 0) return this.setWord(word, STEM, stem)
    if (!this.otherStems.has(language)) this.otherStems.set(language, new Rows(this.leaves, 2))
    this.otherStems.get(language)!.insert(word, stem + 1)
  }

  soundOf(word: number): number {
    return this.word(word, SOUND)
  }

  /** The word is new. */
  setSound(word: number, sound: number): void {
    this.join(sound, word)
    this.setWord(word, SOUND, sound)
  }

  holdersOf(term: number): number {
    return this.word(term, HOLDERS)
  }

  addHolders(term: number, change: number): void {
    this.setWord(term, HOLDERS, this.holdersOf(term) + change)
  }

  textOf(term: number): string {
    return this.named.nameOf(term, SPACE_BYTES)
  }

  /** `member` is none yet. */
  join(term: number, member: number): void {
    this.postings.insert(term, member)
    this.setWord(term, MEMBERS, this.memberCount(term) + 1)
  }

  /** `member` is one. */
  leave(term: number, member: number): void {
    this.postings.remove(term, member)
    const left = this.memberCount(term) - 1
    if (left > 0) return this.setWord(term, MEMBERS, left)
    for (const link of [this.word(term, STEM), this.word(term, SOUND)]) if (link >= 0) this.leave(link, term)
    for (const [language, rows] of this.otherStems) {
      const stem = this.stemOf(term, language)
      rows.remove(term, stem + 1)
      if (stem >= 0) this.leave(stem, term)
    }
    this.sought = this.named.nameOf(term)
    if (this.sought.startsWith(WORDS)) this.words--
    this.ordered.remove(term)
    this.named.remove(term)
  }

  /** 0 for a term that has ended. */
  memberCount(term: number): number {
    return this.named.has(term) ? this.word(term, MEMBERS) : 0
  }

  members(term: number): Range {
    return { rows: this.postings, from: [term, 0, 0], to: [term, WORD_MAX, 0] }
  }

  birthOf(term: number): number {
    const { blocks } = this.named
    const at = blocks.read(term)
    return blocks.doubles[(at >>> 3) + BIRTH]!
  }

  /**
   * The terms of a space that begin with `prefix`, in order and with their texts, some hundred at a time. The
   * index may change between two batches.
   */
  *walk(space: string, prefix: string): Generator<[term: number, text: string][]> {
    const start = space + prefix
    for (let from = start; ;) {
      this.sought = from
      const following = this.ordered.following()
      const batch: [number, string][] = []
      let bytes = 0
      for (const term of following) {
        const name = this.named.nameOf(term)
        if (!name.startsWith(start)) break
        batch.push([term, name.slice(SPACE_BYTES)])
        if ((bytes += name.length) > BATCH_BYTES) break
      }
      if (batch.length === 0) return
      yield batch
      if (batch.length < following.length && bytes <= BATCH_BYTES) return
      from = `${space}${batch.at(-1)![1]}\0`
    }
  }

  private word(term: number, word: number): number {
    const { blocks } = this.named
    const at = blocks.read(term)
    return blocks.words[(at >>> 2) + word]!
  }

  private setWord(term: number, word: number, value: number): void {
    const { blocks } = this.named
    const at = blocks.read(term)
    blocks.words[(at >>> 2) + word] = value
  }
}
