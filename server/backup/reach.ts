/** The limits on the age and the size of the backups, and the length of history below which we warn. */
import type { ConfigStore } from '../../shared/config/store.ts'
import { AUTO, backupLocation, DEFAULT_RETENTION, LOCAL } from '../config/directives/backup.ts'
import type { Server } from '../engine/server.ts'
import { HOUR_MS } from './layout.ts'

/**
 * `auto` allows this share of the free disk. That shrinks as backups grow, so they settle at a fifth of the
 * room.
 */
export const FREE_SHARE: number = 1 / 4

/** The retention on the servers' own disks, unless one is chosen. A week of small files may use up inodes. */
export const LOCAL_RETENTION_S = 86_400
const BUFFER_BYTES_MIN = 8 * 2 ** 20

/** These values apply while the metadata has no entry. The retention is in seconds. */
const DEFAULTS = { retention: `${7 * 86_400}`, size: '0' }

type Limit = keyof typeof DEFAULTS

function isLocal(store: ConfigStore): boolean {
  return backupLocation(store) === LOCAL
}

function isRetentionChosen(store: ConfigStore): boolean {
  const text = store.text('backup-retention')
  return text !== AUTO && (text !== DEFAULT_RETENTION || store.given('backup-retention'))
}

/** This server's own, in seconds. */
export function ownRetention(store: ConfigStore): number {
  return isLocal(store) && !isRetentionChosen(store) ? LOCAL_RETENTION_S : store.number('backup-retention')
}

/** The most memory for the held log. A history that nobody has asked for takes an eighth of `maxmemory`. */
export function bufferBytes(store: ConfigStore): number {
  const bytes = store.number('backup-buffer-size')
  if (!isLocal(store) || store.given('backup-buffer-size')) return bytes
  return Math.min(bytes, Math.max(BUFFER_BYTES_MIN, store.number('maxmemory') / 8 || bytes))
}

function ownLimit({ store }: Server, name: Limit): string {
  if (name === 'retention') return `${ownRetention(store)}`
  if (isLocal(store) && store.number('backup-max-size') === 0) return AUTO
  return store.text('backup-max-size') === AUTO ? AUTO : `${store.number('backup-max-size')}`
}

/** Logs the primary's limits for the replica that archives. The primary must be allowed to append. */
export function logLimits(server: Server): void {
  for (const name of ['retention', 'size'] as const) {
    const value = ownLimit(server, name)
    if (value !== limitsOf(server, name)[1]) server.metadata.set('backup-limit', name, value)
  }
}

/**
 * This server's limit and its primary's. Callers take the wider, so that a replica deletes nothing that its
 * primary would keep. On its own disk, a server has only its own.
 */
export function limitsOf(server: Server, name: Limit): [string, string] {
  const own = ownLimit(server, name)
  return [own, isLocal(server.store) ? own : (server.metadata.get('backup-limit', name) ?? DEFAULTS[name])]
}

/** In seconds. */
export function retentionOf(server: Server): number {
  return Math.max(...limitsOf(server, 'retention').map(Number))
}

/**
 * In bytes, for one of so many shards; 0 for no limit.
 * @param freeBytes of the store's disk
 */
export function sizeLimit(server: Server, shards: number, freeBytes: number | undefined): number {
  // A bucket has no size, and a disk that has not answered is no reason to delete anything.
  const free = Math.min(freeBytes ?? Infinity, Number.MAX_SAFE_INTEGER)
  const share = Math.max(1, Math.floor((FREE_SHARE * free) / shards))
  const limits = limitsOf(server, 'size').map(text => (text === AUTO ? share : +text))
  return limits.includes(0) ? 0 : Math.max(...limits)
}

/** How far back the backups should reach: the retention if an operator has set it, and otherwise an hour. */
export function demandedMs(store: ConfigStore): number {
  return isRetentionChosen(store) ? 1000 * store.number('backup-retention') : HOUR_MS
}
