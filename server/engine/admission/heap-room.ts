/**
 * Keeps clients from exhausting JavaScript's heap, for which V8 ends the process. Data lives in the arena,
 * but subscriptions, watches, queues, scripts and labels do not. What adds to these reports an estimate
 * first, which decides when the heap is asked how full it is.
 */

import { type Client, clientState, NAME_COST } from '../../../shared/client/client.ts'
import { type CommandEntry, flagBit } from '../../../shared/command/entry.ts'
import type { Clock } from '../../../shared/ports/clock.ts'
import type { Heap } from '../../../shared/ports/heap.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import { NoRoom } from '../../memory/reserve.ts'

export const HEAP_FULL = "OOM command not allowed when the server's JavaScript heap has no room for it."

/** With more arguments, any command is taken to make objects for each, except those that are known not to. */
export const MANY_ARGUMENTS = 1024
const FLAT = new Set(
  `mset msetnx mget del unlink exists touch lpush rpush lpushx rpushx hset hmset hmget hdel sadd srem
  smismember zadd zrem zmscore pfadd geoadd bf.madd bf.mexists`.split(/[ \n]+/),
)
/** Unions, intersections and differences have a reader for each key. */
const READER_BYTES = 4096
/** A connection may always keep so much, so that a full server still serves subscribers and sentinels. */
const FREE_NAMES_BYTES = 16 * 1024
/** Bytes between two questions to the heap. */
const CREDIT = 1 << 20
/** The objects for one argument, or for one queued request. */
const OBJECT_BYTES = 512
const ELEMENT_BYTES = 192
/** A collection helps if it leaves this share of the limit at most. */
const COLLECTED_SHARE = 0.9
/** Collections that do not help take at most one part in so many of the time. */
const COLLECTION_SPACING = 10
/** Transactions of up to so many requests are always queued: a client's, and our primary's. */
const SHORT_QUEUE = 16
const SHORT_QUEUE_OF_PRIMARY = 1 << 20

export class HeapRoom {
  /** Null for a server without a process of its own. */
  heap: Heap | null = null
  /** Whether maxmemory has room for so many more bytes of the names that connections keep. */
  admitsNames: (bytes: number) => boolean = () => true
  /** Whether the gates have found no room below maxmemory for the running request. */
  isMemoryFull: () => boolean = () => false
  private credit = CREDIT
  private collectsAtUs = 0
  private readonly clock: Clock

  constructor(clock: Clock) {
    this.clock = clock
  }

  /** Whether there is room to keep each argument. */
  holds(args: Args, each = OBJECT_BYTES): boolean {
    return this.allows(args.extent() + args.argc * each)
  }

  /** @throws NoRoom unless it `holds` them, or our primary has accepted them */
  demand(client: Client, { name, definition, flags }: CommandEntry, args: Args): void {
    if (client.has(clientState.master) || FLAT.has(name)) return
    const keepsNames = definition.usesHeap === 'names'
    if (keepsNames || (flags & flagBit.blocking) !== 0) {
      const bytes = args.extent() + args.argc * NAME_COST
      // A pop may wait although memory is full, because it is what makes room.
      const isRefused = (keepsNames && this.isMemoryFull()) || !this.admitsNames(bytes)
      if (isRefused && client.keptBytes + bytes > FREE_NAMES_BYTES) throw new NoRoom(errors.oom)
      // Nobody could log in otherwise.
      if (name === 'hello') return
    }
    const hasReaders = definition.group === 'set' || definition.group === 'sorted-set'
    if (!this.holds(args, hasReaders ? READER_BYTES : OBJECT_BYTES)) throw new NoRoom(HEAP_FULL)
  }

  /** @throws NoRoom unless there is room for a small object for each of so many elements of a value */
  demandElements(client: Client, count: number): void {
    if (count <= MANY_ARGUMENTS || client.has(clientState.master)) return
    if (!this.allows(count * ELEMENT_BYTES)) throw new NoRoom(HEAP_FULL)
  }

  /** Whether the client's transaction may have one more request. */
  queues(client: Client): boolean {
    const short = client.has(clientState.master) ? SHORT_QUEUE_OF_PRIMARY : SHORT_QUEUE
    return client.queue!.length < short || this.allows(OBJECT_BYTES)
  }

  private allows(bytes: number): boolean {
    if (bytes <= this.credit) this.credit -= bytes
    else this.credit = this.fits(bytes) ? CREDIT : -1
    return this.credit >= 0
  }

  private fits(bytes: number): boolean {
    const { clock, heap } = this
    if (heap === null || heap.used() + bytes <= heap.limit) return true
    const start = clock.monotonicUs()
    if (bytes > heap.limit || start < this.collectsAtUs) return false
    heap.collect(false)
    const used = heap.used()
    if (used > heap.limit * COLLECTED_SHARE)
      this.collectsAtUs = start + (clock.monotonicUs() - start) * COLLECTION_SPACING
    return used + bytes <= heap.limit
  }
}
