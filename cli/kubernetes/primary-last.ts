/**
 * `main.ts primary-last`, the chart's hook before an upgrade or a rollback. Kubernetes replaces the pods of a
 * StatefulSet from the highest number down, so the primary is last if it is pod 0. This moves the role there
 * by a planned failover, unless the pods stay. The hook runs at every upgrade, and at every sync of
 * Argo CD, so it compares the digest of the new pod template with that of the release in the cluster.
 *
 * No trouble of the release fails it, because the upgrade may be the repair. If the role stays where it is,
 * the primary hands over when its own pod is replaced.
 */

import { existsSync, readFileSync } from 'node:fs'
import type { Peer } from '../../shared/io/net/conversation.ts'
import { until } from '../core/operation/patience.ts'
import { ANSWER_MS, contact } from './contact.ts'
import { askMajority, primaryAbroad, samePeer } from './find-primary.ts'
import { peerOf, readSentinels, required, type Sentinels } from './pod.ts'
import { putInForce, stateAt } from './state/in-force.ts'
import { hasShards } from './state/state.ts'

/** A network policy may admit a new pod only after some seconds. */
const REACHED_WITHIN_MS = 5000
/** Longer than a sentinel waits for a promotion. */
const MOVED_WITHIN_MS = 10_000

/**
 * Returns the outcome, as a line for the log.
 * @throws to stop a rollback to the time before a move to shards, which no template can refuse
 */
export async function makePrimaryLast(env: NodeJS.ProcessEnv): Promise<string> {
  const state = await Promise.try(stateAt, env.HOLDFAST_STATE_FILE ?? '').catch(() => null)
  if (state !== null && (hasShards(state) || state.growth?.isSwitched))
    throw new Error(
      'the release has moved to shards, and cannot go back to sentinels. Helm takes no upgrade until you ' +
        'have run "helm rollback" with a revision that has cluster.enabled',
    )
  try {
    if (keepsServers(env)) return 'The servers are not replaced, so the primary stays where it is'
    if (state !== null) putInForce(env, state)
    const set = readSentinels(env)
    if (await primaryAbroad(set)) return 'This site is not the active one, so it has no primary to move'
    const last = peerOf(required(env, 'HOLDFAST_LAST_SERVER'), 'HOLDFAST_LAST_SERVER')
    if (!samePeer(await settledPrimary(set, null, REACHED_WITHIN_MS), last)) {
      await requestFailover(set, last)
      await settledPrimary(set, last, MOVED_WITHIN_MS)
    }
    return `The primary is ${last.host}, which is updated last`
  } catch (error) {
    return `The upgrade goes on, although the primary may not be last: ${(error as Error).message}`
  }
}

function keepsServers({ HOLDFAST_REVISION: next, HOLDFAST_REVISION_FILE: path }: NodeJS.ProcessEnv): boolean {
  return path !== undefined && existsSync(path) && readFileSync(path, 'utf8') === next
}

/** Waits until the sentinels agree on a healthy primary (`wanted`, unless null) and run no failover. */
function settledPrimary(set: Sentinels, wanted: Peer | null, waitMs: number): Promise<Peer> {
  const look = async (): Promise<Peer | string> => {
    const named = await askMajority(set)
    const primary = wanted ?? named[0]!
    if (named.every(each => samePeer(each, primary) && each.flags === 'master')) return primary
    return `the sentinels name ${named.map(({ host, flags }) => `${host} (${flags})`).join(', ')}`
  }
  return until(look, { waitMs, gaveUp: lack => lack })
}

/** Asks the sentinels in turn until one accepts; rejects with the last refusal. */
async function requestFailover(set: Sentinels, { host, port }: Peer): Promise<void> {
  for (const peer of set.sentinels) {
    try {
      using sentinel = await contact(set, 'sentinel', peer, ANSWER_MS.patient)
      await sentinel.ask('SENTINEL', 'FAILOVER', set.primaryName, 'TO', host, String(port))
      return
    } catch (error) {
      if (peer === set.sentinels.at(-1)) throw error
    }
  }
}
