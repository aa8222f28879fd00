/**
 * Asks the sentinels which server is the primary. Each pod starts in the role that they report; so a set
 * whose pods all start at once, with empty or old volumes, has one primary. (first-view.ts says which one
 * sentinels without state name.)
 *
 * One sentinel is not enough: it may have lost its volume, or may have been isolated while the others held an
 * election. In a majority, at least one knows the latest configuration, which has the highest epoch. Without
 * a majority there is no result, and a pod waits: guessing could create a second primary.
 */

import { lowerCase } from '../../shared/bytes/ascii.ts'
import { addressIn, parsePairs } from '../../shared/health/fields.ts'
import type { Peer } from '../../shared/io/net/conversation.ts'
import { hasOwnPrimary } from '../../shared/replication/sites.ts'
import { attempt } from '../core/errors/failure.ts'
import { Mistake } from '../core/errors/mistake.ts'
import { until } from '../core/operation/patience.ts'
import { contact } from './contact.ts'
import type { Pod, Sentinels } from './pod.ts'

export interface NamedPrimary extends Peer {
  readonly epoch: number
  /** As in SENTINEL MASTER: `master`, possibly with `s_down`, `failover_in_progress` and others. */
  readonly flags: string
  /** Time since the primary last replied to this sentinel, ms. */
  readonly answeredMsAgo: number
  /** Null without a second site. If ours has no primary, the address is some server's of the other. */
  readonly siteRole: string | null
}

const FOREVER = { waitMs: Number.POSITIVE_INFINITY, pollMs: 100 }

/** The primary according to one sentinel. Rejects when it does not name one. */
export async function askSentinel(set: Sentinels, peer: Peer): Promise<NamedPrimary> {
  using sentinel = await contact(set, 'sentinel', peer)
  // Between the promotion and the end of a failover, this command returns the new primary, and SENTINEL
  // MASTER the old one.
  const address = await sentinel.ask('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', set.primaryName)
  const row = parsePairs(await sentinel.ask('SENTINEL', 'MASTER', set.primaryName))
  const siteRole = row['site-role'] ?? null
  // None is named while the active site is gone, and the standby's servers must start all the same.
  if (!Array.isArray(address) && hasOwnPrimary(siteRole)) throw new Mistake(`${peer.host} names no primary`)
  return {
    ...(Array.isArray(address) ? { host: String(address[0]), port: Number(address[1]) } : addressIn(row)),
    siteRole,
    epoch: Number(row['config-epoch']),
    flags: row.flags ?? '',
    answeredMsAgo: Number(row['last-ok-ping-reply']),
  }
}

/** The replies of the sentinels, the latest configuration first. Rejects unless a majority replies. */
export async function askMajority(set: Sentinels): Promise<NamedPrimary[]> {
  const answers = await Promise.allSettled(set.sentinels.map(sentinel => askSentinel(set, sentinel)))
  const named = answers.flatMap(answer => (answer.status === 'fulfilled' ? [answer.value] : []))
  if (named.length > answers.length / 2) return named.sort((a, b) => b.epoch - a.epoch)
  const reasons = answers.flatMap(answer => (answer.status === 'rejected' ? [answer.reason.message] : []))
  throw new Mistake(`${named.length} of ${answers.length} sentinels answer (${reasons.join('; ')})`)
}

/** What the sentinels name, if they say that this site has no primary of its own; else null. */
export async function primaryAbroad(set: Sentinels): Promise<NamedPrimary | null> {
  const named = await attempt(askMajority(set))
  return named instanceof Mistake || hasOwnPrimary(named[0]!.siteRole) ? null : named[0]!
}

/** Returns the primary as soon as a majority of the sentinels replies. */
export function findPrimary(pod: Pod, tell: (text: string) => void): Promise<NamedPrimary> {
  return until(async () => (await askMajority(pod))[0]!, { ...FOREVER, tell })
}

/**
 * Whether this pod may serve as the primary: null, or the primary to follow instead. Call this when the
 * server already replies to PING.
 *
 * When a primary was killed and comes back, sentinels that are about to replace it may still name it, and the
 * writes that it accepted until then would be lost. So it waits until a majority has received a reply from
 * it, after which no election can begin without another silence, or until another server is named.
 */
export function confirmPrimary(pod: Pod, tell: (text: string) => void): Promise<Peer | null> {
  const since = performance.now()
  const look = async (): Promise<Peer | null | string> => {
    const named = await askMajority(pod)
    const latest = named[0]!
    if (!samePeer(latest, pod)) return latest
    const ageMs = performance.now() - since
    const content = named.filter(
      each => samePeer(each, pod) && each.flags === 'master' && each.answeredMsAgo < ageMs,
    )
    if (content.length > pod.sentinels.length / 2) return null
    return `${content.length} of ${pod.sentinels.length} sentinels see this pod as a primary in good order`
  }
  return until(look, { ...FOREVER, tell })
}

/** Compares names without regard to case, and to the dot that may end a full name. */
export function samePeer(a: Peer, b: Peer): boolean {
  const name = ({ host }: Peer) => lowerCase(host).replace(/\.$/, '')
  return a.port === b.port && name(a) === name(b)
}
