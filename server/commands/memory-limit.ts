/**
 * A write is admitted while memory is below maxmemory, which bounds nothing if a short request makes a huge
 * value. Such commands ask here first, which those of Redis do not.
 */
import type { ServerContext } from '../engine/context.ts'
import { evictionPolicy } from '../engine/import-mode.ts'
import { Allowance } from '../memory/allowance.ts'
import { hasLimits } from './has-limits.ts'

/** Up to here a write is like any other. */
const USUAL_BYTES = 64 * 1024
/** A payload may pass maxmemory by this and twice its size, as the writes that made its value could. */
const OVERSHOOT_BYTES = 2 ** 20
/** With any maxmemory or none, a value takes at most this and EXPANSION_MAX times its payload. */
const EXPANDED_BYTES = 2 ** 29
/** LZF reaches 88. */
const EXPANSION_MAX = 128

export const OVER_MAXMEMORY = "OOM command not allowed when used memory would exceed 'maxmemory'."
const EXPANDS = `OOM command not allowed when a value takes over ${EXPANSION_MAX} times its payload.`

/** Whether a value that has `present` bytes may not have `bytes` more. */
export function exceedsMaxmemory(ctx: ServerContext, bytes: number, present: number): boolean {
  return bytes > USUAL_BYTES && hasLimits(ctx) && bytes > roomLeft(ctx, present, 0)
}

/** For the value of a payload, which replaces the record `old` unless that is 0; null for no limit. */
export function allowanceFor(ctx: ServerContext, payloadBytes: number, old: number): Allowance | null {
  if (!hasLimits(ctx)) return null
  const { arena, records, others } = ctx.server.keyspace
  const freed = old === 0 ? 0 : records.footprint(old, others)
  const room = Math.max(0, roomLeft(ctx, 0, freed)) + OVERSHOOT_BYTES + 2 * payloadBytes
  const most = EXPANDED_BYTES + EXPANSION_MAX * payloadBytes
  return new Allowance(arena, Math.min(room, most), room < most ? OVER_MAXMEMORY : EXPANDS)
}

/** With an eviction policy all other keys can make room, but only once: a transaction evicts nothing. */
function roomLeft({ server }: ServerContext, present: number, freed: number): number {
  const { maxmemoryBytes } = server.settings
  if (maxmemoryBytes === 0) return Number.POSITIVE_INFINITY
  const left = maxmemoryBytes - server.countedMemory() + freed
  return evictionPolicy(server) === 'noeviction' ? left : maxmemoryBytes - present + Math.min(0, left)
}
