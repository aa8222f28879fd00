/**
 * Resolves the names of this release's pods from the Kubernetes API.
 *
 * Pods look for each other while some do not exist yet. The cluster's DNS would remember each miss, and each
 * former address, for 30 s in CoreDNS, and would give them to applications too. So DNS is asked only while
 * the API is not available.
 */
import { subscribe } from 'node:diagnostics_channel'
import { setTimeout as sleep } from 'node:timers/promises'
import { lowerCase } from '../../shared/bytes/ascii.ts'
import { NAME_CHANNEL, type NameNews } from '../../shared/io/net/look-up.ts'
import { type Endpoints, endpointsOfPod } from './endpoints.ts'

/** How long after its start a process waits for the API's first answer. */
const FIRST_ANSWER_MS = 5000

export function resolvePodNames(endpoints: Endpoints): void {
  const asked = Promise.race([endpoints.asked, sleep(FIRST_ANSWER_MS, undefined, { ref: false })])
  subscribe(NAME_CHANNEL, message => {
    const news = message as NameNews
    const name = lowerCase(news.name).replace(/\.$/, '')
    if (endpoints.services.includes(serviceOf(name)))
      news.addresses = asked.then(() => addressesOfPod(endpoints, name))
  })
}

/**
 * Null if the API does not tell. A pod may be listed twice for a moment, once as it was before its deletion.
 */
export function addressesOfPod(endpoints: Endpoints, name: string): string[] | null {
  const own = endpointsOfPod(endpoints, serviceOf(name), name)
  own?.sort((a, b) => Number(a.isTerminating) - Number(b.isTerminating))
  return own?.map(({ address }) => address) ?? null
}

/** The headless Service in the name of a pod. */
export function serviceOf(name: string): string {
  return name.slice(name.indexOf('.') + 1)
}
