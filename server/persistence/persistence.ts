/** The whole of persistence: what is on disk, saving and loading. */

import { errors } from '../../shared/resp/errors.ts'
import type { Server } from '../engine/server.ts'
import { SLICE_US } from '../engine/slices.ts'
import { KeyDelay } from '../rdb/key-delay.ts'
import { RdbError } from '../rdb/rdb-error.ts'
import type { Aof } from './aof/aof.ts'
import type { Disk } from './disk.ts'
import { HeldMemory } from './held-memory.ts'
import { reportKept } from './load-report.ts'
import { RdbLoader } from './rdb-loader.ts'
import { RdbSaver, savePoints } from './rdb-saver.ts'
import type { StreamPlace } from './rdb-start.ts'
import { dropDatabases, freshDatabases, replaceData } from './replace-data.ts'
import type { SavedSnapshot } from './saved-snapshot.ts'
import type { Scrub } from './scrub.ts'
import { keepSkipped } from './skipped-keys.ts'
import type { SnapshotQueue } from './snapshot-queue.ts'

/** The progress of loading the data set. */
export interface LoadProgress {
  /** Wall-clock ms. */
  readonly startedAt: number
  readonly totalBytes: number
  loadedBytes: number
}

/** What persistence needs from other parts. */
interface PersistenceParts {
  readonly disk: Disk
  readonly file: SavedSnapshot
  readonly scrub: Scrub
  readonly snapshots: SnapshotQueue
  /**
   * The position of the data in the replication history, or null when no replica could continue from there.
   */
  place(): StreamPlace | null
  /** Bytes of records that were copied before a change and wait for a snapshot's worker. */
  copiedBytes(): number
  /** Asks for slices for the background save. */
  wake(): void
  /** A snapshot has ended, or saves have begun or ceased to fail. */
  changed(): void
}

export class Persistence {
  /** Whether the data of the start came from `dbfilename`. */
  startedFromSnapshot = false
  readonly server: Server
  readonly saver: RdbSaver
  readonly aof: Aof
  readonly held: HeldMemory
  readonly scrub: Scrub
  /** The current load, or null. */
  load: LoadProgress | null
  /** Reloads the append only file (DEBUG LOADAOF): returns null, or the error. */
  reloadAof: () => string | null
  /** Called once each, in a turn, when the set of append only files is stable. */
  readonly onSettled: (() => void)[]
  /** For the last load: the number of keys loaded, and of those omitted because they had expired. */
  loadedKeys: number
  expiredKeys: number
  private readonly parts: PersistenceParts
  /** The value of `saver.saved` when the data set was last replaced. */
  private savedWhenReplaced: number

  constructor(server: Server, aof: Aof, parts: PersistenceParts) {
    this.server = server
    this.aof = aof
    this.parts = parts
    this.scrub = parts.scrub
    this.saver = new RdbSaver(server, {
      disk: parts.disk,
      file: parts.file,
      snapshots: parts.snapshots,
      place: () => parts.place(),
      begins: () => aof.saveBegins(),
      wake: () => parts.wake(),
      ended: () => parts.changed(),
    })
    this.held = new HeldMemory()
    this.load = null
    this.reloadAof = () => 'there is none'
    this.onSettled = []
    this.loadedKeys = 0
    this.expiredKeys = 0
    server.onResetStats.push(() => {
      this.saver.saves = 0
      aof.rewriter.history.begun = 0
    })
    this.savedWhenReplaced = -1
  }

  /** Called periodically, in a turn. */
  cron(): void {
    if (this.onSettled.length > 0 && this.aof.isSettled) for (const run of this.onSettled.splice(0)) run()
    this.parts.snapshots.tick()
    this.saver.cron()
    this.scrub.cron()
    // It may have been waiting for a delay that is over now.
    if (this.saver.running) this.parts.wake()
    this.lookAtHeld()
  }

  private lookAtHeld(): void {
    const { aof, held, saver } = this
    const { keyspace } = this.server
    const copied = this.parts.copiedBytes()
    const runs = {
      saving: saver.running,
      rewriting: aof.rewriter.running !== null,
      // The worker may still have copies when the walk has ended.
      snapshot: keyspace.snapshotRunning || copied > 0,
    }
    held.look(keyspace.held() + copied, runs, keyspace.state.now)
  }

