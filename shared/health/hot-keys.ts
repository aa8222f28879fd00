/**
 * Which keys of a HOTKEYS session are hot. Some key always heads its lists, and each of two equal keys has
 * half of the traffic. So a hot key must stand out from the others, by more than chance explains.
 */
import { type HotKey, heaviest } from './examination.ts'
import { parsePairs } from './fields.ts'

/** The fields of HOTKEYS GET; none before the first session. */
export type HotSession = ReadonlyMap<unknown, unknown>

/** Up to `keys` stand out, if each has this share, and so many `times` as much as the next after them. */
const LEAD = { keys: 5, share: 0.1, times: 3 }
/** Without this share for other keys, several leaders are simply all the keys in use. */
const REST_SHARE = 0.1
/** What must have been counted for a key: more than one pause, or one large value, amounts to. */
const EVIDENCE = { calls: 40, usec: 50_000, bytes: 16 * 2 ** 20, bytesWithoutCalls: 4096 }

interface Ranking {
  readonly counts: ReadonlyMap<string, number>
  readonly total: number
}

export function hotKeysOf(session: HotSession): HotKey[] {
  const ranking = (list: string, total: string, ratio = Number(session.get('sample-ratio'))): Ranking => {
    const counts = new Map(Object.entries(parsePairs(session.get(list))).map(([key, n]) => [key, Number(n)]))
    const listed = counts.values().reduce((sum, n) => sum + n, 0)
    return { counts, total: Math.max(1, listed, Number(session.get(total)) / ratio || 0) }
  }
  const calls = session.has('by-calls') ? ranking('by-calls', 'total-calls', 1) : null
  const time = ranking('by-cpu-time-us', 'all-commands-all-slots-us')
  const traffic = ranking('by-net-bytes', 'net-bytes-all-commands-all-slots')
  const hot = new Set([
    ...(calls === null ? [] : leaders(calls, EVIDENCE.calls)),
    ...leaders(time, EVIDENCE.usec),
    ...leaders(traffic, calls === null ? EVIDENCE.bytesWithoutCalls : EVIDENCE.bytes),
  ])
  return [...hot].map(key => {
    const shareIn = ({ counts, total }: Ranking): number => (counts.get(key) ?? 0) / total
    return {
      key,
      callShare: calls && shareIn(calls),
      timeShare: shareIn(time),
      trafficShare: shareIn(traffic),
    }
  })
}

function leaders({ counts, total }: Ranking, least: number): string[] {
  const ranked = heaviest(counts, ([, n]) => n)
  let rest = total
  let leading = 0
  for (const [at, [, n]] of ranked.slice(0, LEAD.keys).entries()) {
    rest -= n
    if (n < Math.max(least, LEAD.share * total) || (at > 0 && rest < REST_SHARE * total)) break
    if (n >= LEAD.times * (ranked[at + 1]?.[1] ?? 0)) leading = at + 1
  }
  return ranked.slice(0, leading).map(([key]) => key)
}
