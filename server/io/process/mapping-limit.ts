/** `ulimit -v` and `ulimit -d`: beyond these allocations fail, also those that V8 cannot do without. */
import { readFileSync } from 'node:fs'
import type { WorkerOptions } from 'node:worker_threads'

/** What a thread maps for its stack, heap and code, with some to spare. V8 would map 512 MiB for code. */
const THREAD_BYTES = 256 << 20
const CODE_MIB = 32
/** The addresses that it only reserves. */
const THREAD_ADDRESSES = 512 << 20
/** Less than it takes to fill a buffer of a size that matters. */
const RECENT_MS = 1

const recent = { bytes: 0, atMs: Number.NEGATIVE_INFINITY }

/**
 * The bytes that the process may still map; Infinity without a limit, or where the system does not tell.
 * @param reserved addresses that are needed besides
 */
export function mappableBytes(reserved = 0): number {
  try {
    const text = readFileSync('/proc/self/limits', 'latin1') + readFileSync('/proc/self/status', 'latin1')
    const figure = (name: string): string | undefined =>
      new RegExp(`^${name}[ \\t]+(\\d+)`, 'm').exec(text)?.[1]
    const left = (limit: string, usedKib: string): number =>
      Number(figure(limit) ?? Number.POSITIVE_INFINITY) - Number(figure(usedKib) ?? 0) * 1024
    return Math.min(left('Max address space', 'VmSize:') - reserved, left('Max data size', 'VmData:'))
  } catch {
    return Number.POSITIVE_INFINITY
  }
}

/** For each write that might move a large element: reading /proc takes as long as 20 small writes. */
export function recentMappableBytes(): number {
  if (performance.now() - recent.atMs > RECENT_MS) {
    recent.bytes = mappableBytes()
    recent.atMs = performance.now()
  }
  return recent.bytes
}

/**
 * The options with which a thread can start. V8 ends the whole process if it cannot map a thread's memory.
 * @throws if there are none
 */
export function withinLimit(options: WorkerOptions): WorkerOptions {
  const mappable = mappableBytes(THREAD_ADDRESSES)
  if (!Number.isFinite(mappable)) return options
  if (mappable < THREAD_BYTES) throw new Error('ulimit -v or ulimit -d leaves no memory for a thread')
  return { ...options, resourceLimits: { ...options.resourceLimits, codeRangeSizeMb: CODE_MIB } }
}
