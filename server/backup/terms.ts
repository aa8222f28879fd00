/**
 * Whose backups have which time, and when keys were last flushed. As metadata it reaches the other site
 * with the data, and does not depend on any store. By it a restore chooses a history, and notices that one
 * lacks the last flush. A deployment without a second site has the epoch 0.
 */
import type { Metadata } from '../engine/metadata/metadata.ts'

/** One site's time as the active one. */
export interface Term {
  readonly epoch: number
  readonly sinceMs: number
  /** Of the last flush in it that has deleted keys; or 0. */
  readonly flushMs: number
  /** Its `deployment-id`. */
  readonly site: string
  readonly folder: string
  /** Its `backup-to`, encoded as a URI. */
  readonly location: string
}

const EPOCHS_KEPT = 256

/** On a primary that may add to its log. Keeps the beginning and the flush of an entry that exists. */
export function logTerm(metadata: Metadata, now: Term): void {
  const name = String(now.epoch)
  const stored = metadata.get('backup-term', name)
  const known: Term = stored === undefined ? now : JSON.parse(stored)
  const { flushMs, sinceMs } = known.site === now.site ? known : now
  const text = JSON.stringify({ ...now, sinceMs, flushMs: now.flushMs || flushMs })
  if (text === stored) return
  metadata.set('backup-term', name, text)
  // Later ones have come with the data of another deployment.
  for (const [epoch] of metadata.entries('backup-term'))
    if (+epoch > now.epoch || +epoch <= now.epoch - EPOCHS_KEPT) metadata.delete('backup-term', epoch)
}
