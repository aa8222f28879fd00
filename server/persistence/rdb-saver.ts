/**
 * Saves the data set to `dbfilename`: in the background, with a snapshot that is walked in slices and written
 * by other threads, without a fork and without blocking clients; or at once, without serving clients
 * meanwhile (SAVE, SHUTDOWN). A failed save leaves the old file as it was.
 */
import type { Server } from '../engine/server.ts'
import { SLICE_US } from '../engine/slices.ts'
import type { Disk } from './disk.ts'
import { ImageFile } from './image-file.ts'
import { beginRdbFile, rdbImage } from './open-image.ts'
import type { StreamPlace } from './rdb-start.ts'

/** After a failed background save, the next attempt waits at least this long, ms. */
const RETRY_MS = 5000

/** A running save. */
interface Run {
  readonly image: ImageFile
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
  /**
   * The position of the data in the replication history, or null when no replica could continue from there.
   */
  place(): StreamPlace | null
  /** Asks for slices. */
  wake(): void
  /** A background save has ended, successful or not. */
  ended(): void
}

export class RdbSaver {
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
  private readonly server: Server
  private readonly parts: SaverParts
  private readonly pid: number
  private run: Run | null
  /** Wall-clock ms of the last background attempt. */
  private triedAt: number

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
    const image = this.run?.image
    return { processed: image?.written ?? 0, total: image?.snapshot.keys ?? 0 }
  }

  private get now(): number {
    return this.server.keyspace.state.now
  }

  private get name(): string {
    return this.server.store.path('dbfilename')
  }

  /** Begins a background save; no snapshot may be running. */
  begin(): void {
    const { server } = this
    this.scheduled = false
    this.saves++
    this.triedAt = this.now
    server.logger.notice('Background saving started')
    this.start()
  }

  private start(): void {
    const { server, parts, pid } = this
    const names = { temporary: `temp-bg-${pid}.rdb`, name: this.name }
    const image = beginRdbFile(server, parts.disk, names, {
      place: parts.place(),
      wake: () => parts.wake(),
      ended: error => this.ended(error),
    })
    this.run = { image, startedAt: this.now, dirty: server.dirty, succeeded: parts.begins() }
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
    const file = parts.disk.createNow(`temp-${pid}.rdb`, this.name)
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
    this.succeeded(server.dirty)
    parts.begins()()
    server.logger.notice('DB saved on disk')
    return true
  }

  /**
   * Begins a scheduled save, or one that the save points require. Called periodically, when a save may begin.
   */
  cron(): void {
    const { server, now } = this
    if (!this.lastOk && Math.abs(now - this.triedAt) < RETRY_MS) return
    const points = savePoints(server)
    // After a failure the server takes no writes, so it might never reach a save point.
    if (this.scheduled || (!this.lastOk && points.length > 0)) {
      this.begin()
      return
    }
    for (let i = 0; i < points.length; i += 2) {
      const seconds = points[i]!
      const changes = points[i + 1]!
      // The clock may have been set back.
      if (server.dirty < changes || Math.abs(now - server.lastSave) <= seconds * 1000) continue
      server.logger.notice(`${changes} changes in ${seconds} seconds. Saving...`)
      this.begin()
      return
    }
  }

  /** The background save has ended. */
  private ended(error: string | null): void {
    const { logger } = this.server
    const { image, startedAt, dirty, succeeded } = this.run!
    this.run = null
    if (error !== null && image.forsaken) {
      logger.warning(`Saving goes on without a thread of its own: ${error}`)
      this.start()
      return
    }
    this.lastSeconds = Math.floor((this.now - startedAt) / 1000)
    if (error === null) {
      this.succeeded(dirty)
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
  private succeeded(changes: number): void {
    const { server } = this
    this.lastOk = true
    this.saved++
    server.dirty = Math.max(0, server.dirty - changes)
    server.lastSave = this.now
  }
}

/** The directive `save`: seconds and changes in turn; empty without automatic saves. */
export function savePoints({ store }: Server): number[] {
  return store
    .list('save')
    .filter(word => word !== '')
    .map(Number)
}
