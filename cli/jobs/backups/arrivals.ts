/**
 * Finds the keys that a shard gave away just before its history begins. If the target's clock is ahead, or
 * its last mark is older, they are not at the target's point either, but only in the log that follows it.
 * Each is taken as it arrives there, before a client can change it.
 */
import { readClaim } from '../../../server/backup/slot-claim.ts'
import { listMarkers } from '../../../server/cluster/migration/marker.ts'
import type { Server } from '../../../server/engine/server.ts'
import type { Database } from '../../../server/keyspace/database.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { Witness } from './replay.ts'
import { type Arrival, Copier, type SlotMerge, slotOf } from './slot-merge.ts'

/** Watches the log of one shard run past its point. */
export class Arrivals implements Witness {
  private readonly merge: SlotMerge
  private readonly server: Server
  private readonly copier: Copier
  private readonly pointMs: number
  /** By slot, until this shard has all its keys. */
  private readonly awaited = new Map<number, Arrival>()
  private nowMs = 0

  constructor(merge: SlotMerge, server: Server, pointMs: number) {
    this.merge = merge
    this.server = server
    this.copier = new Copier(server)
    this.pointMs = pointMs
    for (const slot of merge.unseen) {
      const arrival: Arrival = { completeMs: Number.POSITIVE_INFINITY, copies: [] }
      this.awaited.set(slot, arrival)
      merge.slots[slot]!.arrivals.push(arrival)
    }
    server.metadata.listen('migration', () => this.takeImports())
    server.metadata.listen('backup-slots', () => this.takeClaim())
  }

  interval(_fromMs: number, untilMs: number): void {
    this.nowMs = untilMs
  }

  restored(db: Database, args: Args): void {
    if (this.nowMs > this.pointMs && db.peek(args, 1) !== 0) this.takeKey(db)
  }

  /** An atomic import has all keys when its marker says so. */
  private takeImports(): void {
    if (this.nowMs <= this.pointMs) return
    const markers = listMarkers(this.server.metadata).filter(({ commit }) => commit?.state === 'taken')
    const taken = new Set(markers.flatMap(({ slots }) => slots)).intersection(this.awaited)
    if (taken.size === 0) return
    for (const slot of taken) this.awaited.get(slot)!.copies.length = 0
    for (const db of this.server.keyspace.databases) {
      db.table.each(ref => {
        db.records.load(ref)
        if (taken.has(slotOf(db))) this.takeKey(db)
      })
    }
    for (const slot of taken) this.complete(slot)
  }

  private takeClaim(): void {
    if (this.nowMs <= this.pointMs) return
    const claim = readClaim(this.server.metadata)
    for (const slot of this.awaited.keys()) if (claim[slot] === 'owned') this.complete(slot)
  }

  /** The key whose record is loaded. Any copy from before the points outranks it. */
  private takeKey(db: Database): void {
    const slot = slotOf(db)
    if (this.merge.matches(db)) this.awaited.get(slot)?.copies.push(this.copier.copy(db, slot, 0))
  }

  private complete(slot: number): void {
    this.awaited.get(slot)!.completeMs = this.nowMs
    this.awaited.delete(slot)
  }
}
