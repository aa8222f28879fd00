/** A cluster that has grown from a deployment with sentinels finds earlier moments in its backups. */
import { resolve } from 'node:path'
import { UNSHARDED } from '../../../server/backup/layout.ts'
import { LOCAL } from '../../../server/config/directives/backup.ts'
import { parsePairs } from '../../../shared/health/fields.ts'
import { count, type Infer, parsed, record, text } from '../../../shared/replication/schema.ts'
import type { Session } from '../../core/connect/session.ts'
import type { ShardHistory } from './shard-history.ts'

/** `location` is encoded like a URL, and `untilMs` is the time of the switch. */
const formerBackups = record({ location: text, folder: text, untilMs: count })
export interface FormerBackups extends Infer<typeof formerBackups> {}

/** At the old primary; null if it makes none. */
export async function backupsAt(session: Session): Promise<FormerBackups | null> {
  const { folder = UNSHARDED, location } = (await session.info('persistence')).backup ?? {}
  if (location === undefined) return null
  const { dir = '' } = parsePairs(await session.request(['CONFIG', 'GET', 'dir']))
  const isPath = location !== LOCAL && !location.startsWith('s3:')
  return { location: encodeURI(isPath ? resolve(dir, location) : location), folder, untilMs: 0 }
}

/** At the primary of a shard. Not every user may ask. */
export async function askFormer(session: Session): Promise<FormerBackups | undefined> {
  const reply = await session.request(['PROXY', 'GROWTH'])
  return (typeof reply === 'string' && parsed(reply, formerBackups)) || undefined
}

/** Whether the shards have certainly had no flush between the switch and that time. */
export async function lacksFlush(
  histories: readonly ShardHistory[],
  { untilMs: switchMs }: FormerBackups,
  untilMs: number,
): Promise<boolean> {
  for (const history of histories) {
    const isFlushed = (await history.flushes()).some(({ timeMs }) => timeMs >= switchMs && timeMs <= untilMs)
    if (isFlushed || (await history.hasGapAfter(switchMs))) return false
  }
  return true
}
