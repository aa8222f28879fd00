/** Connects the arena, the heap and the command log to the system's memory. */

import { assert } from '../../../shared/bytes/assert.ts'
import { size } from '../../../shared/health/words.ts'
import { loadFfi } from '../../../shared/io/ffi.ts'
import { disableHugePages, returnPages } from '../../../shared/io/libc.ts'
import { capacity, capacityAdvice, capacityFor, granuleFor, setGranule } from '../../memory/granule.ts'
import { UNIT_BYTES } from '../../memory/size-classes.ts'
import type { Node } from '../../node/create-node.ts'
import { openHeap } from '../heap.ts'
import { workers } from '../threads/workers.ts'
import { discard } from './discard.ts'
import { mappableBytes, recentMappableBytes } from './mapping-limit.ts'

/** Below this, no Map of clients' names reaches V8's 2^24 entries. The share lets one double. */
const HEAP_MAX = 2.5 * 2 ** 30
const HEAP_MIN = 128 << 20
const HEAP_SHARE = 0.6
/** Of what the process may map, the heap, threads and buffers keep half, but no more than this. */
const BESIDE_ARENA_MAX = 2 * 2 ** 30
/** If they take more than that, the arena still leaves this much. */
const FREE_MIN = 128 << 20
/** What connections may hold of the free memory and their own. A growing buffer takes thrice its bytes. */
const CLIENTS_SHARE = 1 / 3
const CLIENTS_MIN = 16 << 20

/** Must be called before anything is stored. */
export function attachMemory(node: Node): void {
  const { server, cron } = node
  const { pool } = server.keyspace.arena
  if (server.store.bool('disable-thp')) disableHugePages()
  pool.letGo = workers.free
  pool.returnPages = returnPages
  pool.startOf = memory => Number(-(loadFfi()?.getRawPointer(memory) ?? 0n) & BigInt(UNIT_BYTES - 1))
  server.replicationLog.letGo = discard
  const mappable = mappableBytes()
  server.heapRoom.heap = openHeap(Math.min(HEAP_MAX, Math.max(HEAP_MIN, mappable / 4)), HEAP_SHARE)
  cron.listeners.push(() => workers.watch(pool))
  if (Number.isFinite(mappable)) shareMapping(node, mappable)
}

/**
 * Chooses the granule: after the shared settings are in force, and before the data is loaded. A later
 * maxmemory that needs another one is kept, since that is how it gets to the next start.
 */
export function sizeArena({ server }: Node): void {
  const { keyspace, logger, settings, store } = server
  assert(keyspace.arena.reserved === 0, 'the granule is chosen before the first block')
  const mappable = mappableBytes()
  setGranule(granuleFor(Math.min(settings.maxmemoryBytes, mappable)))
  const warn = (): void => {
    const limit = settings.maxmemoryBytes
    const advice = capacityAdvice(Math.min(limit, mappable))
    if (advice !== null) logger.warning(`WARNING: maxmemory is ${limit} bytes, but ${advice}`)
    else if (capacityFor(limit) < capacity())
      logger.warning(
        `WARNING: with this maxmemory, the next start has room for only ${size(capacityFor(limit))} of data.`,
      )
  }
  warn()
  store.onChange('maxmemory', warn)
}

/** V8 ends the process if it cannot map memory, so neither data nor connections may take all of it. */
function shareMapping({ server, cron }: Node, mappable: number): void {
  const { buffers, keyspace, settings } = server
  const { arena } = keyspace
  const beside = Math.min(mappable / 2, BESIDE_ARENA_MAX)
  arena.confine(mappable - beside)
  arena.mappable = recentMappableBytes
  const follow = (): void => {
    const free = mappableBytes()
    arena.limitMemory(Math.min(mappable - beside, arena.pool.mapped() + free - Math.min(beside, FREE_MIN)))
    settings.limitClients(Math.max(CLIENTS_MIN, Math.floor((buffers.total + free) * CLIENTS_SHARE)))
  }
  follow()
  cron.listeners.push(follow)
}