  /** Works for a slice; true when there is more to do at once. */
  slice(budgetUs = SLICE_US): boolean {
    if (this.saver.scheduled) this.saver.beginInTurn()
    const more = this.saver.slice(budgetUs)
    if (this.saver.running) this.lookAtHeld()
    return more
  }

  /** Whether a snapshot is running, for a save or for replicas, or a save is being completed on disk. */
  get busy(): boolean {
    return this.server.keyspace.snapshotRunning || this.saver.running
  }

  /** The error that refuses writes while saves or appends fail, or null. */
  diskError(): string | null {
    const { server, saver, aof } = this
    const stops = !saver.lastOk && this.savesByItself()
    if (aof.misconf !== null) return aof.misconf
    return stops && server.store.bool('stop-writes-on-bgsave-error') ? errors.misconf : null
  }

  /** Whether there are save points. */
  savesByItself(): boolean {
    return savePoints(this.server).length > 0
  }

  /**
   * The data set was replaced. The old data must not come back: a running save is cancelled, and if there are
   * save points a new one begins after the turn, not inside a transaction.
   */
  replaced(why: string): void {
    const { saver } = this
    saver.cancel(why)
    if (!this.savesByItself()) return
    if (this.aof.enabled) saver.scheduleRoutine()
    else saver.scheduled = true
    this.savedWhenReplaced = saver.saved
    this.parts.wake()
  }

  /** Whether the disk still contains the replaced data, although there are save points. */
  get owesSave(): boolean {
    return this.savedWhenReplaced === this.saver.saved
  }

  /** Saves before the process ends; false when that fails or a snapshot is running. */
  saveFinally(): boolean {
    this.server.logger.notice('Saving the final RDB snapshot before exiting.')
    if (this.saver.saveNow()) return true
    this.server.logger.warning("Error trying to save the DB, can't exit.")
    return false
  }

  /** Records the results of a successful load. */
  loaded(loader: RdbLoader): void {
    loader.takeLibraries()
    const keys = loader.keys - loader.overdue
    const expired = loader.expired + loader.overdue
    this.loadedKeys = keys
    this.expiredKeys = expired
    this.server.skippedKeys = loader.skipped.count
    const { logger } = this.server
    const { empty } = loader
    const done = `Done loading RDB, keys loaded: ${keys}, keys expired: ${expired}`
    if (empty === 0) logger.notice(`${done}.`)
    else logger.warning(`${done}, empty keys skipped: ${empty}.`)
  }

  /** See `keepSkipped`. */
  keepSkipped(stem: string, files: readonly string[] = [stem]): string | null {
    return keepSkipped(this.parts.disk, this.server.logger, stem, files)
  }

  /**
   * Loads `dbfilename` at once (DEBUG RELOAD): replaces the existing data, or adds to it. False when the file
   * cannot be loaded, which is logged; existing data then remains, unless the file was added to it.
   */
  loadNow(replaces: boolean): boolean {
    const { server } = this
    const name = server.store.path('dbfilename')
    const databases = replaces ? freshDatabases(server) : server.keyspace.databases
    const loader = RdbLoader.ofFile(server, databases)
    server.setLoading(true)
    try {
      const failure = this.feedNow(name, loader)
      if (failure !== null) {
        server.logger.warning(`The RDB file ${name} cannot be loaded: ${failure}`)
        return false
      }
      this.loaded(loader)
      if (replaces) replaceData(server, databases)
      server.metadata.replace([...(replaces ? [] : server.metadata.all()), ...loader.metadata])
      return true
    } catch (error) {
      if (!(error instanceof RdbError)) throw error
      loader.discard()
      if (replaces) dropDatabases(server, databases)
      reportKept(server.logger, `The RDB file ${name}`, error)
      return false
    } finally {
      server.setLoading(false)
    }
  }

  /**
   * Returns why the file cannot be read, or null.
   * @throws RdbError
   */
  private feedNow(name: string, loader: RdbLoader): string | null {
    const { parts, store } = this.server
    const delay = new KeyDelay(store.number('key-load-delay'))
    const failure = this.parts.disk.readNow(name, (bytes, length) => {
      const { taken } = loader
      loader.push(bytes, 0, length)
      delay.add(loader.taken - taken, parts.clock.monotonicUs())
      const us = delay.left(parts.clock.monotonicUs())
      if (us > 0) parts.world.sleep(us / 1000)
    })
    if (failure !== null) return failure
    loader.finish()
    return loader.skipped.count > 0 ? this.keepSkipped(name) : null
  }
}
