/**
 * With two sites, each archives only while it is active. A *term* says which site that was in a site epoch,
 * where its backups are, and when keys were last flushed there. Terms are metadata, so they reach the other
 * site with the data, without any store. A restore uses them to choose the right site's history, and to
 * notice that a history lacks the last flush. A deployment without a second site has the epoch 0.
 */
import type { Metadata } from '../engine/metadata/metadata.ts'

/** One site's time as the active one. */
export interface Term {
  readonly epoch: number
  readonly sinceMs: number
  /** The time of the term's last flush that has deleted keys, or 0. */
  readonly flushMs: number
  /** Its `deployment-id`. */
  readonly site: string
  readonly folder: string
  /** Its `backup-to`, encoded as a URI. */
  readonly location: string
}

const EPOCHS_KEPT = 256

/**
 * Logs the term. If this site has an entry for the epoch already, its beginning and its last flush are kept.
 * The primary must be allowed to append.
 */
export function logTerm(metadata: Metadata, now: Term): void {
  const name = String(now.epoch)
  const stored = metadata.get('backup-term', name)
  const known: Term = stored === undefined ? now : JSON.parse(stored)
  const { flushMs, sinceMs } = known.site === now.site ? known : now
  const text = JSON.stringify({ ...now, sinceMs, flushMs: now.flushMs || flushMs })
  if (text === stored) return
  metadata.set('backup-term', name, text)
  // Entries of later epochs can only have come with the data of another deployment.
  for (const [epoch] of metadata.entries('backup-term'))
    if (+epoch > now.epoch || +epoch <= now.epoch - EPOCHS_KEPT) metadata.delete('backup-term', epoch)
}
