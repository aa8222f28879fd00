/** INFO memory; `MemoryUse` defines the terms. allocator_* describe the arena and the buffers. */
import { field, gauge, hundredths, type InfoField, percent, size } from '../../shared/info/field.ts'
import { capacity } from '../memory/granule.ts'
import { percentage, ratioOf } from './memory-use.ts'
import type { Subject } from './subject.ts'

export const MEMORY: readonly InfoField<Subject>[] = [
  ...size<Subject>(
    'used_memory',
    s => s.memory.used,
    gauge('redis_memory_used_bytes', 'Bytes handed out for data and buffers.'),
    gauge('redis_allocator_allocated_bytes', 'Bytes allocated.'),
  ),
  ...size<Subject>(
    'used_memory_rss',
    s => s.memory.rss,
    gauge('redis_memory_used_rss_bytes', 'Resident set size, bytes.'),
  ),
  ...size<Subject>(
    'used_memory_peak',
    s => s.memory.peak,
    gauge('redis_memory_used_peak_bytes', 'The most memory used so far, bytes.'),
  ),
  percent('used_memory_peak_perc', s => percentage(s.memory.used, s.memory.peak)),
  field(
    'used_memory_overhead',
    s => s.memory.overhead,
    gauge('redis_memory_used_overhead_bytes', 'Used memory that is no keys and values, bytes.'),
  ),
  field(
    'used_memory_startup',
    s => s.memory.startup,
    gauge('redis_memory_used_startup_bytes', 'Used memory before the first key, bytes.'),
  ),
  field(
    'used_memory_dataset',
    s => s.memory.dataset,
    gauge('redis_memory_used_dataset_bytes', 'Used memory of keys and values, bytes.'),
  ),
  percent('used_memory_dataset_perc', ({ memory: { dataset, used, startup } }) => {
    return percentage(dataset, used - startup)
  }),
  field('allocator_allocated', s => s.memory.used),
  field(
    'allocator_active',
    s => s.memory.active,
    gauge('redis_allocator_active_bytes', 'Bytes of the pages that hold anything.'),
  ),
  field(
    'allocator_resident',
    s => s.memory.reserved,
    gauge('redis_allocator_resident_bytes', 'Those, and what is kept at hand, bytes.'),
  ),
  field('allocator_muzzy', () => 0),
  ...size<Subject>(
    'total_system_memory',
    s => s.memory.system,
    gauge('redis_total_system_memory_bytes', 'Memory of the machine, bytes.'),
  ),
  ...size<Subject>(
    'used_memory_lua',
    s => s.scripts.scriptVmBytes,
    gauge('redis_memory_used_lua_bytes', 'Memory of the Lua engine, bytes.'),
  ),
  field('used_memory_vm_eval', s => s.scripts.scriptVmBytes),
  field('used_memory_scripts_eval', s => s.scripts.scriptBytes),
  field(
    'number_of_cached_scripts',
    s => s.scripts.scripts,
    gauge('redis_number_of_cached_scripts', 'Scripts in the cache of EVAL.'),
  ),
  field('number_of_functions', s => s.scripts.functions),
  field('number_of_libraries', s => s.scripts.libraries),
  field('libraries_digest', s => s.scripts.librariesDigest),
  field('used_memory_vm_functions', s => s.scripts.functionVmBytes),
  ...size<Subject>('used_memory_vm_total', s => s.scripts.scriptVmBytes + s.scripts.functionVmBytes),
  field('used_memory_functions', s => s.scripts.functionBytes),
  ...size<Subject>(
    'used_memory_scripts',
    s => s.scripts.scriptBytes + s.scripts.functionBytes,
    gauge('redis_memory_used_scripts_bytes', 'Memory of scripts and functions, bytes.'),
  ),
  ...size<Subject>(
    'maxmemory',
    s => s.server.settings.maxmemoryBytes,
    gauge('redis_memory_max_bytes', 'The maxmemory directive, bytes; 0 means no limit.'),
    gauge('redis_config_maxmemory', 'The maxmemory directive, bytes; 0 means no limit.'),
  ),
  field('maxmemory_policy', s => s.server.settings.maxmemoryPolicy),
  hundredths(
    'allocator_frag_ratio',
    s => ratioOf(s.memory.active, s.memory.used),
    gauge('redis_allocator_frag_ratio', 'Active over allocated bytes.'),
  ),
  field(
    'allocator_frag_bytes',
    s => s.memory.active - s.memory.used,
    gauge('redis_allocator_frag_bytes', 'Active less allocated bytes.'),
  ),
  hundredths(
    'allocator_rss_ratio',
    s => ratioOf(s.memory.reserved, s.memory.active),
    gauge('redis_allocator_rss_ratio', 'Resident over active bytes.'),
  ),
  field(
    'allocator_rss_bytes',
    s => s.memory.reserved - s.memory.active,
    gauge('redis_allocator_rss_bytes', 'Resident less active bytes.'),
  ),
  hundredths('rss_overhead_ratio', s => ratioOf(s.memory.rss, s.memory.reserved)),
  field(
    'rss_overhead_bytes',
    s => s.memory.rss - s.memory.reserved,
    gauge('redis_rss_overhead_bytes', 'Resident set size less resident bytes.'),
  ),
  hundredths(
    'mem_fragmentation_ratio',
    s => ratioOf(s.memory.active, s.memory.used),
    gauge('redis_mem_fragmentation_ratio', 'Active over used memory.'),
  ),
  field(
    'mem_fragmentation_bytes',
    s => s.memory.active - s.memory.used,
    gauge('redis_mem_fragmentation_bytes', 'Active less used memory, bytes.'),
  ),
  field(
    'mem_not_counted_for_evict',
    s => s.memory.uncounted,
    gauge('redis_mem_not_counted_for_eviction_bytes', 'Bytes not held against maxmemory.'),
  ),
  field('mem_replication_backlog', s => s.memory.backlog),
  field(
    'mem_total_replication_buffers',
    s => s.memory.backlog + s.memory.replicas,
    gauge('redis_mem_total_replication_buffers_bytes', 'Backlog and buffers for replicas, bytes.'),
  ),
  field(
    'mem_clients_slaves',
    s => s.memory.replicas,
    gauge('redis_mem_clients_slaves', 'Buffers for replicas, bytes.'),
  ),
  field(
    'mem_clients_normal',
    s => s.memory.clients,
    gauge('redis_mem_clients_normal', 'Buffers of connections, bytes.'),
  ),
  field('mem_cluster_links', s => s.context.node.cluster?.bus.memory ?? 0),
  field(
    'mem_aof_buffer',
    s => s.memory.aofBuffer,
    gauge('redis_mem_aof_buffer_bytes', 'Bytes not written to the append only file yet.'),
  ),
  field('mem_allocator', () => 'arena'),
  // A table grows by splitting one segment at a time: there is no second table.
  field('mem_overhead_db_hashtable_rehashing', () => 0),
  field(
    'active_defrag_running',
    s => s.server.keyspace.compaction.percent,
    gauge('redis_active_defrag_running', 'Percent of the time that compaction is given; 0 while it rests.'),
  ),
  field(
    'lazyfree_pending_objects',
    s => s.server.keyspace.pendingFree(),
    gauge('redis_lazyfree_pending_objects', 'Values removed and not freed yet.'),
  ),
  field('lazyfreed_objects', s => s.server.keyspace.lazyFreed),
  field('mem_runtime', s => s.memory.runtime),
  field('mem_capacity', () => capacity()),
  field('mem_limit', s => s.process.memoryLimit?.bytes ?? 0),
  field('mem_limit_given', s => Number(s.process.memoryLimit?.isGiven === true)),
  field(
    'node_heap_used',
    s => s.memory.heap,
    gauge('holdfast_heap_used_bytes', 'Bytes of the JavaScript heap in use (data lives outside it).'),
  ),
]
