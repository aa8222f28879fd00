/** The limits on the age and the size of the backups, and the length of history below which we warn. */
import type { ConfigStore } from '../../shared/config/store.ts'
import { AUTO, DEFAULT_RETENTION } from '../config/directives/backup.ts'
import type { Server } from '../engine/server.ts'
import { HOUR_MS } from './layout.ts'

/**
 * `auto` allows this share of the free disk. That shrinks as backups grow, so they settle at a fifth of the
 * room.
 */
export const FREE_SHARE: number = 1 / 4

/** These values apply while the metadata has no entry. The retention is in seconds. */
const DEFAULTS = { retention: `${7 * 86_400}`, size: '0' }

type Limit = keyof typeof DEFAULTS

function ownLimit({ store }: Server, name: Limit): string {
  if (name === 'retention') return `${store.number('backup-retention')}`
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
 * primary would keep.
 */
export function limitsOf(server: Server, name: Limit): [string, string] {
  return [ownLimit(server, name), server.metadata.get('backup-limit', name) ?? DEFAULTS[name]]
}

/** In seconds. */
export function retentionOf(server: Server): number {
  return Math.max(...limitsOf(server, 'retention').map(Number))
}

/** In bytes, for one of so many shards; 0 for no limit. */
export function sizeLimit(server: Server, shards: number): number {
  const limits = limitsOf(server, 'size').map(text => (text === AUTO ? shareOfDisk(server, shards) : +text))
  return limits.includes(0) ? 0 : Math.max(...limits)
}

function shareOfDisk({ parts }: Server, shards: number): number {
  // A bucket has no size, and a disk that has not answered is no reason to delete anything.
  const free = parts.world.process().resources?.backupDisk?.free ?? Number.MAX_SAFE_INTEGER
  return Math.max(1, Math.floor((FREE_SHARE * free) / shards))
}

/** How far back the backups should reach: the retention if an operator has set it, and otherwise an hour. */
export function demandedMs(store: ConfigStore): number {
  const text = store.text('backup-retention')
  const isChosen = text !== AUTO && (text !== DEFAULT_RETENTION || store.given('backup-retention'))
  return isChosen ? 1000 * store.number('backup-retention') : HOUR_MS
}
