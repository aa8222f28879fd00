/**
 * How many of this proxy's clients have subscribed to each channel and pattern. The subscriptions are at the
 * shard of slot 0, but a script or transaction at any shard may count them, by PUBLISH or PUBSUB. So every
 * node gets these numbers. A subscription is confirmed when the primaries of the other shards have them. The
 * remaining nodes need them only after a change of roles, and get them ten times a second.
 */
import type { Timers } from '../../../shared/ports/timers.ts'
import type { Words } from '../../../shared/resp/request.ts'

/** A request ends with the subscription that fills it. */
const BATCH_BYTES = 64 * 1024
/** A primary that has not answered for this long keeps no subscriber waiting. */
const PATIENCE_MS = 1000

interface Waiter {
  flushSoon(): void
}

/** The connection to a node. */
export interface CensusLink {
  /** Whether the node has slots, but not slot 0, so that its scripts use the counts now. */
  isUrgent(): boolean
  send(request: Words): void
}

interface Progress {
  /** The subscriptions whose counts are still to be sent, each with the version before its first change. */
  readonly untold: Map<string, number>
  /** The node has all changes up to this version. */
  version: number
  /** When the request in flight was sent, or null. */
  sentAt: number | null
  /** The last request had no room for all changes. */
  wasFull: boolean
}

export class Census {
  /** The clients that have a subscription of any kind. */
  readonly subscribers: Set<object> = new Set()
  /** Grows with each change of a count. */
  version = 0
  /** By `subscriptionKey`. */
  private readonly counts = new Map<string, number>()
  private readonly links = new Map<CensusLink, Progress>()
  private readonly waiters = new Set<Waiter>()
  private isSendDue = false
  private readonly timers: Timers
  private readonly now: () => number

  constructor(timers: Timers, now: () => number) {
    this.timers = timers
    this.now = now
  }

  change(key: string, by: number): void {
    const count = (this.counts.get(key) ?? 0) + by
    if (count > 0) this.counts.set(key, count)
    else this.counts.delete(key)
    for (const { untold } of this.links.values()) untold.getOrInsert(key, this.version)
    this.version++
    if (this.isSendDue) return
    this.isSendDue = true
    this.timers.soon(() => {
      this.isSendDue = false
      for (const [link, progress] of this.links) if (link.isUrgent()) this.send(link, progress)
    })
  }

  /** Whether the primaries have the changes up to that version. If not, the waiter is woken later. */
  isKnown(version: number, waiter: Waiter): boolean {
    for (const [link, { sentAt, version: known }] of this.links) {
      if (known >= version || this.now() - (sentAt ?? this.now()) >= PATIENCE_MS || !link.isUrgent()) continue
      this.waiters.add(waiter)
      return false
    }
    return true
  }

  /** A node knows no counts on a new connection. */
  add(link: CensusLink): void {
    const untold = new Map(this.counts.keys().map(key => [key, 0]))
    const progress = { untold, version: untold.size === 0 ? this.version : 0, sentAt: null, wasFull: false }
    this.links.set(link, progress)
    this.send(link, progress)
  }

  remove(link: CensusLink): void {
    this.links.delete(link)
  }

  isAsking(link: CensusLink): boolean {
    return (this.links.get(link)?.sentAt ?? null) !== null
  }

  /** The node has answered the request with this version. */
  heard(link: CensusLink, version: number): void {
    const progress = this.links.get(link)
    if (progress === undefined) return
    progress.version = version
    progress.sentAt = null
    if (link.isUrgent() || progress.wasFull) this.send(link, progress)
    this.wake()
  }

  /** Ten times a second, and when a view has changed. */
  tick(): void {
    for (const [link, progress] of this.links) this.send(link, progress)
    this.wake()
  }

  private wake(): void {
    for (const waiter of this.waiters) waiter.flushSoon()
    this.waiters.clear()
  }

  private send(link: CensusLink, progress: Progress): void {
    const { untold } = progress
    if (progress.sentAt !== null || untold.size === 0) return
    const words: string[] = []
    let bytes = 0
    for (const key of untold.keys()) {
      words.push(key, String(this.counts.get(key) ?? 0))
      untold.delete(key)
      if ((bytes += key.length + 16) >= BATCH_BYTES) break
    }
    progress.sentAt = this.now()
    progress.wasFull = untold.size > 0
    link.send(['PROXY', 'CENSUS', String(untold.values().next().value ?? this.version), ...words])
  }
}
