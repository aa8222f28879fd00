/**
 * The granule is what references count, so it decides how much an arena can hold. Blocks are rounded up to
 * it, so a process takes the smallest that serves its maxmemory (docs/memory.md). It is the same for all
 * arenas of a thread.
 */
import { countIn, granuleBytes } from './reference.ts'
import { alignClasses } from './size-classes.ts'

const GIB = 2 ** 30
/** The highest maxmemory for which there is a granule. */
export const CAPACITY_MAX: number = 200 * GIB
/**
 * The highest maxmemory of each granule. The larger ones leave a fifth of their addresses for gaps, so that
 * blocks of any size fit. The first leaves none, because its blocks are so much smaller.
 */
const CAPACITIES: ReadonlyMap<number, number> = new Map([
  [8, 32 * GIB],
  [16, 50 * GIB],
  [32, 100 * GIB],
  [64, CAPACITY_MAX],
])

/** In bytes; 0, for no limit, gives the smallest. */
export function granuleFor(maxmemory: number): number {
  return CAPACITIES.entries().find(([, most]) => Math.min(maxmemory, CAPACITY_MAX) <= most)![0]
}

/** The bytes of data for which a process has room that starts with this maxmemory. */
export function capacityFor(maxmemory: number): number {
  return CAPACITIES.get(granuleFor(maxmemory))!
}

/** The same for this one. */
export function capacity(): number {
  return CAPACITIES.get(granuleBytes())!
}

/** No arena that has allocated a block may be used after a change. */
export function setGranule(bytes: number): void {
  if (bytes === granuleBytes()) return
  countIn(bytes)
  alignClasses(bytes)
}

/** What to do about a maxmemory beyond a running server's capacity; null if it is within. */
export function capacityAdvice(maxmemory: number, present: number = capacity()): string | null {
  if (maxmemory <= present) return null
  const end = `keys are evicted, or writes refused, from about ${present / GIB} GiB on`
  const restart = 'For more, restart the servers with this maxmemory, the replicas first.'
  const shards = `Divide more than ${CAPACITY_MAX / GIB} GiB among shards.`
  return [`${end}.`, present < CAPACITY_MAX && restart, maxmemory > CAPACITY_MAX && shards]
    .filter(Boolean)
    .join(' ')
}
