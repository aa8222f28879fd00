/** The last moment of a shard that can be restored, as one server sees it, and what it reports of that. */
import type { Server } from '../engine/server.ts'
import type { Turns } from '../scheduler/turns.ts'
import type { HeldLog } from './held-log.ts'
import type { Marker } from './marker.ts'
import { demandedMs, ownRetention } from './reach.ts'
import type { BackupStatus, Upkeep } from './status.ts'

interface Facts {
  /** The offset up to which the held log is in the store, or null. */
  readonly archived: number | null
  readonly snapshotMs: number
  readonly upkeep: Upkeep
  /** When another site was last the active one, or 0. */
  readonly restedMs: number
}

export class Restorable {
  /** The store has all writes up to this wall-clock time; 0 if we know of no such time. */
  private untilMs = 0
  private lastClockMs = 0
  private readonly server: Server
  private readonly turns: Turns
  private readonly held: HeldLog
  private readonly marker: Marker

  constructor(server: Server, turns: Turns, held: HeldLog, marker: Marker) {
    this.server = server
    this.turns = turns
    this.held = held
    this.marker = marker
  }

  private get nowMs(): number {
    return Math.floor(this.server.keyspace.state.now)
  }

  /** The time of the last mark that a replica has in its own history, or 0. */
  private get copiedMs(): number {
    return Math.max(0, ...this.marker.copies.times(this.turns.nowMs()))
  }

  /**
   * If the clock was set back, this moves our times back with it. Otherwise they would lie in the future, and
   * claim that the store has writes which are yet to be made.
   */
  followClock(): void {
    const backMs = this.lastClockMs - this.nowMs
    this.lastClockMs = this.nowMs
    if (backMs <= 0) return
    this.untilMs = Math.max(0, this.untilMs - backMs)
    this.held.setClockBack(backMs)
  }

  advance(archived: Facts['archived']): void {
    const { copiedMs, held, nowMs } = this
    const isCopied = copiedMs > 0 && copiedMs === held.last?.timeMs && held.isMarked
    this.untilMs = Math.max(this.untilMs, isCopied ? nowMs : Math.min(copiedMs, nowMs))
    if (archived === null) return
    if (held.markAfter(archived) !== undefined)
      this.untilMs = Math.max(this.untilMs, held.markAfter(archived - 1)!.localMs)
    else this.untilMs = held.isMarked ? nowMs : Math.max(this.untilMs, held.last!.localMs)
  }

  forget(): void {
    this.untilMs = 0
  }

  status({ archived, snapshotMs, upkeep, restedMs }: Facts): NonNullable<BackupStatus['shard']> {
    const { nowMs, server, untilMs } = this
    const { appointment, tenure } = this.marker
    const copiedTimeline = tenure !== null && this.copiedMs > tenure.sinceMs ? tenure.timeline : null
    return {
      archiver: appointment.replica?.name ?? null,
      restorableMs: untilMs,
      ageMs: Math.max(0, nowMs - (untilMs || (tenure?.sinceMs ?? (restedMs || server.startedAt)))),
      timeline: (archived !== null && this.held.markAfter(archived - 1)?.timeline) || copiedTimeline,
      snapshotMs,
      windowMs: upkeep.fromMs === 0 ? null : Math.max(0, nowMs - upkeep.fromMs),
      retentionMs: 1000 * ownRetention(server.store),
      isShort: upkeep.cutMs > Math.max(0, nowMs - demandedMs(server.store)),
    }
  }
}
