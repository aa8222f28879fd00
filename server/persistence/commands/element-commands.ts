/**
 * The commands that add elements to a collection, in batches of at most 64 elements like Redis's. A batch
 * begins with its size, so the number of remaining elements must be known.
 */

import type { EntryHead } from '../../rdb/write/image.ts'
import type { ElementBatches } from '../../rdb/write/outputs.ts'
import type { CommandWriter } from './command-writer.ts'

/** AOF_REWRITE_ITEMS_PER_CMD. */
const BATCH = 64

/** Elements are written one by one, because their number is unknown or they need different commands. */
const ALONE = -1

export class ElementCommands implements ElementBatches {
  private readonly writer: CommandWriter
  private head: EntryHead | null
  /** The number of elements still to come, and how many of them belong to the current command. */
  private left: number
  private open: number

  constructor(writer: CommandWriter) {
    this.writer = writer
    this.head = null
    this.left = ALONE
    this.open = 0
  }

  begin(head: EntryHead, left: number): void {
    this.head = head
    this.left = left
    this.open = 0
  }

  alone(head: EntryHead): void {
    this.begin(head, ALONE)
  }

  next(name: string, size: number): void {
    if (this.open > 0) {
      this.open--
      return
    }
    const items = this.left === ALONE ? 1 : Math.min(this.left, BATCH)
    this.writer.request(2 + items * size, name)
    this.key()
    this.open = items - 1
    if (this.left !== ALONE) this.left -= items
  }

  key(): void {
    const { bytes, keyAt, keyLength } = this.head!
    this.writer.bytes(bytes, keyAt, keyLength)
  }
}
