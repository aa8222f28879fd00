/**
 * The last line of an append only file that was closed in order: the position of the data in the replication
 * history. `#PLACE:` is followed by the replication ID, offset, database and, if there is one, the address of
 * the primary; `#PLACE:-` means that there is no history. So a restarted replica continues from there, and so
 * may the replicas of a restarted primary. redis-server ignores lines that begin with `#`.
 *
 * The position is valid only if nothing follows it: what another server has appended does not belong to that
 * history.
 */
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { type Branch, parseBranches, printBranches } from '../../log/ancestry.ts'
import type { StreamPlace } from '../rdb-start.ts'

export const PLACE = '#PLACE:'
const HISTORY = '#HISTORY:'
const ORIGIN = '#ORIGIN:'
const DIVERGED = '#DIVERGED:'

/**
 * The replication offset of the next command. A server that was killed adds the size of the commands after
 * the last such line, and so reports how recent its data is, by which sentinels choose among replicas.
 */
export function offsetLine(offset: number): Uint8Array {
  return latin1Bytes(`#OFFSET:${offset}\r\n`)
}

/** The offset in a line that begins with `#`; null when it is another line. */
export function readOffset(line: Args): number | null {
  const digits = /^#(?:OFFSET|HISTORY):(\d{1,15})$/.exec(line.text(0))?.[1]
  return digits === undefined ? null : Number(digits)
}

/**
 * The same, with the histories that the log belongs to, `-` for none. At the beginning of a file it also has
 * the database of the stream.
 */
export function historyLine(offset: number, branches: readonly Branch[], db = -1): Uint8Array {
  return latin1Bytes(`${HISTORY}${offset} ${printBranches(branches) || '-'}${db < 0 ? '' : ` ${db}`}\r\n`)
}

/** Null when it is another line. */
export function readHistory(line: Args): { branches: Branch[]; db: number | null } | null {
  if (line.argc < 2 || !line.text(0).startsWith(HISTORY) || readOffset(line) === null) return null
  const db = line.argc > 2 ? line.integer(2) : NaN
  return { branches: parseBranches(line.text(1)), db: db >= 0 ? db : null }
}

/**
 * Which primary the data comes from, as LineageGuard writes an address. A replica's file begins with this
 * line, and has another where that changes: so a replica that was killed still knows when it starts again.
 */
export function originLine(address: string | null): Uint8Array {
  return latin1Bytes(`${ORIGIN}${address ?? '-'}\r\n`)
}

/** The address that a line tells, null for none; undefined when it is another line. */
export function readOrigin(line: Args): string | null | undefined {
  const first = line.text(0)
  if (!first.startsWith(ORIGIN)) return undefined
  return line.argc === 2 ? `${first.slice(ORIGIN.length)} ${line.text(1)}` : null
}

/** The replica could not apply this command of its primary. The line holds until a command follows it. */
export function divergedLine(command: string): Uint8Array {
  return latin1Bytes(`${DIVERGED}${command}\r\n`)
}

/** The command that a line names; null when it is another line. */
export function readDiverged(line: Args): string | null {
  const first = line.text(0)
  return first.startsWith(DIVERGED) ? first.slice(DIVERGED.length) : null
}

export function placeLine(place: StreamPlace | null): Uint8Array {
  if (place === null) return latin1Bytes(`${PLACE}-\r\n`)
  const { id, offset, db, origin } = place
  const words = [`${PLACE}${id}`, offset, db, ...(origin ? [origin] : [])]
  return latin1Bytes(`${words.join(' ')}\r\n`)
}

/** Parses a line that begins with `#`; null when it is not such a position. */
export function readPlace(line: Args): StreamPlace | null {
  const [first, offset, db, host, port] = Array.from({ length: line.argc }, (_, i) => line.text(i))
  const id = first?.startsWith(PLACE) ? first.slice(PLACE.length) : ''
  if (!/^[0-9a-f]{40}$/.test(id) || !/^\d{1,15}$/.test(offset ?? '') || !/^\d{1,9}$/.test(db ?? ''))
    return null
  const origin = host !== undefined && port !== undefined ? `${host} ${port}` : null
  return { id, offset: Number(offset), db: Number(db), origin }
}
