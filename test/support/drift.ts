/*
 * The load that fragments an allocator most: a full cache whose values grow from phase to phase, while some
 * keys of every phase stay in use, and so keep a block in nearly every page.
 */
import type { Arg, RawClient } from './raw-client.ts'
import { show } from './reply.ts'

export const SIZES = [300, 600, 1200, 2500, 5000, 10_000, 25_000]
const KEPT_EVERY = 40
/** Bytes of values in one pipeline. */
const BATCH_BYTES = 512 * 1024

export interface Drift {
  /** Each phase writes this many bytes. */
  bytes: number
  sizes?: readonly number[]
  /** How keys stay: by being read, for allkeys-lru; or by being the only ones without an expiry. */
  keptBy: 'reads' | 'no expiry'
  /** Called after each pipeline. */
  between?(): Promise<unknown> | undefined
}

/** Returns the number of requests. */
export async function drift(
  client: RawClient,
  { bytes, sizes = SIZES, keptBy, between }: Drift,
): Promise<number> {
  const kept: string[] = []
  let requests = 0
  let read = 0
  for (const size of sizes) {
    const value = Buffer.alloc(size, 'v')
    for (let n = 0; n * size < bytes;) {
      const batch: Arg[][] = []
      for (const end = n + Math.min(2000, Math.ceil(BATCH_BYTES / size)); n < end; n++) {
        const key = `key:${size}:${n}`
        const stays = n % KEPT_EVERY === 0
        if (stays) kept.push(key)
        batch.push(stays || keptBy === 'reads' ? ['SET', key, value] : ['SET', key, value, 'EX', 86_400])
      }
      // All of them are read eight times in a phase.
      const reads = keptBy === 'reads' ? (8 * kept.length * batch.length * size) / bytes : 0
      for (let k = 0; k < reads; k++) batch.push(['STRLEN', kept[read++ % kept.length]!])
      const refused = (await client.pipeline(batch)).map(show).find(reply => reply.startsWith('-'))
      if (refused !== undefined) throw new Error(refused)
      requests += batch.length
      await between?.()
    }
  }
  return requests
}
