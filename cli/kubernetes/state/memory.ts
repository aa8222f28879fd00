/** The `maxmemory` of a release's servers, and whether their data fits into a smaller one. */
import type { State } from './state.ts'

const MIB = 2 ** 20
/** What a server takes without data. */
const RUNTIME = 128 * MIB
const BUSY_RUNTIME_MIB = 176
/** For subscribers behind a proxy, and for the archiver beside its buffer. */
const MESSAGES_MIB = 64
const ARCHIVER_MIB = 64
/** A full server uses this many times its `maxmemory`. */
const OVERHEAD = 1.15

/** What the chart says of a server's memory, in bytes. */
export interface Memory {
  /** 0 for none. */
  readonly limit: number
  /** The value, or three quarters of what the limit leaves. */
  readonly maxmemory: number
  readonly isComputed: boolean
  readonly hasBackups: boolean
  readonly isCluster: boolean
}

/** For a pod to which an autoscaler has given a lower limit. A computed `maxmemory` follows it. */
export function withinLimit(memory: Memory, limit: number): Memory {
  if (!memory.isComputed || !(limit > RUNTIME && limit < memory.limit)) return memory
  return { ...memory, limit, maxmemory: Math.min(memory.maxmemory, Math.floor((limit - RUNTIME) * 0.75)) }
}

export function backupBufferOf(maxmemory: number): number {
  return Math.min(Math.max(Math.floor((maxmemory || 2 ** 30) / 8), 8 * MIB), 128 * MIB)
}

/**
 * A computed `maxmemory` gives up as much as half, so that proxies and backups have room within the limit.
 * It gives up nothing of what the release has had, so that no upgrade evicts keys or refuses writes.
 * @param had 0 for a new release
 */
export function maxmemoryOf(memory: Memory, hasProxy: boolean, had: number): number {
  const { limit, maxmemory: usual, isComputed, hasBackups } = memory
  const room = Math.floor(limit / MIB) - BUSY_RUNTIME_MIB - MESSAGES_MIB
  if (!isComputed || room <= 0) return usual
  const whole = (mebibytes: number): number => Math.floor(mebibytes) * MIB
  const besideProxy = Math.max(whole(room / OVERHEAD), Math.floor(usual / 2))
  // Switching the proxies off restarts no server, so it must not change maxmemory.
  let least = hasProxy || had === besideProxy ? besideProxy : usual
  const left = room - ARCHIVER_MIB
  // The buffer is an eighth of maxmemory, from 8 to 128 MiB.
  const beside = whole(
    Math.max(Math.min(left / (OVERHEAD + 1 / 8), (left - 8) / OVERHEAD), (left - 128) / OVERHEAD),
  )
  if (hasBackups && 2 * beside >= usual) least = Math.min(least, beside)
  return Math.min(Math.max(least, had), usual)
}

/** Rounded up to two significant digits of MiB, so that the state is not written for each key. */
export function needsOf(usedBytes: number, evicts: boolean): State['needs'] {
  const mebibytes = usedBytes / MIB
  const step = 10 ** Math.max(0, Math.floor(Math.log10(mebibytes)) - 1)
  const used = Math.ceil(mebibytes / step) * step * MIB
  return { maxmemory: evicts ? 0 : used, limit: used + RUNTIME }
}

/** The same, if the data has only shrunk a little: each new state is sent to all pods. */
export function steadied(before: State['needs'], now: State['needs'] | null): State['needs'] {
  if (now === null) return before
  const isAlike = (was: number, is: number): boolean => is <= was && is >= 0.9 * was - 2 * MIB
  const usedIn = ({ limit }: State['needs']): number => limit - RUNTIME
  return isAlike(usedIn(before), usedIn(now)) && isAlike(before.maxmemory, now.maxmemory) ? before : now
}

/** Whether the data fits into what the values give. The chart checks the same, where it sees the state. */
export function dataFits(memory: Memory, { needs, modes, maxmemory: had }: State): boolean {
  const maxmemory = maxmemoryOf(memory, modes.proxy, had)
  if (maxmemory === 0 || (had > 0 && maxmemory >= had)) return true
  return maxmemory >= needs.maxmemory && (memory.limit === 0 || memory.limit >= needs.limit)
}

/**
 * What a server starts with. If the values give too little for the data, it keeps as much of the release's
 * `maxmemory` as its limit allows.
 * @returns null if the limit itself is too low, so that the server must not start
 */
export function maxmemoryInForce(memory: Memory, state: State): number | null {
  const { needs, modes, maxmemory: had } = state
  if (dataFits(memory, state)) return maxmemoryOf(memory, modes.proxy, had)
  if (memory.limit === 0) return had
  const kept = Math.min(had || Number.POSITIVE_INFINITY, Math.floor((memory.limit - RUNTIME) / OVERHEAD))
  return kept >= needs.maxmemory && memory.limit >= needs.limit ? kept : null
}

/** Why the servers cannot have that memory, or null. */
export function lackOfMemory(memory: Memory, state: State): string | null {
  if (dataFits(memory, state)) return null
  const sizes = [state.needs.limit - RUNTIME, maxmemoryOf(memory, state.modes.proxy, state.maxmemory)]
  const [data, given] = sizes.map(bytes => `${Math.round(bytes / MIB)} MiB`)
  const remedy =
    maxmemoryInForce(memory, state) === null
      ? 'Raise server.resources.limits.memory again soon, because each server that restarts meanwhile waits'
      : 'They keep a higher one until you delete keys, or raise server.maxmemory or the memory limit'
  return `the servers hold ${data}, which do not fit into a maxmemory of ${given}. ${remedy}`
}
