/**
 * Saves the data set to `dbfilename`: in the background, with a snapshot that is walked in slices and written
 * by other threads, without a fork and without blocking clients; or at once, without serving clients
 * meanwhile (SAVE, SHUTDOWN). A failed save leaves the old file as it was.
 */

import { sha1Into } from '../../shared/bytes/sha1.ts'
import { latin1Bytes } from '../../shared/bytes/text.ts'
import type { Server } from '../engine/server.ts'
import { SLICE_US } from '../engine/slices.ts'
import type { Disk } from './disk.ts'
import { ImageCopy } from './image-copy.ts'
import { ImageFile } from './image-file.ts'
import { beginRdbFile, rdbImage } from './open-image.ts'
import type { StreamPlace } from './rdb-start.ts'
import type { SavedSnapshot } from './saved-snapshot.ts'
import { Rank, type SnapshotQueue, type Walker } from './snapshot-queue.ts'

/** After a failed background save, the next attempt waits at least this long, ms. */
const RETRY_MS = 5000

/** A running save. */
interface Run {
  readonly image: ImageFile | ImageCopy
  /** Wall-clock ms. */
  readonly startedAt: number
  /** Number of changes that it covers. */
  readonly dirty: number
  /** See `SaverParts.begins`. */
  readonly succeeded: () => void
}

interface SaverParts {
  /** A save begins; the returned function is called when it has succeeded. */
  begins(): () => void
  readonly disk: Disk
  readonly file: SavedSnapshot
  readonly snapshots: SnapshotQueue
  /**
   * The position of the data in the replication history, or null when no replica could continue from there.
   */
  place(): StreamPlace | null
  /** Asks for slices. */
  wake(): void
  /** A background save has ended, successful or not. */
  ended(): void
}

export class RdbSaver implements Walker {
  /** Whether the last background save succeeded. */
  lastOk: boolean
  /** Its duration in seconds; -1: none yet. */
  lastSeconds: number
  /** Number of saves that a client or a save point started, including failed ones, as in Redis. */
  saves: number
  /** Number of successful saves. */
  saved: number
  /** BGSAVE SCHEDULE: a save must begin when the current snapshot, which has another purpose, ends. */
  scheduled: boolean
  readonly file: SavedSnapshot
  private readonly server: Server
  private readonly parts: SaverParts
  private readonly pid: number
  private run: Run | null
  /** Wall-clock ms of the last background attempt. */
  private triedAt: number
  private isScheduledRoutine = false
  /** Why the last background save began. */
  private begun: { readonly rank: number; readonly wasScheduled: boolean } = {
    rank: Rank.asked,
    wasScheduled: false,
  }
  /** Since its last ride was lost, no save has ended. */
  private walksAlone = false
  private readonly events = {
    wake: (): void => this.parts.wake(),
    ended: (error: string | null): void => this.ended(error),
  }

  constructor(server: Server, parts: SaverParts) {
    this.lastOk = true
    this.lastSeconds = -1
    this.saves = 0
    this.saved = 0
    this.scheduled = false
    this.server = server
    this.parts = parts
    this.pid = server.parts.world.process().pid
    this.run = null
    this.triedAt = 0
    this.file = parts.file
    server.damage.keepers.push(() => this.file.kept(() => this.scheduleRoutine()))
  }

  /** Whether a background save is running. */
  get running(): boolean {
    return this.run !== null
  }

  /** Seconds that the running save has taken so far, or -1. */
  get currentSeconds(): number {
    return this.run === null ? -1 : Math.floor((this.now - this.run.startedAt) / 1000)
  }

  /** Number of keys that the running save has written, and of those it has to write. */
  get progress(): { processed: number; total: number } {
    const image = this.run?.image instanceof ImageFile ? this.run.image : null
    return { processed: image?.written ?? 0, total: image?.snapshot.keys ?? 0 }
  }

  private get now(): number {
    return this.server.keyspace.state.now
  }

  private get name(): string {
    return this.server.store.path('dbfilename')
  }

  private get temporary(): string {
    return `temp-bg-${this.pid}${temporaryEnding(this.server)}`
  }

  /** Begins a background save; no snapshot may be running. */
  begin(): void {
    this.announce(Rank.asked)
    this.start()
  }

  private announce(rank: number): void {
    this.begun = { rank, wasScheduled: this.scheduled }
    this.scheduled = false
    this.isScheduledRoutine = false
    this.saves++
    this.triedAt = this.now
    this.server.logger.notice('Background saving started')
  }

  private start(): void {
    const { events, name, parts, server, temporary } = this
    this.follow(beginRdbFile(server, parts.disk, { temporary, name }, { place: parts.place(), ...events }))
  }

  private follow(image: Run['image']): void {
    const { parts, server } = this
    this.file.mayChange()
    this.run = { image, startedAt: this.now, dirty: server.dirty, succeeded: parts.begins() }
    parts.snapshots.began(this, image)
    parts.wake()
  }

  /** Works for a slice; true when there is more to do at once, not when it waits for the disk. */
  slice(budgetUs = SLICE_US): boolean {
    return this.run?.image.slice(budgetUs) ?? false
  }

