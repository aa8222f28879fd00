/** The flags of `holdfast restore`, and what they mean for the keys of the target. */
import { LATEST, readTime } from '../../core/flags/times.ts'
import type { BackupsFlags } from '../backups/flags.ts'

export interface RestoreFlags extends BackupsFlags {
  readonly replace?: boolean
  readonly merge?: boolean
  readonly withUsers?: boolean
  readonly dryRun?: boolean
  readonly skipUnsupported?: boolean
  readonly rdbVersionCheck?: 'strict' | 'relaxed'
}

export function isSelection({ match, onlyDb }: RestoreFlags): boolean {
  return (match ?? onlyDb) !== undefined
}

/** Whether the flags ask for all data as it was at a time of the target's own history. */
export function turnsBack(flags: RestoreFlags): boolean {
  const { at, beforeFlush, from, history, partial } = flags
  const isPlain = !beforeFlush && !from && !history && !partial && !overwrites(flags)
  return isPlain && at !== undefined && readTime(at) !== LATEST
}

export function overwrites(flags: RestoreFlags): boolean {
  return flags.replace === true || flags.merge === true || isSelection(flags)
}

/** A key that exists after a flush is newer than the one that it has deleted. */
export function keepsExisting(flags: RestoreFlags): boolean {
  return flags.beforeFlush === true && (flags.merge === true || !overwrites(flags))
}
