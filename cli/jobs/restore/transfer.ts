/** Sends the keys and indexes of a restore, and says what that does on each primary. */
import { Mistake } from '../../core/errors/mistake.ts'
import { readSnapshots } from '../../core/files/cluster-backup.ts'
import { keyFilter } from '../../core/files/key-filter.ts'
import type { Visited } from '../../core/files/rdb-file.ts'
import { count } from '../../core/output/output.ts'
import { withProgress } from '../../core/output/progress.ts'
import type { Destination, Needs } from './destination.ts'
import type { Difference } from './difference.ts'
import { keepsExisting, type RestoreFlags } from './flags.ts'
import { dropIndexes, indexesBeyond, restoreIndexes, type StoredIndex } from './indexes.ts'
import type { Opened } from './origin.ts'
import { Requests } from './requests.ts'

export interface Load {
  readonly opened: Opened
  /** Null leaves those of the target. */
  readonly libraries: readonly Uint8Array[] | null
  readonly indexes: readonly StoredIndex[]
  /** Without it, all keys are written. */
  readonly difference: Difference | null
  /** Gets a sentence for each part of an index that the target refuses. */
  readonly refusals: Set<string>
}

/** The difference, unless `--replace` must flush all the same. */
function usable({ difference, indexes }: Pick<Load, 'difference' | 'indexes'>, flags: RestoreFlags) {
  if (difference === null) return null
  // Such an index takes only the documents that are written after it.
  const skipsOld = ({ requests }: StoredIndex): boolean =>
    requests[0]!.some(word => /^SKIPINITIALSCAN$/i.test(word))
  const needsAll = !difference.isWhole || indexesBeyond(indexes, difference.indexes).some(skipsOld)
  return flags.replace && needsAll ? null : difference
}

/** The indexes that `--replace` drops. Only database 0 has any. */
function outdated(difference: Difference | null, indexes: Load['indexes'], all: readonly Destination[]) {
  const hasIndexes = all.some(({ dbs }) => dbs?.includes(0) !== false)
  return hasIndexes ? indexesBeyond(difference?.indexes ?? [], indexes) : []
}

function deletedText(difference: Difference | null, destination: Destination, verb: string): string {
  const keys = difference?.deletesNew ? difference.sharesOf(destination).new.keys : 0
  return keys === 0 ? '' : `, and ${verb} ${count(keys, 'new key')}`
}

/** What `transfer` would do. */
export async function forecast(
  load: Pick<Load, 'difference' | 'indexes'>,
  parts: readonly { destination: Destination; needs: Needs }[],
  flags: RestoreFlags,
): Promise<string[]> {
  const difference = usable(load, flags)
  const all = parts.map(({ destination }) => destination)
  const created = difference === null ? load.indexes : indexesBeyond(load.indexes, difference.indexes)
  const dropped = flags.replace ? outdated(difference, load.indexes, all) : []
  const lines = Object.entries({ drop: dropped, restore: created })
    .filter(([, { length }]) => length > 0)
    .map(([verb, { length }]) => `Would ${verb} ${count(length, 'index', 'indexes')}.`)
  for (const { destination, needs } of parts) {
    const shares = difference?.sharesOf(destination)
    const keys = shares ? shares.deleted.keys + (keepsExisting(flags) ? 0 : shares.changed.keys) : needs.keys
    const holdings = shares ? null : await destination.holdings()
    const fate = flags.replace ? `, after deleting its ${holdings}` : `, which holds ${holdings}`
    const rest = holdings === null ? deletedText(difference, destination, 'delete') : fate
    lines.push(`Would restore ${count(keys, 'key')} to ${destination.session.where}${rest}.`)
  }
  return lines
}

/** Returns a sentence for each primary. */
export async function transfer(
  load: Load,
  destinations: readonly Destination[],
  flags: RestoreFlags,
): Promise<string[]> {
  const { replace, match, onlyDb, quiet = false } = flags
  const { opened, libraries, indexes } = load
  const { file } = opened
  const difference = usable(load, flags)
  const replaced = destinations.filter(({ dbs }) => replace && dbs?.length !== 0)
  const emptied = difference === null ? replaced : []
  for (const destination of emptied) await destination.empty()
  await difference?.clear()
  for (const destination of difference === null ? [] : replaced) await destination.awaitFreed()
  if (replace) await dropIndexes(destinations[0]!.session, outdated(difference, indexes, destinations))
  const definers = emptied.length > 0 ? emptied.toReversed() : destinations.slice(0, 1)
  const created = await restoreIndexes(
    definers.map(({ session }) => session),
    indexes,
    load.refusals,
  )
  const parts = destinations.map(destination => new Requests(destination, flags))
  const visit = (visited: Visited): void => {
    if (difference?.isSame(visited)) return
    parts.find(part => part.destination.takes(visited.db, visited.key))!.add(visited)
  }
  const contents = await withProgress({ label: 'Restoring', total: file.size, quiet }, advance => {
    const afterPiece = async (done: number) => {
      for (const part of parts) await part.pace()
      advance(done)
    }
    return readSnapshots(file, afterPiece, visit, { db: onlyDb, names: keyFilter(match) })
  })
  for (const part of parts) await part.settle(true)
  if (contents.damage !== null) throw new Mistake(`${file.path} has changed since it was checked.`)
  const functions = libraries?.length
    ? ` and ${count(libraries.length, 'library', 'libraries')} of functions`
    : ''
  return Array.fromAsync(destinations, async (destination, at) => {
    // Those of a cluster count for its first shard.
    const defined = at === 0 && created > 0 ? ` and ${count(created, 'index', 'indexes')}` : ''
    const where = destination.session.where + deletedText(difference, destination, 'deleted')
    if (keepsExisting(flags)) parts[at]!.sent -= await destination.takenBack()
    return summary(parts[at]!, functions + defined, where, await destination.secure())
  })
}

/** What one primary has got. @param places where its data is */
function summary(
  { sent, expired, kept }: Requests,
  others: string,
  where: string,
  places: readonly string[],
): string {
  const keys = `${count(sent - kept, 'key')}${expired > 0 ? ` (${expired} more had expired)` : ''}`
  const own = kept > 0 ? `, which keeps its own value of ${count(kept, 'key')}` : ''
  const safety = places.length > 0 ? `; the data is ${places.join(' and ')}` : ''
  return `Restored ${keys}${others} to ${where}${own}${safety}.`
}