  /** Cancels a background save, which leaves the old file unchanged. */
  cancel(why: string): void {
    const { run } = this
    if (run === null) return
    this.run = null
    run.image.stop()
    this.server.logger.warning(`Background saving cancelled: ${why}`)
    this.parts.ended()
  }

  /** Saves synchronously; no snapshot may be running. False when it failed. */
  saveNow(): boolean {
    const { server, parts, pid } = this
    if (server.damage.withholdsData) return false
    const file = parts.disk.createNow(`temp-${pid}${temporaryEnding(server)}`, this.name)
    this.file.mayChange()
    let failure: string | null = null
    const ended = (error: string | null): void => {
      failure = error
    }
    const image = new ImageFile(server, file, { open: rdbImage(server, { place: parts.place() }), ended })
    while (!image.done) {
      if (!image.slice(SLICE_US) && image.delayUs > 0) server.parts.world.sleep(image.delayUs / 1000)
    }
    if (failure !== null) {
      server.logger.warning(`Write error saving DB on disk: ${failure}`)
      return false
    }
    this.succeeded(server.dirty, image)
    parts.begins()()
    server.logger.notice('DB saved on disk')
    return true
  }

  /** Begins a scheduled save, or one that the save points require, if it is its turn. Called periodically. */
  cron(): void {
    const isResting = !this.lastOk && Math.abs(this.now - this.triedAt) < RETRY_MS
    if (!this.isDue) this.parts.snapshots.leave(this)
    else if (!isResting) this.beginInTurn()
  }

  beginInTurn(): void {
    if (!this.isDue || !this.parts.snapshots.admits(this)) return
    const point = this.scheduled || !this.lastOk ? null : this.reachedPoint()
    if (point !== null) this.server.logger.notice(`${point}. Saving...`)
    this.announce(this.rank)
    this.start()
  }

  private get isDue(): boolean {
    const { server } = this
    if (this.running || server.loading || server.damage.withholdsData || server.shuttingDown) return false
    // After a failure the server takes no writes, so it might never reach a save point.
    return this.scheduled || (this.lastOk ? this.reachedPoint() !== null : savePoints(server).length > 0)
  }

  /** In the words of the log; null if none is reached. */
  private reachedPoint(): string | null {
    const { server, now } = this
    const points = savePoints(server)
    for (let i = 0; i < points.length; i += 2) {
      const seconds = points[i]!
      const changes = points[i + 1]!
      // The clock may have been set back.
      if (server.dirty >= changes && Math.abs(now - server.lastSave) > seconds * 1000)
        return `${changes} changes in ${seconds} seconds`
    }
    return null
  }

  /** Schedules a save that nobody waits for. */
  scheduleRoutine(): void {
    this.isScheduledRoutine ||= !this.scheduled
    this.scheduled = true
  }

  get rank(): number {
    if (this.running) return this.begun.rank
    return this.lastOk && (!this.scheduled || this.isScheduledRoutine) ? Rank.routine : Rank.asked
  }

  giveWay(): void {
    this.cancel('it is repeated later')
    if (this.begun.rank !== Rank.routine) this.scheduled = true
    else if (this.begun.wasScheduled) this.scheduleRoutine()
  }

  get mayRide(): boolean {
    return !this.walksAlone && this.lastOk && this.isDue
  }

  ride(): ImageCopy {
    const { events } = this
    const lost = (): void => {
      this.walksAlone = true
      this.giveWay()
    }
    this.announce(this.rank)
    const file = this.parts.disk.create(this.temporary, this.name, events.wake)
    const copy = new ImageCopy(file, { ...events, lost })
    this.follow(copy)
    return copy
  }

  /** The background save has ended. */
  private ended(error: string | null): void {
    const { logger } = this.server
    const { image, startedAt, dirty, succeeded } = this.run!
    this.run = null
    this.walksAlone = false
    if (error !== null && image instanceof ImageFile && image.forsaken) {
      logger.warning(`Saving goes on without a thread of its own: ${error}`)
      this.start()
      return
    }
    this.lastSeconds = Math.floor((this.now - startedAt) / 1000)
    if (error === null) {
      this.succeeded(dirty, image)
      succeeded()
      logger.notice('Background saving terminated with success')
    } else {
      this.lastOk = false
      logger.warning(`Write error saving DB on disk: ${error}`)
      logger.warning('Background saving error')
    }
    this.parts.ended()
  }

  /** `changes` more changes are on disk. */
  private succeeded(changes: number, { bytesWritten: size, sum }: Run['image']): void {
    const { server } = this
    this.file.is(this.name, { size, sum })
    this.lastOk = true
    this.saved++
    server.dirty = Math.max(0, server.dirty - changes)
    server.lastSave = this.now
  }
}

/** What follows the pid in the name of an unfinished save: it tells apart servers that share a directory. */
export function temporaryEnding({ store }: Server): string {
  const own = ['dbfilename', 'port', 'tls-port', 'unixsocket', 'bind'].map(name => store.list(name).join(' '))
  const digest = Buffer.alloc(20)
  sha1Into(digest, 0, latin1Bytes(own.join('\n')))
  return `-${digest.toString('hex', 0, 4)}.rdb`
}

/** The directive `save`: seconds and changes in turn; empty without automatic saves. */
export function savePoints({ store }: Server): number[] {
  return store
    .list('save')
    .filter(word => word !== '')
    .map(Number)
}
