/**
 * The first block of a time series: its settings, and the numbers of its other blocks. Labels and the keys at
 * the other ends of rules are lists of texts, each in a block: for every text a length in four bytes, and the
 * bytes.
 */
import { latin1, writeLatin1 } from '../../../shared/bytes/text.ts'
import type { Blocks } from '../paged/blocks.ts'

const HEAD_BLOCK = 0

/** The fields, which are doubles. */
export const field = {
  retention: 0,
  ignoredInterval: 1,
  ignoredChange: 2,
  samples: 3,
  chunkBytes: 4,
  policy: 5,
  isPlain: 6,
  /** Where the chunks begin in the block that lists them, and how many there are. */
  firstPlace: 7,
  chunks: 8,
  /** Numbers of blocks; 0 for none. */
  lastChunk: 9,
  labels: 10,
  source: 11,
  destinations: 12,
  rules: 13,
} as const

export const HEAD_BYTES: number = 8 * Object.keys(field).length

type Field = (typeof field)[keyof typeof field]

const NOWHERE = new Float64Array(0)

/** A flyweight. */
export class Head {
  private readonly blocks: Blocks
  private doubles: Float64Array = NOWHERE
  private at = 0

  constructor(blocks: Blocks) {
    this.blocks = blocks
  }

  /** To be called after `blocks` was opened. */
  open(): this {
    this.at = this.blocks.read(HEAD_BLOCK) >> 3
    this.doubles = this.blocks.doubles
    return this
  }

  get(which: Field): number {
    return this.doubles[this.at + which]!
  }

  /** `get` for a field that holds an int32. */
  integer(which: Field): number {
    return this.get(which) | 0
  }

  set(which: Field, value: number): void {
    this.at = this.blocks.edit(HEAD_BLOCK) >> 3
    this.doubles = this.blocks.doubles
    this.doubles[this.at + which] = value
  }

  /** Gives the block that a field names a new size, and returns its number. A size of 0 removes it. */
  resizeBlock(which: Field, size: number): number {
    const { blocks } = this
    let block = this.integer(which)
    if (block === 0) block = size === 0 ? 0 : blocks.add(size)
    else if (size > 0) blocks.resize(block, size)
    else {
      blocks.remove(block)
      block = 0
    }
    this.set(which, block)
    return block
  }

  /** Where the texts are in `blocks.bytes`: the offset and the length of each. */
  spans(which: Field): number[] {
    const block = this.integer(which)
    const spans: number[] = []
    if (block === 0) return spans
    const { blocks } = this
    for (let at = blocks.read(block), end = at + blocks.size(block); at < end;) {
      const length = blocks.view.getInt32(at, true)
      spans.push(at + 4, length)
      at += 4 + length
    }
    return spans
  }

  /** Latin-1. */
  texts(which: Field): string[] {
    const spans = this.spans(which)
    const texts: string[] = []
    for (let i = 0; i < spans.length; i += 2) texts.push(latin1(this.blocks.bytes, spans[i]!, spans[i + 1]!))
    return texts
  }

  setTexts(which: Field, texts: readonly string[]): void {
    const { blocks } = this
    const size = texts.reduce((sum, text) => sum + 4 + text.length, 0)
    let at = blocks.edit(this.resizeBlock(which, size))
    for (const text of texts) {
      blocks.view.setInt32(at, text.length, true)
      at = writeLatin1(blocks.bytes, at + 4, text)
    }
  }
}
