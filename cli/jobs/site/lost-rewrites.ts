/** What has to change in a write of the log, because it is applied late. */
import { upperCase } from '../../../shared/bytes/ascii.ts'
import type { Request } from './lost-file.ts'

/** A time that is this close may pass before the write is applied. */
const SOON_MS = 10_000
/** How many words each option of XADD has, with its arguments. */
const XADD_OPTIONS = new Map(
  Object.entries({
    NOMKSTREAM: 1,
    KEEPREF: 1,
    DELREF: 1,
    ACKED: 1,
    IDMPAUTO: 2,
    IDMP: 3,
    LIMIT: 2,
    MAXLEN: 2,
    MINID: 2,
  }),
)

/**
 * An expiry in the past would delete its key at once. The next write would miss the key whose life it had
 * extended, or create it again without any expiry. So such a key gets a millisecond, which outlasts the
 * transaction.
 */
export function withLiveExpiry(request: Request, nowMs: number): Request {
  const [name, first = ''] = request
  const isDue = (at: number): boolean => Number(request[at]) > 0 && Number(request[at]) < nowMs + SOON_MS
  const left = (at: number): string => String(Math.max(1, Number(request[at]) - nowMs))
  const find = (option: string, from: number): number =>
    request.findIndex((word, at) => at >= from && word.length === option.length && upperCase(word) === option)
  const without = (options: RegExp): string[] => request.slice(3).filter(word => !options.test(word))
  // The log has it only because its condition held, for the times as they were then.
  if (name === 'PEXPIREAT' && isDue(2)) return ['PEXPIRE', first, left(2), ...without(/^(GT|LT)$/i)]
  if (name === 'HPEXPIREAT' && isDue(2)) return ['HPEXPIRE', first, left(2), ...request.slice(3)]
  if (name === 'SPEXPIREAT' && isDue(2)) return ['SPEXPIRE', first, left(2), ...request.slice(3)]
  if (name === 'RESTORE' && isDue(2) && find('ABSTTL', 4) > 0)
    return [name, first, left(2), ...without(/^ABSTTL$/i)]
  if (name !== 'SET' && name !== 'MSETEX') return request
  const at = find('PXAT', name === 'SET' ? 3 : 2 + 2 * Number(first))
  return at > 0 && isDue(at + 1)
    ? [name, ...request.slice(1, at), 'PX', left(at + 1), ...request.slice(at + 2)]
    : request
}

/**
 * An XADD for a stream that has gone on to `lastId`. It trims nothing, since the log has the length that the
 * stream had then, and not the client's limit.
 */
export function appended(request: Request, lastId: string): Request {
  let at = 2
  for (let words: number | undefined; (words = XADD_OPTIONS.get(upperCase(request[at] ?? '')));)
    at += words + Number(/^M/i.test(request[at]!) && /^[=~]$/.test(request[at + 1] ?? ''))
  const rank = (id: string): bigint => id.split('-').reduce((sum, part) => (sum << 64n) + BigInt(part), 0n)
  const [id = '', ...fields] = request.slice(at)
  return ['XADD', request[1]!, /^\d+-\d+$/.test(id) && rank(id) <= rank(lastId) ? '*' : id, ...fields]
}
