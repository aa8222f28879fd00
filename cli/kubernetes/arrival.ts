/**
 * Keeps a new pod unready until the others can find it at its new address. A rolling update or a drain that
 * went on meanwhile would leave the sentinels without a majority, or the primary without a replica to hand
 * over to. A StatefulSet's `minReadySeconds` cannot prevent that: before Kubernetes 1.34 it has no effect on
 * pods that start in parallel, and 1.37 deletes all pods at once that are still within it.
 *
 * The waits are bounded, because a sentinel may be down, and a primary never waits.
 */

import { subscribe } from 'node:diagnostics_channel'
import { Resolver } from 'node:dns/promises'
import { isIPv6 } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { addressIn, parsePairs, parseRows } from '../../shared/health/fields.ts'
import type { Peer } from '../../shared/io/net/conversation.ts'
import { SERVING_CHANNEL, type ServingNews } from '../../shared/io/process/serving-news.ts'
import { ANSWER_MS, contact } from './contact.ts'
import type { Endpoints } from './endpoints.ts'
import { samePeer } from './find-primary.ts'
import type { Pod } from './pod.ts'
import { addressesOfPod } from './pod-names.ts'

const LOOK_EVERY_MS = 250
/** The cluster's DNS has a change of the endpoints this long after a pod. */
const DNS_FOLLOWS_MS = 1000
/** Each name server has its own cache, and their Service gives each query to any of them. */
const QUERIES = 8

/** The subcommand of SENTINEL that lists pods of this kind. */
type Listing = 'REPLICAS' | 'SENTINELS'

/** Call it before the server or the sentinel starts; it goes on in the background. */
export async function awaitArrival(
  pod: Pod,
  listing: Listing,
  withinMs: number,
  log: (text: string) => void,
): Promise<void> {
  const since = performance.now()
  let missing = withinMs > 0 ? pod.sentinels.filter(sentinel => !samePeer(sentinel, pod)) : []
  const names = () => missing.map(({ host }) => host).join(', ')
  subscribe(SERVING_CHANNEL, message => {
    const news = message as ServingNews
    if (missing.length > 0 && news.role !== 'master') news.objection = `not found yet by ${names()}`
  })
  while (missing.length > 0 && performance.now() - since < withinMs) {
    await sleep(LOOK_EVERY_MS, undefined, { ref: false })
    const found = await Promise.all(
      missing.map(each => hasFound(pod, each, listing, since).catch(() => false)),
    )
    missing = missing.filter((_, at) => !found[at])
  }
  if (missing.length > 0) log(`This pod waits no longer to be found by ${names()}`)
  missing = []
}

/**
 * An application has looked this pod up, the pod is replaced, and the primary hands over to it: the
 * application is told the name, and gets the former address from a cache. So a replica is not ready while the
 * cluster's DNS has another answer than the API. Asking too early would put a miss into that cache; without
 * the API nothing tells when it is late enough, and the wait is not cut short.
 */
export async function awaitNewName(
  host: string,
  endpoints: Endpoints | null,
  withinMs: number,
): Promise<void> {
  const until = performance.now() + withinMs
  let isKnown = false
  const waits = (): boolean => !isKnown && performance.now() < until
  subscribe(SERVING_CHANNEL, message => {
    const news = message as ServingNews
    if (news.role !== 'master' && waits()) news.objection ??= "the cluster's DNS may not have its address yet"
  })
  const address = process.env.POD_IP ?? ''
  while (endpoints !== null && waits()) {
    const isListed = addressesOfPod(endpoints, host)?.includes(address) ?? false
    await sleep(isListed ? DNS_FOLLOWS_MS : LOOK_EVERY_MS, undefined, { ref: false })
    const answers = Array.from({ length: QUERIES }, async () => isListed && isOnlyAddress(host, address))
    isKnown = (await Promise.all(answers)).every(Boolean)
  }
}

/** Asks the name server itself: `lookup` would find a pod's own name in its /etc/hosts. */
async function isOnlyAddress(host: string, address: string): Promise<boolean> {
  const resolver = new Resolver({ timeout: ANSWER_MS.quick, tries: 1 })
  const answer = isIPv6(address) ? resolver.resolve6(host) : resolver.resolve4(host)
  const found = await answer.catch(() => [])
  return found.length === 1 && found[0] === address
}

/** Whether the sentinel has had a reply from this pod since then, or names it as the primary. */
async function hasFound(pod: Pod, peer: Peer, listing: Listing, since: number): Promise<boolean> {
  using sentinel = await contact(pod, 'sentinel', peer)
  const ageMs = performance.now() - since
  const listed = parseRows(await sentinel.ask('SENTINEL', listing, pod.primaryName))
  const primary = parsePairs(await sentinel.ask('SENTINEL', 'MASTER', pod.primaryName))
  return [...listed, primary]
    .filter(row => samePeer(addressIn(row), pod))
    .some(row => !/down|disconnected/.test(row.flags!) && Number(row['last-ok-ping-reply']) < ageMs)
}
