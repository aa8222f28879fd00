/** Connects the arena and the command log to the system's memory. */
import { loadFfi } from '../../../shared/io/ffi.ts'
import { disableHugePages, returnPages } from '../../../shared/io/libc.ts'
import { UNIT_BYTES } from '../../memory/size-classes.ts'
import type { Node } from '../../node/create-node.ts'
import { workers } from '../threads/workers.ts'
import { discard } from './discard.ts'

/** Must be called before anything is stored. */
export function attachMemory({ server, cron }: Node): void {
  const { pool } = server.keyspace.arena
  if (server.store.bool('disable-thp')) disableHugePages()
  pool.letGo = workers.free
  pool.returnPages = returnPages
  pool.startOf = memory => Number(-(loadFfi()?.getRawPointer(memory) ?? 0n) & BigInt(UNIT_BYTES - 1))
  server.replicationLog.letGo = discard
  cron.listeners.push(() => workers.watch(pool))
}
