/* Restores from a simulated store with the code of `holdfast restore`, into a server that only the test reads. */

import { LATEST } from '../../../cli/core/flags/times.ts'
import { lastAccident, momentBefore } from '../../../cli/jobs/backups/flushes.ts'
import { momentAt } from '../../../cli/jobs/backups/moment.ts'
import { Owners } from '../../../cli/jobs/backups/owners.ts'
import { rebuild } from '../../../cli/jobs/backups/rebuild.ts'
import { scratchEngine } from '../../../cli/jobs/backups/scratch-server.ts'
import { ShardHistory } from '../../../cli/jobs/backups/shard-history.ts'
import { AofLoader } from '../../../server/persistence/aof/aof-loader.ts'
import { EPOCH_MS } from '../world/host.ts'
import type { World } from '../world/world.ts'

/** `atMs` and the result's `fromMs`, the time of the earliest point, are virtual. */
export async function restored(
  world: World,
  atMs = LATEST,
  {
    beforeFlush = false,
    isPartial = false,
    timeline = '',
    folder = '',
    db = undefined,
    heads = [],
    store = world.store.forTools,
  } = {},
) {
  const own = (await Owners.of(store)).withFolder(folder)
  const histories = await ShardHistory.allIn(store, own?.folders)
  if (timeline) await histories[0].prefer(timeline, EPOCH_MS + atMs)
  for (const head of heads) for (const each of histories) await each.prefer(head.timeline, head.restorableMs)
  const untilMs = EPOCH_MS + Math.floor(atMs)
  const moment = await (beforeFlush
    ? momentBefore(histories, (await lastAccident(histories, untilMs, true, db)).rounds.at(-1))
    : momentAt(histories, untilMs))
  const engine = scratchEngine({})
  const loader = new AofLoader(engine)
  const sink = (chunk: Uint8Array, length: number) => loader.push(chunk, 0, length)
  const rebuilt = await rebuild(moment, { sink, filter: null, isPartial, mayBypass: true, quiet: true })
  loader.finish()
  const fromMs = Math.min(...rebuilt.points.map(({ timeMs }) => timeMs)) - EPOCH_MS
  return { ...rebuilt, server: engine.server, fromMs }
}
