/**
 * Queues the writes of a primary's transaction without allocating. Behind a proxy every write is in one, and
 * a replica has only one at a time, so each reuses the memory of the last.
 */
import { giveSpare, SPARE_MIN, takeSpare } from '../../shared/bytes/spare-buffers.ts'
import { viewedBuffer } from '../../shared/bytes/view.ts'
import type { Queued } from '../../shared/client/client.ts'
import type { CommandEntry } from '../../shared/command/entry.ts'
import { Args } from '../../shared/resp/args.ts'

const BYTES = 256 * 1024
/** A request for which those bytes have no room gets a spare buffer, up to this size. */
const LARGE_MAX = 8 << 20
const REQUESTS = 2048
/** Each place keeps the room for the most arguments that it has had. */
const ARGUMENTS = 64

export class StreamQueue {
  private bytes: Uint8Array | null = null
  private usedBytes = 0
  private readonly places: { entry: CommandEntry; readonly args: Args }[] = []
  private usedPlaces = 0
  /** The spare buffers of the open transaction, and of the one that may be running. */
  private large: Uint8Array[] = []
  private running: Uint8Array[] = []

  /** No transaction is open, and the one before the last has run. */
  clear(): void {
    this.usedBytes = this.usedPlaces = 0
    if (this.running.length + this.large.length === 0) return
    for (const spare of this.running.splice(0)) giveSpare(spare)
    ;[this.running, this.large] = [this.large, this.running]
  }

  /** Adds a request that has its original bytes to the queue; false if there is no room here. */
  add(queue: Queued[], entry: CommandEntry, args: Args): boolean {
    const size = args.end - args.start
    const isLarge = this.usedBytes + size > BYTES
    if (size <= 0 || this.usedPlaces === REQUESTS || args.argc > ARGUMENTS) return false
    if (isLarge && (size < SPARE_MIN || size > LARGE_MAX)) return false
    const place = (this.places[this.usedPlaces++] ??= { entry, args: new Args() })
    place.entry = entry
    place.args.buf = isLarge ? takeSpare(size) : (this.bytes ??= viewedBuffer(BYTES))
    args.copyTo(place.args, isLarge ? 0 : this.usedBytes)
    if (isLarge) this.large.push(place.args.buf)
    else this.usedBytes += size
    // Otherwise the engine would take it for one of its own spares.
    place.args.start = place.args.end = 0
    queue.push(place)
    return true
  }
}
