/**
 * A primary that starts with data which its sync set cannot vouch for gets the data of the other members, who
 * have every confirmed write. But an operator may have put a backup there, and expect it to spread. So this
 * is logged with the way to restore one, and the RDB file is set aside before the next save replaces it.
 */
import { failureOf } from '../../shared/disk/attempt.ts'
import type { Files } from '../../shared/ports/files.ts'
import type { Server } from '../engine/server.ts'

export interface UnvouchedData {
  readonly keys: number
  /** Whether it is from `dbfilename`, and not from an append only file. */
  readonly isSnapshot: boolean
}

/** This server is about to follow another. */
export function displace({ logger, store }: Server, files: Files, { keys, isSnapshot }: UnvouchedData): void {
  const name = store.path('dbfilename')
  const kept = `${name}.replaced`
  const failure = isSnapshot ? failureOf(() => files.renameNow(name, kept)) : null
  if (failure !== null) logger.warning(`Quorum: can't keep ${name} as ${kept}: ${failure}`)
  const isKept = isSnapshot && failure === null
  logger.warning(
    `Quorum: the ${keys} keys that this server has loaded are replaced by the data of the other members, ` +
      `who have the confirmed writes. ${isKept ? `${name} is kept as ${kept}. ` : ''}If it is a backup ` +
      `for all of them, run holdfast restore ${isKept ? files.resolve(kept) : '<file>'} --replace.`,
  )
}
