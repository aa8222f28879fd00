/**
 * The dictionary of an index, and its postings. A term is a text in a *space*: the words of all TEXT fields,
 * or the tags of one field. Its *members* are the documents that have it, and it exists while it has any.
 *
 * Stems and sounds are terms too, whose members are words. So a word is stemmed once, when it first appears,
 * and no document is listed twice for it.
 *
 *   block   length of the name | members | birth (a double) | stem | sound | name: space (2 bytes), text
 */
import type { Blocks } from '../../values/paged/blocks.ts'
import { NamedBlocks } from './named-blocks.ts'
import { type Range, Rows, WORD_MAX } from './rows.ts'

const [MEMBERS, STEM, SOUND] = [1, 4, 5]
/** In doubles. */
const BIRTH = 1
const HEAD_BYTES = 24
const SPACE_BYTES = 2
/** A batch of `walk` ends with the text that takes it past this. */
const BATCH_BYTES = 64 * 1024
export const NO_TERM = -1

function space(n: number): string {
  return String.fromCharCode(n >>> 8, n & 0xff)
}

export const WORDS: string = space(0)
export const STEMS: string = space(1)
export const SOUNDS: string = space(2)

export function tagSpace(field: number): string {
  return space(3 + field)
}

export class TermDictionary {
  /** The number of terms in the space of words. */
  words = 0
  readonly postings: Rows
  private readonly named: NamedBlocks
  private readonly ordered: Rows
  /** The name that `ordered` seeks. */
  private sought = ''

  constructor(blocks: Blocks, leaves: Blocks) {
    this.named = new NamedBlocks(blocks, leaves)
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
    blocks.words[(at >>> 2) + STEM] = blocks.words[(at >>> 2) + SOUND] = NO_TERM
    this.ordered.insert(term)
    if (space === WORDS) this.words++
    return term
  }

  /** Makes a new word a member of its stem or its sound. */
  link(word: number, space: string, text: string, birth: number): void {
    const found = this.find(space, text)
    const term = found === NO_TERM ? this.add(space, text, birth) : found
    this.join(term, word)
    this.setWord(word, space === STEMS ? STEM : SOUND, term)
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
    for (const link of [this.word(term, STEM), this.word(term, SOUND)])
      if (link !== NO_TERM) this.leave(link, term)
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
    for (let from = start; ; ) {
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
