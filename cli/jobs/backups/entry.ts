/** Where the tools begin that need all keys of a target. */

import { parsePairs } from '../../../shared/health/fields.ts'
import { Session } from '../../core/connect/session.ts'
import type { Target } from '../../core/connect/target.ts'
import { type Located, locate } from '../../core/deployment/locate.ts'
import { NotASentinel } from '../../core/deployment/seeds.ts'
import { BeforeShards, reachPrimary } from '../../core/deployment/shard-proxies.ts'
import { attempt } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'

/** Like `locate`, but the target may also be the proxy of a cluster, or nodes of which some are down. */
export async function locateEntry(target: Target): Promise<Located> {
  const located = await attempt(locate(target))
  if (!(located instanceof Mistake)) return located
  if (located instanceof BeforeShards)
    return reachPrimary(located, target, async ({ address }) => ({ address, through: null }))
  const named = located instanceof NotASentinel && !target.sentinels ? target.addresses : []
  for (const address of named) {
    const hello = await attempt(Session.with(address, 'server', target, each => each.request(['HELLO'])))
    if (parsePairs(hello).mode === 'cluster') return { address, through: null }
  }
  throw located
}
