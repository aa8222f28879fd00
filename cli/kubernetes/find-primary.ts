/**
 * Asks the sentinels which server is the primary. Each pod starts in the role that they report; so a set
 * whose pods all start at once, with empty or old volumes, has one primary. (first-view.ts says which one
 * sentinels without state name.)
 *
 * One sentinel is not enough: it may have lost its volume, or may have been isolated while the others held an
 * election. In a majority, at least one knows the latest configuration, which has the highest epoch. Without
 * a majority there is no result, and a pod waits: guessing could create a second primary.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { lowerCase } from '../../shared/bytes/ascii.ts'
import { Conversation, type Peer } from '../../shared/io/net/conversation.ts'
import { hasOwnPrimary } from '../../shared/replication/sites.ts'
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

const ANSWER_WITHIN_MS = 1000
const RETRY_MS = 100
const REPORT_MS = 5000

/** The primary according to one sentinel. Rejects when it does not name one. */
export async function askSentinel(pod: Sentinels, sentinel: Peer): Promise<NamedPrimary> {
  const conversation = await Conversation.open(sentinel, ANSWER_WITHIN_MS, ['', pod.password], pod.secure)
  try {
    // Between the promotion and the end of a failover, this command returns the new primary, and SENTINEL
    // MASTER the old one.
    const address = await conversation.ask('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', pod.primaryName)
    if (address instanceof Error) throw address
    const fields = await conversation.ask('SENTINEL', 'MASTER', pod.primaryName)
    if (fields instanceof Error) throw fields
    if (!Array.isArray(fields)) throw new Error('it watches no such primary')
    const field = (name: string) => String(fields[fields.indexOf(name) + 1])
    // None is named while the active site is gone, and the standby's servers must start all the same.
    const [host, port] = Array.isArray(address) ? address : [field('ip'), field('port')]
    const siteRole = fields.includes('site-role') ? field('site-role') : null
    if (!Array.isArray(address) && hasOwnPrimary(siteRole)) throw new Error('it names no primary')
    return {
      host: String(host),
      port: Number(port),
      siteRole,
      epoch: Number(field('config-epoch')),
      flags: field('flags'),
      answeredMsAgo: Number(field('last-ok-ping-reply')),
    }
  } finally {
    conversation.close()
  }
}

/**
 * The replies of the sentinels if a majority replies, the latest configuration first; otherwise which did not
 * reply, and why.
 */
export async function askMajority(pod: Sentinels): Promise<NamedPrimary[] | string> {
  const answers = await Promise.allSettled(pod.sentinels.map(sentinel => askSentinel(pod, sentinel)))
  const named = answers.flatMap(answer => (answer.status === 'fulfilled' ? [answer.value] : []))
  if (named.length > pod.sentinels.length / 2) return named.sort((a, b) => b.epoch - a.epoch)
  const reasons = answers.flatMap((answer, at) =>
    answer.status === 'rejected' ? [`${pod.sentinels[at]!.host}: ${(answer.reason as Error).message}`] : [],
  )
  return `${named.length} of ${pod.sentinels.length} sentinels answer (${reasons.join('; ')})`
}

/** What the sentinels name, if they say that this site has no primary of its own; else null. */
export async function primaryAbroad(set: Sentinels): Promise<NamedPrimary | null> {
  const named = await askMajority(set)
  return typeof named === 'string' || hasOwnPrimary(named[0]!.siteRole) ? null : named[0]!
}

/**
 * Repeats the question until `decide` returns a result for a majority's replies; a text is the reason to
 * continue.
 */
async function askUntil<T>(
  pod: Pod,
  log: (text: string) => void,
  decide: (named: readonly NamedPrimary[]) => T | string,
): Promise<T> {
  let reportAt = Date.now() + REPORT_MS
  for (;;) {
    const named = await askMajority(pod)
    const decided = typeof named === 'string' ? named : decide(named)
    if (typeof decided !== 'string') return decided
    if (Date.now() >= reportAt) {
      log(`Waiting for the sentinels: ${decided}`)
      reportAt = Date.now() + REPORT_MS
    }
    await sleep(RETRY_MS)
  }
}

/** Returns the primary as soon as a majority of the sentinels replies. */
export function findPrimary(pod: Pod, log: (text: string) => void): Promise<NamedPrimary> {
  return askUntil(pod, log, ([latest]) => latest!)
}

/**
 * Whether this pod may serve as the primary: null, or the primary to follow instead. Call this when the
 * server already replies to PING.
 *
 * When a primary was killed and comes back, sentinels that are about to replace it may still name it, and the
 * writes that it accepted until then would be lost. So it waits until a majority has received a reply from
 * it, after which no election can begin without another silence, or until another server is named.
 */
export function confirmPrimary(pod: Pod, log: (text: string) => void): Promise<Peer | null> {
  const since = performance.now()
  return askUntil<Peer | null>(pod, log, named => {
    const latest = named[0]!
    if (!samePeer(latest, pod)) return latest
    const ageMs = performance.now() - since
    const content = named.filter(
      each => samePeer(each, pod) && each.flags === 'master' && each.answeredMsAgo < ageMs,
    )
    if (content.length > pod.sentinels.length / 2) return null
    return `${content.length} of ${pod.sentinels.length} see this pod as a primary in good order`
  })
}

/** Compares names without regard to case, and to the dot that may end a full name. */
export function samePeer(a: Peer, b: Peer): boolean {
  const name = ({ host }: Peer) => lowerCase(host).replace(/\.$/, '')
  return a.port === b.port && name(a) === name(b)
}
