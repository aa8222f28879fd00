/** What a change does to the proxies. They are listed without waiting, and only the sentinels hear them. */
import type { DeploymentMember } from '../../shared/replication/deployment.ts'
import { knownProxies } from './listing.ts'
import type { Look } from './look.ts'
import type { Step } from './steps.ts'
import { entryOf, nameOf, type Venue } from './venue.ts'

type Members = readonly DeploymentMember[]

/** A proxy that runs leaves only when those that come are ready. Returns what is missing, or null. */
export async function lackOfRelief(
  venue: Venue,
  now: Look,
  { act, member }: Step,
  coming: Members,
): Promise<string | null> {
  if (act !== 'remove' || member.kind !== 'proxy') return null
  const known = await knownProxies(venue, now)
  if (entryOf(known, member)?.state === 'down') return null
  const awaited = coming.find(proxy => !['ok', 'drained'].includes(entryOf(known, proxy)?.state ?? ''))
  return awaited === undefined
    ? null
    : `${nameOf(member)} stays until the sentinels hear that ${nameOf(awaited)} is ready`
}

export async function leavesNoProxy(
  venue: Venue,
  now: Look,
  steps: readonly Step[],
  wanted: Members,
): Promise<boolean> {
  const acts = steps.filter(({ member }) => member.kind === 'proxy').map(({ act }) => act)
  if (!acts.includes('remove') && !acts.includes('drain')) return false
  const running = (await knownProxies(venue, now)).filter(({ state }) => state !== 'down')
  return !wanted.some(member => !member.drained && entryOf(running, member))
}
