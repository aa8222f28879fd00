/**
 * Before PSYNC, a replica finds out whether its log is the beginning of its primary's:
 *
 *   > REPLCONF HISTORY <from>-<to>
 *   < +<first> <CRC64 of the primary's log from first to `to`> <the primary's branches>
 *
 * `first` is where the primary's bytes begin within that range. The IDs alone are no proof, since the append
 * only file of a killed server may have been edited, or continued by another program.
 */
import { Crc64 } from '../../shared/bytes/crc64.ts'
import { type Branch, commonEnd, parseBranches, printBranches } from '../log/ancestry.ts'
import type { CommandLog } from '../log/command-log.ts'

/** So many of the last bytes are compared, at most. The files are read if memory has less than the least. */
export const TAIL_MAX: number = 64 * 1024
const TAIL_MIN = 1024

/** `unknown` leaves the decision to PSYNC. */
type Compared = { readonly branches: readonly Branch[] } | 'differs' | 'unknown'

/** The replica's side. */
export class Comparison {
  readonly range: string
  private readonly ours: readonly Branch[]
  private readonly end: number
  private readonly tail: Uint8Array

  constructor(log: CommandLog) {
    const loaded = log.ancestry.loadedAt(log.end)
    this.ours = log.ancestry.branches
    this.end = log.end
    this.tail = loaded?.tail ?? copyOut(log, Math.max(log.start, log.end - TAIL_MAX), log.end)
    this.range = `${this.end - this.tail.length}-${this.end}`
  }

  judge(line: string): Compared {
    const { end, tail } = this
    const [, first, sum, theirs = ''] = /^\+(\d{1,15}) (\w+) (.+)$/.exec(line) ?? []
    const branches = parseBranches(theirs)
    const length = end - Number(first)
    if (commonEnd(this.ours, branches) < end || length < 0 || length > tail.length) return 'unknown'
    return sumOf(tail.subarray(tail.length - length)) === sum ? { branches } : 'differs'
  }
}

/** The primary's side. Calls `answered` at once, or when the files have been read. */
export function describeLog(log: CommandLog, range: string, answered: (text: string) => void): void {
  const [from = NaN, to = NaN] = /^(\d{1,15})-(\d{1,15})$/.exec(range)?.slice(1).map(Number) ?? []
  const branches = printBranches(log.ancestry.branches)
  if (!(from <= to && to - from <= TAIL_MAX && log.earliest <= to && to <= log.committed))
    return answered('none')
  const first = Math.max(from, to - log.start >= TAIL_MIN ? log.start : log.earliest)
  const bytes = copyOut(log, first, to)
  log.onDisk.read(first, bytes.subarray(0, Math.max(0, log.start - first)), ok =>
    answered(ok ? `${first} ${sumOf(bytes)} ${branches}` : 'none'),
  )
}

/** The bytes between two offsets, with zeros for those that are not in memory. */
function copyOut(log: CommandLog, from: number, to: number): Uint8Array {
  const bytes = Buffer.alloc(to - from)
  for (let at = Math.max(from, log.start); at < to;) {
    const piece = log.read(at, to - at)
    bytes.set(piece, at - from)
    at += piece.length
  }
  return bytes
}

function sumOf(bytes: Uint8Array): string {
  const crc = new Crc64()
  crc.update(bytes)
  return crc.text()
}
