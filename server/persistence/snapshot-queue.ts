/**
 * Decides who walks the data next, since only one snapshot runs at a time. What restores redundancy goes
 * first, and stops a routine walk, which begins anew afterwards. Files that wait when a full sync begins ride
 * on its walk: they are copies of its payload.
 *
 * A walker keeps its place by asking again. So one that is stuck on its disk holds nobody up for long.
 */
import type { Server } from '../engine/server.ts'
import type { ImageCopy } from './image-copy.ts'

export const Rank = {
  /** A save point, an automatic rewrite, a backup. */
  routine: 0,
  /** By a client; or the data has no other file. */
  asked: 1,
  sync: 2,
  /** Routine, and put off for `OVERDUE_MS`: a replica that syncs again and again must not starve it. */
  overdue: 3,
  /** The append only file confirms nothing without it. */
  base: 4,
} as const

export const OVERDUE_MS: number = 10 * 60_000
/** For how long after it has asked a walker counts as waiting: longer than between two ticks of the timer. */
const WAITS_MS = 2000
/** And for how long it keeps the time that it has waited. */
const PLACE_KEPT_MS = 60_000

export interface Walker {
  readonly rank: number
  /** Stops its walk, which was routine. It asks again by itself. */
  giveWay?(): void
  /** Whether it can `ride`: begin its file now, from the bytes of another's walk. */
  readonly mayRide?: boolean
  ride?(): ImageCopy
  /** Whether its image can serve as our files. `wake` makes it ask again. */
  readonly carries?: boolean
  wake?(): void
}

interface Place {
  readonly walker: Walker
  readonly since: number
  askedAt: number
}

interface Walk {
  readonly isWalking: boolean
}

export class SnapshotQueue {
  private readonly server: Server
  private readonly isRecovering: () => boolean
  private places: Place[] = []
  /** The last walk that `began`, if it was routine. */
  private routine: { readonly place: Place; readonly walk: Walk } | null = null

  /** @param isRecovering whether a full sync that needs no walk here has the better claim to the disk */
  constructor(server: Server, isRecovering: () => boolean) {
    this.server = server
    this.isRecovering = isRecovering
  }

  private get now(): number {
    return this.server.keyspace.state.steadyNow
  }

  private get waiting(): Place[] {
    return this.places.filter(({ askedAt }) => this.now - askedAt <= WAITS_MS)
  }

  /** One that is overdue does not count on a sync's coming to its end. */
  private get riders(): Place[] {
    return this.waiting.filter(place => place.walker.mayRide && this.rankOf(place) !== Rank.overdue)
  }

  /** The full sync that waits, and on whose walk files may ride. */
  get carrier(): Walker | undefined {
    return this.waiting.find(({ walker }) => walker.carries)?.walker
  }

  /** Whether the walker may begin now, for which another may have been stopped. Otherwise it is queued. */
  admits(walker: Walker): boolean {
    const place = this.placeOf(walker)
    const { carrier } = this
    const riders = carrier === undefined ? [] : this.riders
    if (riders.includes(place)) {
      carrier!.wake!()
      return false
    }
    const rankWithRiders = (of: Place): number =>
      Math.max(...[of, ...(of.walker === carrier ? riders : [])].map(each => this.rankOf(each)))
    const rank = rankWithRiders(place)
    if (rank === Rank.routine && this.isRecovering()) return false
    if (this.waiting.some(other => rankWithRiders(other) > rank)) return false
    if (walker.rank >= Rank.sync) this.stopBelow(rank)
    return !this.server.keyspace.snapshotRunning
  }

  began(walker: Walker, walk: Walk): void {
    this.routine = walker.rank === Rank.routine ? { place: this.placeOf(walker), walk } : null
    this.leave(walker)
  }

  /** The walker waits no longer. */
  leave(walker: Walker): void {
    if (this.places.length > 0) this.places = this.places.filter(place => place.walker !== walker)
  }

  /** The carrier's walk begins: returns the files that it must feed. */
  board(): ImageCopy[] {
    return this.riders.map(({ walker }) => walker.ride!())
  }

  /** Called a few times a second. */
  tick(): void {
    if (this.isRecovering()) this.stopBelow(Rank.sync)
  }

  private stopBelow(rank: number): void {
    const { routine } = this
    if (routine === null || !routine.walk.isWalking || this.rankOf(routine.place) >= rank) return
    const { place } = routine
    this.routine = null
    place.walker.giveWay!()
    this.leave(place.walker)
    this.places.push({ ...place, askedAt: this.now })
  }

  private placeOf(walker: Walker): Place {
    const { now } = this
    this.places = this.places.filter(({ askedAt }) => now - askedAt <= PLACE_KEPT_MS)
    const own = this.places.find(place => place.walker === walker) ?? { walker, since: now, askedAt: now }
    own.askedAt = now
    if (!this.places.includes(own)) this.places.push(own)
    return own
  }

  private rankOf({ walker, since }: Place): number {
    return walker.rank < Rank.sync && this.now - since >= OVERDUE_MS ? Rank.overdue : walker.rank
  }
}
