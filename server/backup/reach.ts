/** How much history there is room for, and how little of it is worth a warning. */
import type { ConfigStore } from '../../shared/config/store.ts'
import { AUTO, DEFAULT_RETENTION } from '../config/directives/backup.ts'
import type { Server } from '../engine/server.ts'
import { HOUR_MS } from './layout.ts'

/** What is free shrinks as the history grows, so that settles at a fifth of the room that it has found. */
export const FREE_SHARE: number = 1 / 4

/** `backup-max-size` in bytes, for one of so many shards; 0 for no limit. */
export function sizeLimit({ parts, store }: Server, shards: number): number {
  if (store.text('backup-max-size') !== AUTO) return store.number('backup-max-size')
  // A bucket has no size, and a disk that has not answered is no reason to delete anything.
  const free = parts.world.process().resources?.backupDisk?.free ?? Number.MAX_SAFE_INTEGER
  return Math.max(1, Math.floor((FREE_SHARE * free) / shards))
}

/** The retention if somebody has chosen it, and otherwise an hour. */
export function demandedMs(store: ConfigStore): number {
  const text = store.text('backup-retention')
  const isChosen = text !== AUTO && (text !== DEFAULT_RETENTION || store.given('backup-retention'))
  return isChosen ? 1000 * store.number('backup-retention') : HOUR_MS
}
