/**
 * Loads the append only file when the server starts: finds its parts (`find-aof.ts`), loads one after the
 * other while clients get LOADING errors, cuts off a torn end, and opens the file for appending. If a part
 * cannot be loaded, the process ends: continuing without it would destroy it.
 */
import { FileError } from '../../../shared/ports/files.ts'
import type { Aof } from '../../persistence/aof/aof.ts'
import { AofError } from '../../persistence/aof/aof-error.ts'
import { type AofEnd, AofLoader } from '../../persistence/aof/aof-loader.ts'
import { LoadedLog } from '../../persistence/aof/loaded-log.ts'
import { type AofPart, EMPTY_MANIFEST, type Manifest } from '../../persistence/aof/manifest.ts'
import { cutOff } from '../../persistence/files/cut-off.ts'
import { ReadingFile } from '../../persistence/files/reading-file.ts'
import { reportAof } from '../../persistence/load-report.ts'
import type { LoadProgress } from '../../persistence/persistence.ts'
import type { StreamPlace } from '../../persistence/rdb-start.ts'
import { askLeader } from '../../quorum/leading-history.ts'
import { TAIL_MAX } from '../../replication/comparison.ts'
import { type Task, waitFor } from '../../scheduler/task.ts'
import { feedFile, openToRead } from './feed-file.ts'
import { FindAof } from './find-aof.ts'
import { Fatal, type LoadContext, secondsSince } from './load-context.ts'
import { loadRdb } from './load-rdb.ts'

/** A base of this name was complete and durable before it got the name. */
const WRITTEN_WHOLE = /\.base\.(rdb|aof)$/

export class AofLoad {
  private readonly context: LoadContext
  private readonly aof: Aof
  private readonly finder: FindAof
  /** Size in bytes of the last incremental part. */
  private last: number
  /** The position of the loaded data in the replication history, as far as it is known. */
  private place: StreamPlace | null
  /** Address of the primary that it comes from, or null. */
  private origin: string | null
  /** See `AofEnd`. */
  private diverged: string | null
  /** Its replication offset, which is known even where its history is not. */
  private offset: number
  /** Whether a part has something that was not loaded. */
  private hasSkipped: boolean
  private readonly log = new LoadedLog()
  /** The leader is asked when fewer bytes than this are left to load. */
  private askBelow = Number.POSITIVE_INFINITY

  constructor(context: LoadContext) {
    this.context = context
    this.aof = context.persistence.aof
    this.finder = new FindAof(this.aof.files, context.server, context.files)
    this.last = 0
    this.place = null
    this.origin = null
    this.diverged = null
    this.offset = 0
    this.hasSkipped = false
  }

  /**
   * Loads the data and switches the append only file on.
   * @throws Fatal or FileError
   */
  *run(): Task {
    const { server, persistence, replication } = this.context
    this.context.turns.begin()
    const manifest = this.finder.manifest()
    if (manifest === EMPTY_MANIFEST) yield* this.loadSaved()
    const total = yield* this.loadParts(manifest)
    if (this.diverged !== null) server.divergence.restore(this.diverged)
    // Must come before any write: the file continues with the log from this position.
    if (this.place !== null) replication.restore(this.place)
    else {
      server.replicationLog.reset(this.offset)
      if (this.origin !== null) replication.comesFrom(this.origin)
    }
    if (this.diverged === null && !this.hasSkipped) yield* this.restoreLog()
    yield* this.open(manifest, total)
    persistence.load = null
  }

