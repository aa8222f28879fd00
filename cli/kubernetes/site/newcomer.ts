/**
 * Keeps clients away from a release that is to become a standby. It is founded as an ordinary deployment
 * first, and a write that it confirmed then would never reach the active site, and prevent the pairing.
 */
import { subscribe } from 'node:diagnostics_channel'
import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Peer } from '../../../shared/io/net/conversation.ts'
import { SERVING_CHANNEL, type ServingNews } from '../../../shared/io/process/serving-news.ts'
import { infoOf } from '../contact.ts'
import { askSentinel } from '../find-primary.ts'
import { readSentinels } from '../pod.ts'

const LOOK_EVERY_MS = 500
const WAITING = 'this release is not the standby yet; the log of its first server says why'

/** `site.standbyOf`, or ''. StatefulSets get it in a file, because they replace no pod that is not ready. */
export function standbyOf(env: NodeJS.ProcessEnv): string {
  if (!env.HOLDFAST_SERVERS_FILE) return env.HOLDFAST_STANDBY_OF ?? ''
  const path = join(dirname(env.HOLDFAST_SERVERS_FILE), 'standby-of')
  return existsSync(path) ? readFileSync(path, 'utf8') : ''
}

/**
 * The pod is not ready until this resolves.
 * @param server this pod, if it is a server
 */
export async function awaitPairing(
  env: NodeJS.ProcessEnv,
  server: Peer | null,
  log: (text: string) => void,
): Promise<void> {
  let waits = standbyOf(env) !== ''
  if (!waits) return
  log('site.standbyOf is set, so this pod gets clients once it sees that the sites are paired')
  subscribe(SERVING_CHANNEL, news => {
    if (waits) (news as ServingNews).objection = WAITING
  })
  const look = async () => standbyOf(env) === '' || (server ? mayServe(env, server) : mayLead(env))
  while (!(await look().catch(() => false))) await sleep(LOOK_EVERY_MS)
  waits = false
}

/** A release with keys of its own can never be paired, and a mistaken value must not stop it. */
async function mayServe(env: NodeJS.ProcessEnv, server: Peer): Promise<boolean> {
  const { site, keys } = await infoOf(readSentinels(env), server)
  return site === null ? keys > 0 : site.role !== 'standby' || site.hasData
}

/** Whether clients may be led to the primary that the sentinels name. */
async function mayLead(env: NodeJS.ProcessEnv): Promise<boolean> {
  const set = readSentinels(env)
  const named = await Promise.any(set.sentinels.map(each => askSentinel(set, each)))
  return named.siteRole !== null || mayServe(env, named)
}
