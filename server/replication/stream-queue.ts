/**
 * Queues the writes of a primary's transaction without allocating. Behind a proxy every write is in one, and
 * a replica has only one at a time, so each reuses the memory of the last.
 */
import { viewedBuffer } from '../../shared/bytes/view.ts'
import type { Queued } from '../../shared/client/client.ts'
import type { CommandEntry } from '../../shared/command/entry.ts'
import { Args } from '../../shared/resp/args.ts'

const BYTES = 256 * 1024
const REQUESTS = 2048
/** Each place keeps the room for the most arguments that it has had. */
const ARGUMENTS = 64

export class StreamQueue {
  private bytes: Uint8Array | null = null
  private usedBytes = 0
  private readonly places: { entry: CommandEntry; readonly args: Args }[] = []
  private usedPlaces = 0

  /** No transaction is open. */
  clear(): void {
    this.usedBytes = this.usedPlaces = 0
  }

  /** Adds a request that has its original bytes to the queue; false if there is no room here. */
  add(queue: Queued[], entry: CommandEntry, args: Args): boolean {
    const size = args.end - args.start
    if (size <= 0 || this.usedBytes + size > BYTES || this.usedPlaces === REQUESTS || args.argc > ARGUMENTS)
      return false
    const place = (this.places[this.usedPlaces++] ??= { entry, args: new Args() })
    place.entry = entry
    place.args.buf = this.bytes ??= viewedBuffer(BYTES)
    args.copyTo(place.args, this.usedBytes)
    // Otherwise the engine would take it for one of its own spares.
    place.args.start = place.args.end = 0
    this.usedBytes += size
    queue.push(place)
    return true
  }
}
