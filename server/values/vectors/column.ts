/**
 * An array of rows of one size in the blocks of a paged value, which grows and shrinks at its end.
 *
 *   table  number of rows | the block of each page
 *   page   rows
 */
import { copyBytes } from '../../../shared/bytes/copy.ts'
import type { Blocks } from '../paged/blocks.ts'

const PAGE_BYTES = 64 * 1024
/** The first pages grow row by row, so that a short column is small. Later ones are allocated whole. */
const GROWING_PAGES = 16

export class Column {
  protected readonly blocks: Blocks
  private readonly table: number
  private readonly rowBytes: number
  private readonly pageRows: number

  /** Adds the table of an empty column, and returns its number. */
  static create(blocks: Blocks): number {
    return blocks.add(4)
  }

  /** `rowBytes` is a multiple of 4. */
  constructor(blocks: Blocks, table: number, rowBytes: number) {
    this.blocks = blocks
    this.table = table
    this.rowBytes = rowBytes
    this.pageRows = Math.max(1, Math.floor(PAGE_BYTES / rowBytes))
  }

  get length(): number {
    return this.word(0)
  }

  /** Where a row begins in `blocks.bytes`, as `Blocks.read` tells it. */
  read(row: number): number {
    const page = (row / this.pageRows) | 0
    return this.blocks.read(this.word(1 + page)) + (row - page * this.pageRows) * this.rowBytes
  }

  edit(row: number): number {
    const page = (row / this.pageRows) | 0
    return this.blocks.edit(this.word(1 + page)) + (row - page * this.pageRows) * this.rowBytes
  }

  /** One word of a row. */
  get(row: number, word = 0): number {
    const at = this.read(row) >> 2
    return this.blocks.words[at + word]!
  }

  set(row: number, word: number, value: number): void {
    const at = this.edit(row) >> 2
    this.blocks.words[at + word] = value
  }

  /** Adds a row of zeros, and returns its index. */
  push(): number {
    const { blocks, pageRows, rowBytes, length } = this
    const page = Math.floor(length / pageRows)
    const before = length % pageRows
    if (before === 0) {
      blocks.resize(this.table, 4 * (2 + page))
      this.setWord(1 + page, blocks.add(page < GROWING_PAGES ? rowBytes : pageRows * rowBytes))
    } else if (page < GROWING_PAGES) blocks.resize(this.word(1 + page), (before + 1) * rowBytes)
    else {
      const at = this.edit(length)
      blocks.bytes.fill(0, at, at + rowBytes)
    }
    this.setWord(0, length + 1)
    return length
  }

  /** Removes a row. The last one takes its place. */
  remove(row: number): void {
    const { blocks, pageRows, rowBytes } = this
    const last = this.length - 1
    if (row !== last) {
      const toAt = this.edit(row)
      const to = blocks.bytes
      const fromAt = this.read(last)
      copyBytes(blocks.bytes, fromAt, to, toAt, rowBytes)
    }
    const page = Math.floor(last / pageRows)
    const before = last % pageRows
    if (before === 0) {
      blocks.remove(this.word(1 + page))
      blocks.resize(this.table, 4 * (1 + page))
    } else if (page < GROWING_PAGES) blocks.resize(this.word(1 + page), before * rowBytes)
    this.setWord(0, last)
  }

  private word(index: number): number {
    const at = this.blocks.read(this.table) >> 2
    return this.blocks.words[at + index]!
  }

  private setWord(index: number, value: number): void {
    const at = this.blocks.edit(this.table) >> 2
    this.blocks.words[at + index] = value
  }
}
