/**
 * Where the epochs of a sync set begin. Each leader passes the table on, so a member also knows those that
 * it has missed: it gets their writes when it catches up, and after a power loss its file may end among them.
 */
import type { EpochStart, MemberState } from './member-state.ts'

const EPOCHS_MAX = 12

/** Oldest first. A file of 0.3 does not list the data's own epoch. */
export function epochHistoryOf({
  dataEpoch,
  dataOffset,
  earlierData = [],
  replid,
}: MemberState): EpochStart[] {
  return merged(earlierData, dataEpoch === 0 ? [] : [{ epoch: dataEpoch, offset: dataOffset, replid }])
}

/** The latest epochs of both tables. Those that the data has not reached displace none that it has. */
export function latestOf(heard: readonly EpochStart[], known: EpochStart[], dataEpoch: number): EpochStart[] {
  const all = merged(heard, known)
  const parts = [all.filter(({ epoch }) => epoch <= dataEpoch), all.filter(({ epoch }) => epoch > dataEpoch)]
  return parts.flatMap(part => part.slice(-EPOCHS_MAX))
}

/** No offset is before its epoch's first entry, so the least is the best. */
function merged(preferred: readonly EpochStart[], others: readonly EpochStart[]): EpochStart[] {
  const all = [...preferred, ...others].sort((a, b) => a.epoch - b.epoch || a.offset - b.offset)
  return all.filter(({ epoch }, i) => epoch !== all[i - 1]?.epoch)
}
