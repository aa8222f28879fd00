/**
 * Whether a directive's size fits into the memory that a server may take. Only a change that somebody asks
 * for is judged: a value in a file, or one that a primary shares, must not stop a server.
 */
import { lowerCase } from '../../shared/bytes/ascii.ts'
import { setFailed } from '../../shared/config/change.ts'
import { parseMemory } from '../../shared/config/numbers.ts'
import type { ConfigStore } from '../../shared/config/store.ts'
import { size } from '../../shared/health/words.ts'
import type { MemoryLimit } from '../../shared/ports/process.ts'

/** The chart leaves as much beside `maxmemory`. */
const RUNTIME_BYTES = 128 * 2 ** 20
/** The sizes that ordinary work fills. The other limits are reached only by a client that misbehaves. */
const FILLED = /^(maxmemory|repl-backlog-size|client-buffer-budget|backup-buffer-size)$/

export const MISFIT = 'not fit into a memory limit'

/** What the new value would do, as the end of a sentence; null if it fits, or is no larger than before. */
export function misfit(name: string, before: string, after: string, limit: MemoryLimit): string | null {
  if (!FILLED.test(name)) return null
  const bytes = (text: string): number => {
    const given = Number(parseMemory(text) ?? -1)
    return given === 0 && name === 'maxmemory' ? Number.POSITIVE_INFINITY : given
  }
  const room = Math.max(0, limit.bytes - RUNTIME_BYTES)
  if (bytes(after) <= Math.max(room, bytes(before))) return null
  const remedy = limit.isGiven
    ? 'server.resources.limits.memory in the chart (HOLDFAST_MEMORY_LIMIT)'
    : 'the limit of its container or unit'
  return `${MISFIT} of ${size(limit.bytes)}, which leaves ${size(room)}: first raise ${remedy}`
}

/** The error of a CONFIG SET, or null. With only a cgroup's limit a server takes any size, like Redis. */
export function refuseMisfit(
  store: ConfigStore,
  pairs: readonly (readonly [string, string])[],
  limit: MemoryLimit | null | undefined,
): string | null {
  if (!limit?.isGiven) return null
  for (const [typed, value] of pairs) {
    const name = lowerCase(typed)
    const harm = store.has(name) && misfit(name, store.text(name), value, limit)
    if (harm) return setFailed(typed, `it would ${harm}`)
  }
  return null
}