  /** Makes the files the backlog, and their history ours, if they name one. */
  private *restoreLog(): Task {
    const { replication, server } = this.context
    const { end, onDisk } = server.replicationLog
    const { branches, db, extents, namedAt } = this.log
    if (branches.length === 0 || end !== this.offset || db >= server.keyspace.databases.length) return
    for (const { part, position, offset, length } of extents) onDisk.add(part, position, offset, length)
    const tail = Buffer.alloc(Math.min(TAIL_MAX, end - namedAt))
    if (!(yield* waitFor<boolean>(resume => onDisk.read(end - tail.length, tail, resume)))) return
    const isUnproven = tail.length > 0 && this.place?.id !== branches[0]!.id
    replication.restoreAncestry(
      branches,
      { offset: end, at: server.keyspace.state.steadyNow, tail, isUnproven },
      this.place?.db ?? db,
    )
  }

  /** A leader may be elected during the load, so it is looked for again as the end comes nearer. */
  private *findCut(bytesAfter: number): Task {
    if (bytesAfter >= this.askBelow) return
    const leading = yield* askLeader(this.context.quorum, this.context.turns)
    this.askBelow = leading === null ? bytesAfter / 16 : 0
    if (leading !== null) this.log.follow(leading)
  }

  /**
   * There is no append only file yet, because it was just switched on in the configuration: loads the last
   * RDB file, which becomes its base. Redis would start empty, and save that.
   */
  private *loadSaved(): Task {
    const { store, logger } = this.context.server
    if (!this.context.files.existsNow(store.path('dbfilename'))) return
    logger.notice(`There is no append only file yet: it begins with the data of ${store.path('dbfilename')}`)
    this.place = yield* loadRdb(this.context)
  }

  private *open(manifest: Manifest, total: number): Task {
    this.context.turns.begin()
    const sizes = { total, last: this.last }
    const error = yield* waitFor<string | null>(resume => this.aof.open(manifest, sizes, resume))
    if (error !== null) throw new Fatal(error)
  }

  // The parts -----------------------------------------------------------------------------------------------

  /** Loads all parts; returns their total size in bytes. */
  private *loadParts({ base, incremental }: Manifest): Task<number> {
    const parts = [...(base === null ? [] : [base]), ...incremental]
    if (parts.length === 0) return 0
    const { logger } = this.context.server
    const startedAt = this.context.turns.clock.wallMs()
    const sizes = parts.map(part => this.finder.sizeOf(part))
    const load = { startedAt, totalBytes: sizes.reduce((a, b) => a + b), loadedBytes: 0 }
    this.context.persistence.load = load
    let total = 0
    for (const [i, part] of parts.entries()) {
      const since = this.context.turns.clock.wallMs()
      // If the later parts are empty, this one may also have an incomplete end.
      const mayBeTorn = sizes.slice(i + 1).every(size => size === 0)
      const size = yield* this.loadPart(part, sizes[i]!, mayBeTorn, load)
      total += size
      if (part === incremental.at(-1)) this.last = size
      const kind = part === base ? 'base' : 'incr'
      logger.notice(`DB loaded from ${kind} file ${part.name}: ${secondsSince(this.context, since)} seconds`)
    }
    this.finder.adoptOldFile()
    const { directory } = this.aof.files
    const files = parts.map(part => directory.file(part.name))
    const unkept = this.hasSkipped ? this.context.persistence.keepSkipped(directory.stem, files) : null
    if (unkept !== null) throw new Fatal(unkept)
    logger.notice(`DB loaded from append only file: ${secondsSince(this.context, startedAt)} seconds`)
    return total
  }

