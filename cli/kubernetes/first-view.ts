/**
 * Finds the primary for a sentinel that has no state. Its configuration names the first pod, which is right
 * only for a new set: later that pod may have old data, or none, and the others would copy it.
 */

import type { Peer } from '../../shared/io/net/conversation.ts'
import { hasOwnPrimary } from '../../shared/replication/sites.ts'
import { until } from '../core/operation/patience.ts'
import { askSentinel, samePeer } from './find-primary.ts'
import { askServer, isAbroad, isOutside, type LastPrimary, RUNNING } from './last-primary.ts'
import type { Pod } from './pod.ts'

const RETRY_MS = 200
/** How long to wait for all servers, of which any may have the latest note; longer than names are cached. */
const PATIENCE_MS = 60_000

/** Asks the servers and the other sentinels until the primary is known; null: the set is new. */
export function firstPrimary(
  pod: Pod,
  servers: readonly Peer[],
  log: (text: string) => void,
): Promise<Peer | null> {
  const others = pod.sentinels.filter(sentinel => !samePeer(sentinel, pod))
  // The sentinel of a standby begins with any server of its own site, and learns the rest from them.
  const first = servers[0]!
  const atHome = (answer: LastPrimary | null): LastPrimary | null =>
    answer?.since === RUNNING && isAbroad(answer.primary, first) ? { ...answer, primary: first } : answer
  const startedAt = performance.now()
  const look = async (): Promise<Peer | null | string> => {
    const answers = await Promise.all(servers.map(server => askServer(pod, server)))
    // Asked last, so that a sentinel that has just decided is followed.
    const named = await Promise.all(others.map(other => askSentinel(pod, other).catch(() => null)))
    const [latest] = named.filter(each => each !== null).sort((a, b) => b.epoch - a.epoch)
    if (latest !== undefined) return hasOwnPrimary(latest.siteRole) ? latest : first
    const chosen =
      chooseAmongAdopted(answers, servers) ??
      choosePrimary(answers.map(atHome), performance.now() - startedAt)
    const silent = servers.filter((_, at) => answers[at] === null).map(({ host }) => host)
    return chosen === 'wait' ? `servers have to report which was the primary: ${silent.join(', ')}` : chosen
  }
  return until(look, { waitMs: Number.POSITIVE_INFINITY, pollMs: RETRY_MS, tell: log })
}

/**
 * For volumes of another release (adoption.ts), whose notes name its pods: the server with the number of the
 * last primary, or the one with the latest note if that volume is missing. All must answer, because no sync
 * set would correct the choice. Null for other volumes.
 */
export function chooseAmongAdopted(
  answers: readonly (LastPrimary | null)[],
  servers: readonly Peer[],
): Peer | 'wait' | null {
  const [latest] = answers.filter(answer => answer !== null).sort((a, b) => b.since - a.since)
  if (latest === undefined || latest.since === RUNNING || !isAbroad(latest.primary, servers[0]!)) return null
  if (answers.includes(null)) return 'wait'
  const numberOf = ({ host }: Peer): string | undefined => /\d+(?=\.)/.exec(host)?.[0]
  const at = servers.findIndex(server => numberOf(server) === numberOf(latest.primary!))
  return servers[answers[at]?.primary ? at : answers.indexOf(latest)]!
}

/**
 * The primary that most running servers name, else the one in the latest note; null: the set is new.
 * @param answers one for each server; null if it is silent
 */
export function choosePrimary(
  answers: readonly (LastPrimary | null)[],
  waitedMs: number,
): Peer | null | 'wait' {
  const all = answers.filter(answer => answer !== null)
  // A release that follows an outside server has no primary until its takeover has begun.
  const heard = all.map(each => (isOutside(each.primary) ? { primary: null, since: 0 } : each))
  if (all.some(each => isOutside(each.primary)) && heard.every(each => each.primary === null)) return 'wait'
  const running = heard.filter(({ since }) => since === RUNNING)
  const votes = ({ primary }: LastPrimary) =>
    primary === null ? 0 : running.filter(other => samePeer(other.primary!, primary)).length
  const [best] = heard.toSorted((a, b) => b.since - a.since || votes(b) - votes(a))
  if (best === undefined) return 'wait'
  const half = answers.length / 2
  if (heard.length === answers.length || votes(best) > half) return best.primary
  return waitedMs >= PATIENCE_MS && (heard.length > half || running.length > 0) ? best.primary : 'wait'
}
