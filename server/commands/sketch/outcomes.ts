/**
 * What became of the items that a request adds to a filter. Whether a filter may grow depends on this
 * server's memory, so a request with refused items is logged without them.
 */
import type { Args } from '../../../shared/resp/args.ts'
import type { CommandBuffer } from '../../log/command-buffer.ts'

export const ADDED = 1
const PRESENT = 0
export const REFUSED = -1

const KEPT = new Int8Array(1024)

/** A flyweight: `begin` it in every command. */
export class Outcomes {
  count = 0
  added = 0
  /** Why an item was refused, or null if none was. */
  error: string | null = null
  private each = KEPT

  begin(items: number): this {
    this.count = 0
    this.added = 0
    this.error = null
    this.each = items <= KEPT.length ? KEPT : new Int8Array(items)
    return this
  }

  /** For the next item. */
  note(isAdded: boolean): void {
    this.each[this.count++] = isAdded ? ADDED : PRESENT
    if (isAdded) this.added++
  }

  refuse(error: string): void {
    this.each[this.count++] = REFUSED
    this.error = error
  }

  of(item: number): number {
    return this.each[item]!
  }

  /** Ends a logged command with the items that were added; the request's items begin at argument `first`. */
  logAdded(log: CommandBuffer | null | undefined, args: Args, first: number): void {
    for (let item = 0; item < this.count; item++) if (this.each[item] === ADDED) log?.arg(args, first + item)
  }
}
