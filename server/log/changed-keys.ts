/**
 * With quorum writes: where in the log each key was changed last, so that a read waits only for the writes
 * that concern it. Keys share the places of a fixed table by their hash, whatever their database; a collision
 * makes a read wait longer, never shorter. A change that names no key concerns all of them.
 *
 * A command's place in the log is known only after it: on a replica, and in a transaction, some time after.
 * So a change is first *open*, and `stamp` gives all open changes their offset.
 */
import { hashBytes } from '../../shared/bytes/hash.ts'
import { type CommandEntry, flagBit } from '../../shared/command/entry.ts'
import { FoundKeys } from '../../shared/command/found-keys.ts'
import type { Args } from '../../shared/resp/args.ts'

const PLACES = 1 << 14
const OPEN = Number.POSITIVE_INFINITY

export class ChangedKeys {
  /** The offset after the last change of any key. */
  latest = OPEN
  /** The offset after the last change of all keys; at first nothing is known about any. */
  private all = OPEN
  private readonly offsets = new Float64Array(PLACES)
  private readonly open = new Uint16Array(PLACES)
  private openCount = 0
  private readonly found = new FoundKeys()

  /** That request has changed data. */
  add(entry: CommandEntry, args: Args): void {
    const { found } = this
    const { only } = entry.keys
    if (only > 0) return this.addKey(args.buf, args.off[only]!, args.len[only]!)
    if (!entry.keys.find(args, found) || found.count === 0) return this.addAll()
    for (let i = 0; i < found.count; i++) {
      const at = found.at[i]!
      this.addKey(args.buf, args.off[at]!, args.len[at]!)
    }
  }

  addKey(buf: Uint8Array, off: number, len: number): void {
    const place = hashBytes(buf, off, len) & (PLACES - 1)
    if (this.offsets[place] === OPEN) return
    this.offsets[place] = OPEN
    this.open[this.openCount++] = place
    this.latest = OPEN
  }

  addAll(): void {
    this.all = OPEN
    this.latest = OPEN
  }

  /** Between commands: all changes so far are logged before that offset. */
  stamp(end: number): void {
    if (this.latest !== OPEN) return
    this.latest = end
    if (this.all === OPEN) this.all = end
    while (this.openCount > 0) this.offsets[this.open[--this.openCount]!] = end
  }

  /** The offsets belong to another history. */
  forget(): void {
    this.offsets.fill(0)
    this.openCount = 0
    this.addAll()
  }

  /**
   * The offset after the last change that a request which only reads may show. For a script that is as far as
   * it declares its keys.
   */
  shownBy(entry: CommandEntry, args: Args): number {
    const { found } = this
    entry.keys.find(args, found)
    const isScript = (entry.flags & flagBit.no_mandatory_keys) !== 0
    if (entry.keys.isIncomplete || (found.count === 0 && !isScript)) return this.latest
    let offset = this.all
    for (let i = 0; i < found.count; i++) {
      const at = found.at[i]!
      const place = hashBytes(args.buf, args.off[at]!, args.len[at]!) & (PLACES - 1)
      offset = Math.max(offset, this.offsets[place]!)
    }
    return offset
  }
}
