/**
 * An entry as peers and files have it. A sentinel of 0.5.0 ends every condition that `began` and that it does
 * not see, also one that it cannot know. So those are stored with the state `holds`, which it leaves alone.
 */
import { isAmong } from '../health/causes.ts'
import type { Code } from '../health/conditions.ts'
import type { JournalEntry } from './entry.ts'

export const LATER_CODES: readonly Code[] = [
  'libraries-differ',
  'proxy-full',
  'proxy-near-limit',
  'proxy-outdated',
  'proxy-password',
  'single-point',
  'single-zone',
  'site-waiting',
  'slow-clients',
  'versions-differ',
  'webhook-failing',
  'writes-lost',
]

function restated(entry: JournalEntry, from: string, state: string): unknown {
  const { condition } = entry
  if (condition?.state !== from) return entry
  // That release has one alarm for all hosts, without an address.
  const isLater = condition.code === 'host-down' ? condition.address !== '' : isAmong(LATER_CODES, condition)
  return isLater ? { ...entry, condition: { ...condition, state } } : entry
}

export function toStored(entry: JournalEntry): unknown {
  return restated(entry, 'began', 'holds')
}

export function fromStored(entry: JournalEntry): JournalEntry {
  return restated(entry, 'holds', 'began') as JournalEntry
}