  /** Loads one part; returns its size in bytes afterwards. */
  private *loadPart(part: AofPart, size: number, mayBeTorn: boolean, load: LoadProgress): Task<number> {
    const { name } = part
    if (size === 0) return 0
    const file = yield* openToRead(this.context, this.finder.pathOf(part))
    if (file instanceof FileError) {
      throw new Fatal(`Can't open the append-only file ${name} for reading: ${file.message}`)
    }
    const { engine, files, turns } = this.context
    const path = files.resolve(this.finder.pathOf(part))
    const loader = new AofLoader(engine, undefined, this.log)
    const mayBeCut = mayBeTorn && !WRITTEN_WHOLE.test(name)
    this.log.enter({ reader: () => new ReadingFile(turns, files, path) })
    try {
      yield* feedFile(this.context, file, loader, load, mayBeCut ? left => this.findCut(left) : undefined)
      this.context.turns.begin()
      const end = loader.finish()
      this.log.leave(end.offset ?? (loader.image === null ? null : 0))
      this.place = end.place
      this.diverged = end.diverged
      this.hasSkipped ||= loader.hasSkipped
      this.offset = end.offset ?? this.offset
      if (end.origin !== undefined) this.origin = end.origin
      if (loader.image !== null) this.context.persistence.loaded(loader.image)
      if (loader.done) return this.cutUncommitted(part, size, end.valid)
      return end.torn ? this.cutTornEnd(part, size, end, mayBeTorn) : size
    } catch (error) {
      if (!(error instanceof AofError)) throw error
      loader.discard()
      reportAof(this.context.server.logger, name, error, this.repairOf(part, loader.valid, mayBeTorn))
      throw new Fatal(null)
    }
  }

  /** What to do about a part that is whole up to byte `valid`. Redis's own advice stays the last line. */
  private repairOf(part: AofPart, valid: number, isLast: boolean): string {
    const path = this.context.files.resolve(this.finder.pathOf(part))
    if (valid === 0) {
      return `Nothing in ${path} can be loaded. Put back a copy; or, to give it up, put an empty file there`
    }
    const gap = isLast ? '' : ', which the later parts may build on'
    return (
      `Put back a copy of the file. Or, to give up what follows byte ${valid}${gap}, run: ` +
      `holdfast check-aof --fix ${path}`
    )
  }

  /** Returns the size of the part afterwards. */
  private cutUncommitted(part: AofPart, size: number, valid: number): number {
    const kept = cutOff(this.context.files, this.finder.pathOf(part), valid)
    if (kept instanceof FileError) throw new Fatal(kept.message)
    this.context.server.logger.warning(
      `Quorum: the last ${size - valid} bytes of ${part.name} were never committed, and the leader goes on ` +
        `without them. They are not loaded, and kept in ${kept}`,
    )
    return valid
  }

  /** Returns the size of the part afterwards. */
  private cutTornEnd(
    part: AofPart,
    size: number,
    { valid, openTransaction }: AofEnd,
    isLast: boolean,
  ): number {
    const { name } = part
    const { logger, store } = this.context.server
    if (valid === 0 && WRITTEN_WHOLE.test(name)) throw new AofError('a base without any complete data', 0)
    if (openTransaction) logger.warning(`Revert incomplete MULTI/EXEC transaction in AOF file ${name}`)
    if (!isLast || !store.bool('aof-load-truncated')) {
      logger.warning(`The append only file ${name} ends inside a command: it is whole up to byte ${valid}`)
      logger.warning(this.repairOf(part, valid, isLast))
      throw new Fatal(isLast ? unexpectedEnd(name) : 'Fatal error: the truncated file is not the last file')
    }
    logger.warning(`!!! Warning: short read while loading the AOF file ${name}!!!`)
    this.finder.adoptOldFile()
    const kept = cutOff(this.context.files, this.finder.pathOf(part), valid)
    if (kept instanceof FileError) throw new Fatal(kept.message)
    logger.warning(`!!! Truncating the AOF ${name} at offset ${valid} !!!`)
    logger.warning(`The ${size - valid} bytes that were cut off are kept in ${kept}`)
    logger.warning(`AOF ${name} loaded anyway because aof-load-truncated is enabled`)
    return valid
  }
}

function unexpectedEnd(name: string): string {
  return (
    `Unexpected end of file reading the append only file ${name}. You can: ` +
    '1) Make a backup of your AOF file, then use holdfast check-aof --fix <filename.manifest>. ' +
    "2) Alternatively you can set the 'aof-load-truncated' configuration option to yes and restart " +
    'the server.'
  )
}
