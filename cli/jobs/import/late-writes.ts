/**
 * Finds writes behind the scan of a comparison, where the source's INFO does not count them. Notifications
 * also name the keys that expire, so only a key that now differs counts.
 */

import { attempt } from '../../core/errors/failure.ts'
import { until } from '../../core/operation/patience.ts'
import { Comparison } from './comparison.ts'
import { askForEcho, BY_TRACKING } from './feeds.ts'
import { countsWrites } from './passes.ts'
import type { Route } from './route.ts'

/** Ends a feed that is of no use for that. One that is stays: the token may have expired for a new one. */
export async function listenForWrites({ origin, portions, sourceInfos }: Route): Promise<void> {
  // A full source would evict keys for the notifications.
  if (portions.isFull || countsWrites(sourceInfos)) return origin.unfollow()
  if (origin.feed?.changes.failure === null && !origin.feed.changes.areComplete) return
  origin.unfollow()
  await attempt(origin.subscribe())
}

/** Since the last call; null if unknown. Keyspace notifications may be off, so they rule out none. */
export async function hasLateWrites(route: Route): Promise<boolean | null> {
  if (!route.origin.feed?.subscribers.length) return null
  const { name, changes, subscribers } = route.origin.feed
  changes.echoes = 0
  for (const link of subscribers) askForEcho(link, name)
  const underWay = async (): Promise<string | null> =>
    changes.echoes < subscribers.length && changes.failure === null ? 'notifications are under way' : null
  await attempt(until(underWay, { waitMs: subscribers[0]!.patienceMs }))
  const { wasFlushed, needsSweep } = changes
  changes.wasFlushed = changes.needsSweep = false
  if (wasFlushed) return true
  let keys: string[] = []
  while (changes.size > 0) keys = keys.concat(changes.take(Infinity)![1])
  const sides = keys.length > 0 ? [route.source, route.target] : []
  // Tracking does not name the database, which may be empty at the source by now.
  for (const db of new Set((await Promise.all(sides.map(side => route.databases(side)))).flat())) {
    if ((await route.source.whyNotDatabase(db)) !== null) continue
    for (let at = 0; at < keys.length; at += route.batchKeys) {
      const { faults } = await new Comparison(route, db).run(keys.slice(at, at + route.batchKeys))
      if (faults.size > 0) return true
    }
  }
  return name === BY_TRACKING && changes.echoes >= subscribers.length && !needsSweep ? false : null
}
