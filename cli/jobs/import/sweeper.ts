/**
 * Looks for the changes whose keys no feed names. It only adds names to the changes, and so cannot overtake a
 * copy. The verdict does not rest on it, so without a reason to hurry it is very slow.
 */

import type { Info } from '../../core/connect/info.ts'
import { nowMs, sleep } from '../../core/io/ports.ts'
import { QUIET_MS } from './backlog.ts'
import { isDraft } from './builder.ts'
import type { Changes } from './changes.ts'
import { Comparison } from './comparison.ts'
import { findStrays, walk, wasWritten } from './passes.ts'
import type { Route } from './route.ts'

const POLL_MS = 100
/** The pace of a search without a reason. */
export const SLOW = { commandsPerSecond: 25, bytesPerSecond: 8192, keys: 10 }
/** Between those; it doubles whenever one has found nothing. */
const PAUSE_MS = { first: 5000, most: 3_600_000 }
/** After a search at full speed, the source rests for so many times as long as that took. */
const REST = 10

export class Sweeper {
  private readonly route: Route
  private readonly changes: Changes
  private readonly signal: AbortSignal
  /** From before the last search. */
  private infos: Info[]
  private pauseMs = PAUSE_MS.first

  constructor(route: Route, changes: Changes, signal: AbortSignal) {
    this.route = route
    this.changes = changes
    this.signal = signal
    this.infos = route.sourceInfos
  }

  async run(): Promise<void> {
    while (!this.signal.aborted) {
      await this.rest(this.changes.areComplete ? Infinity : this.pauseMs)
      if (!this.signal.aborted) await (this.hasReason ? this.hurry() : this.search())
    }
  }

  private get hasReason(): boolean {
    return this.changes.needsSweep || this.changes.wasFlushed
  }

  private async hurry(): Promise<void> {
    const { route, changes, signal } = this
    const [start, compares] = [nowMs(), changes.needsSweep]
    changes.needsSweep = changes.wasFlushed = false
    changes.needsDefinitions = true
    if (!route.flags.merge) await findStrays(route, { signal }, (db, keys) => this.note(db, keys))
    if (compares)
      await walk(route, route.source, { signal }, async (db, keys) =>
        this.note(db, (await new Comparison(route, db).run(keys)).faults.keys()),
      )
    const end = start + (1 + REST) * (nowMs() - start)
    await this.until(() => nowMs() > end)
  }

  private async search(): Promise<void> {
    const { route, changes, infos } = this
    const { source } = route
    this.infos = await source.infos('persistence')
    if (wasWritten(infos, this.infos) === false) return
    this.pauseMs = Math.min(2 * this.pauseMs, PAUSE_MS.most)
    changes.needsDefinitions = true
    const ended = new AbortController()
    let paid = source.traffic
    const rest = async (): Promise<void> => {
      const { commands, receivedBytes } = source.traffic
      const seconds = Math.max(
        (commands - paid.commands) / SLOW.commandsPerSecond,
        (receivedBytes - paid.receivedBytes) / SLOW.bytesPerSecond,
      )
      await this.rest(1000 * seconds)
      paid = source.traffic
      if (this.hasReason || this.signal.aborted) ended.abort()
    }
    const manner = { signal: ended.signal, slowly: { keys: SLOW.keys, rest } }
    if (!route.flags.merge)
      await findStrays(route, manner, (db, keys) => {
        // So many keys go only in a flush or by SWAPDB.
        if (keys.filter(key => !isDraft(key)).length >= SLOW.keys) changes.needsSweep = true
        return this.note(db, keys)
      })
    await walk(route, source, manner, async (db, keys) => {
      const comparison = new Comparison(route, db)
      await comparison.runSmall(keys)
      await this.note(db, comparison.faults.keys())
    })
  }

  private async note(db: number, keys: Iterable<string>): Promise<void> {
    await this.until(() => !this.changes.isCrowded)
    for (const key of keys) {
      if (isDraft(key)) continue
      this.changes.add(db, key)
      this.pauseMs = PAUSE_MS.first
    }
  }

  /** And then for as long as clients write. */
  private rest(ms: number): Promise<void> {
    const end = nowMs() + ms
    return this.until(() => this.hasReason || nowMs() > Math.max(end, this.changes.lastWriteMs + QUIET_MS))
  }

  private async until(isOver: () => boolean): Promise<void> {
    while (!this.signal.aborted && !isOver()) await sleep(POLL_MS)
  }
}
