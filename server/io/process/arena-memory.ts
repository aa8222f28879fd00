/** Connects the arena, the heap and the command log to the system's memory. */

import { loadFfi } from '../../../shared/io/ffi.ts'
import { disableHugePages, returnPages } from '../../../shared/io/libc.ts'
import { UNIT_BYTES } from '../../memory/size-classes.ts'
import type { Node } from '../../node/create-node.ts'
import { openHeap } from '../heap.ts'
import { workers } from '../threads/workers.ts'
import { discard } from './discard.ts'
import { mappableBytes } from './mapping-limit.ts'

/** Below this, no Map of clients' names reaches V8's 2^24 entries. The share lets one double. */
const HEAP_MAX = 2.5 * 2 ** 30
const HEAP_SHARE = 0.6
/** Of what the process may map, the heap, threads and buffers keep half, but no more than this. */
const BESIDE_ARENA_MAX = 2 * 2 ** 30

/** Must be called before anything is stored. */
export function attachMemory({ server, cron }: Node): void {
  const { pool } = server.keyspace.arena
  if (server.store.bool('disable-thp')) disableHugePages()
  pool.letGo = workers.free
  pool.returnPages = returnPages
  pool.startOf = memory => Number(-(loadFfi()?.getRawPointer(memory) ?? 0n) & BigInt(UNIT_BYTES - 1))
  server.replicationLog.letGo = discard
  server.heapRoom.heap = openHeap(HEAP_MAX, HEAP_SHARE)
  const mappable = mappableBytes()
  server.keyspace.arena.limitMemory(mappable - Math.min(mappable / 2, BESIDE_ARENA_MAX))
  if (Number.isFinite(mappable)) server.keyspace.arena.mappable = mappableBytes
  cron.listeners.push(() => workers.watch(pool))
}
