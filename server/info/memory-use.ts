/**
 * What memory is used for, all in bytes: the only definition, for INFO memory, MEMORY STATS, MEMORY DOCTOR
 * and /metrics.
 *
 *   used      = arena + others                             used_memory, allocator_allocated
 *   active    = arena's pages + others                     the pages that contain `used`: allocator_active
 *   reserved  = active + arena's idle units                free, not returned yet: allocator_resident
 *   rss       = active + runtime                           runtime: Node, its heap, our code, spare pages
 *   overhead  = tables + others
 *   dataset   = used - overhead                            keys and values
 *   others    = startup + log + clients + scripts          without the interpreters, which INFO lists apart
 *   log       = backlog + replicas' share + aofBuffer      the command log's blocks, by who needs them
 *   used - uncounted                                       what is compared with maxmemory
 *
 * Departs from Redis in one point. There the process contains little more than its data, and the
 * fragmentation ratio is rss / used. Here the runtime takes some 100 MB whatever the data, which would
 * dominate that ratio on a small server; and used_memory cannot include the runtime, because people compare
 * it with maxmemory. So mem_fragmentation_* compare `active` with `used`, while rss, rss_overhead_* (rss
 * divided by allocator_resident) and `mem_runtime` describe the whole process.
 */
import type { ProcessInfo } from '../../shared/ports/process.ts'
import { type Server, STARTUP_MEMORY } from '../engine/server.ts'
import type { Persistence } from '../persistence/persistence.ts'

export type MemoryUse = {
  used: number
  rss: number
  active: number
  reserved: number
  runtime: number
  peak: number
  startup: number
  overhead: number
  dataset: number
  system: number
  heap: number
  backlog: number
  aofBuffer: number
  /** The part of `used` that does not count towards maxmemory. */
  uncounted: number
  /** Buffers and names of connections; for replicas also what they make the log keep. */
  clients: number
  replicas: number
  /** Size of all tables, and of the indexes of expiring keys and fields. */
  tables: number
  databases: { index: number; keys: number; main: number; expires: number }[]
}

export function measureMemory(
  server: Server,
  persistence: Persistence,
  system: ProcessInfo = server.parts.world.process(),
): MemoryUse {
  const { keyspace, stats } = server
  const { rss, totalMemory, heapUsed } = system
  server.buffers.refresh()
  const replicationLog = measureLog(server, persistence.aof.waiting)
  const { tables, databases } = measureTables(server)
  const used = server.totalMemory()
  stats.peakMemory = Math.max(stats.peakMemory, used)
  const ofClients = server.buffers.total + server.namesMemory()
  const others = STARTUP_MEMORY + ofClients + server.replicationLog.memory() + server.scripts.bytes()
  const overhead = tables + others
  const active = Math.min(rss, keyspace.arena.active() + others)
  return {
    used,
    rss,
    active,
    reserved: keyspace.arena.resident() + others,
    runtime: rss - active,
    peak: stats.peakMemory,
    startup: STARTUP_MEMORY,
    overhead,
    dataset: used - overhead,
    system: totalMemory,
    heap: heapUsed,
    backlog: replicationLog.backlog,
    aofBuffer: replicationLog.aofBuffer,
    uncounted: Math.round(server.uncountedMemory()),
    clients: ofClients - server.buffers.replicas,
    replicas: server.buffers.replicas + replicationLog.replicas,
    tables,
    databases,
  }
}

/**
 * Splits the log's blocks into what the append only file has not written, the backlog, and the rest for slow
 * replicas.
 */
function measureLog(
  server: Server,
  unwritten: number,
): { aofBuffer: number; backlog: number; replicas: number } {
  const { replicationLog } = server
  const held = replicationLog.memory()
  const aofBuffer = replicationLog.backlog ? Math.min(held, unwritten) : held
  const backlog = Math.min(held - aofBuffer, replicationLog.backlogMemory())
  return { aofBuffer, backlog, replicas: held - aofBuffer - backlog }
}

function measureTables({ keyspace }: Server): Pick<MemoryUse, 'tables' | 'databases'> {
  const databases: MemoryUse['databases'] = []
  let tables = 0
  for (const { index, table, expires, timedHashes } of keyspace.databases) {
    const main = table.overhead()
    const dates = expires.overhead() + timedHashes.overhead()
    tables += main + dates
    if (table.count > 0) databases.push({ index, keys: table.count, main, expires: dates })
  }
  return { tables, databases }
}

/** `part` of `whole` in percent, as INFO and MEMORY STATS print it. */
export function percentage(part: number, whole: number): number {
  return whole <= 0 ? 0 : (part * 100) / whole
}

/** `whole` divided by `part`; 1 when both are 0. */
export function ratioOf(whole: number, part: number): number {
  return part <= 0 ? 1 : whole / part
}
