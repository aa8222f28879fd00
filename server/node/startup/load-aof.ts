/**
 * Starts a server from its append only file: finds the parts (`find-aof.ts`), loads them while clients get
 * LOADING errors (`load-parts.ts`), cuts off a torn end, and opens the file for appending.
 */

import { crc32 } from '../../../shared/bytes/crc32.ts'
import { orNull } from '../../../shared/disk/attempt.ts'
import { EVIDENCE } from '../../../shared/disk/checked-text.ts'
import { FileError } from '../../../shared/ports/files.ts'
import { upTo } from '../../log/ancestry.ts'
import { sumLine } from '../../log/frame.ts'
import type { Aof } from '../../persistence/aof/aof.ts'
import { type Checksums, expectedOf, omissionIn, summedNames } from '../../persistence/aof/checksums.ts'
import { EMPTY_MANIFEST, partsOf } from '../../persistence/aof/manifest.ts'
import { compareFile } from '../../persistence/files/compare-file.ts'
import { cutOff } from '../../persistence/files/cut-off.ts'
import { emptyData } from '../../persistence/replace-data.ts'
import { TAIL_MAX } from '../../replication/comparison.ts'
import { type Task, waitFor } from '../../scheduler/task.ts'
import { Damaged, hasOtherCopies, isMember, isWatched, onPurpose, reportDamage } from './damaged-start.ts'
import { FindAof } from './find-aof.ts'
import { Fatal, type LoadContext, secondsSince } from './load-context.ts'
import { type Excess, PartsLoad } from './load-parts.ts'
import { loadRdb } from './load-rdb.ts'

const KEEP_AGAIN_MS = 2000

export class AofLoad {
  private readonly context: LoadContext
  private readonly aof: Aof
  private readonly finder: FindAof
  private readonly manifestPath: string
  private sumFile: Checksums | null
  private manifest = EMPTY_MANIFEST

  constructor(context: LoadContext) {
    const { aof } = context.persistence
    const { directory, sumFile } = aof.files
    this.context = context
    this.aof = aof
    this.finder = new FindAof(aof.files, context.server, context.files)
    this.manifestPath = directory.file(directory.manifestName)
    this.sumFile = typeof sumFile.found === 'string' ? null : sumFile.found
  }

  /**
   * Loads the data and switches the append only file on.
   * @throws Fatal or FileError
   */
  *run(): Task {
    const { persistence, server, turns } = this.context
    turns.begin()
    try {
      yield* this.start()
    } catch (error) {
      if (!(error instanceof Damaged)) throw error
      if (yield* this.isReplaced()) {
        server.logger.warning('The append only file is not the one that this server has last written.')
        this.sumFile = null
        this.unload()
        return yield* this.run()
      }
      yield* this.withhold(error)
    }
    persistence.load = null
  }

  /** @throws Damaged */
  private *start(): Task {
    const { context, finder, sumFile } = this
    const { replication, server, turns } = context
    const startedAt = turns.clock.wallMs()
    const manifest = finder.manifest()
    const load = new PartsLoad(context, finder, sumFile)
    this.manifest = manifest
    this.checkSums()
    if (manifest === EMPTY_MANIFEST) yield* this.loadSaved(load)
    else yield* load.all(manifest)
    if (server.damage.withholdsData) return this.aof.awaitData(manifest)
    context.quorum.handle({
      type: 'opening',
      lacksWritten: load.lacksWritten,
      hasFiles: manifest !== EMPTY_MANIFEST,
    })
    finder.adoptOldFile()
    // Edited data belongs to no history that a replica could continue, so it gets new files.
    const isEdited = sumFile?.changed === 'edited' && sumFile.replicated
    if (!isEdited) yield* this.sumAndCut(load)
    if (load.sums.size > 0) {
      if (load.hasSkipped) this.keepSkipped()
      server.logger.notice(`DB loaded from append only file: ${secondsSince(context, startedAt)} seconds`)
    }
    if (load.diverged !== null) server.divergence.restore(load.diverged)
    // Must come before any write: the file continues with the log from this position.
    if (load.place !== null && !isEdited) replication.restore(load.place)
    else {
      server.replicationLog.reset(load.offset)
      if (load.origin !== null) replication.comesFrom(load.origin)
    }
    if (load.diverged === null && !load.hasSkipped && !isEdited) yield* this.restoreLog(load)
    turns.begin()
    const error = yield* waitFor<string | null>(done =>
      this.aof.open(manifest, isEdited ? [] : [...load.sums.values()], done),
    )
    if (error !== null) throw new Fatal(error)
  }

  /** Makes the files the backlog, and their history ours, if they name one. */
  private *restoreLog({ log, offset: loadedEnd, place }: PartsLoad): Task {
    const { replication, server } = this.context
    const { end, onDisk } = server.replicationLog
    const { branches, db, extents, namedAt } = log
    if (branches.length === 0 || end !== loadedEnd || db >= server.keyspace.databases.length) return
    onDisk.restore(extents)
    const tail = Buffer.alloc(Math.min(TAIL_MAX, end - namedAt))
    if (!(yield* waitFor<boolean>(resume => onDisk.read(end - tail.length, tail, resume)))) return
    const isUnproven = end > namedAt && place?.id !== branches[0]!.id
    replication.restoreAncestry(
      branches,
      { offset: end, at: server.keyspace.state.steadyNow, tail, isUnproven },
      place?.db ?? db,
    )
  }

  /**
   * There is no append only file yet, because it was just switched on in the configuration: loads the last
   * RDB file, which becomes its base. Redis would start empty, and save that.
   */
  private *loadSaved(load: PartsLoad): Task {
    const { store, logger } = this.context.server
    if (!this.context.files.existsNow(store.path('dbfilename'))) return
    logger.notice(`There is no append only file yet: it begins with the data of ${store.path('dbfilename')}`)
    load.place = yield* loadRdb(this.context)
  }

  private keepSkipped(): void {
    const { directory } = this.aof.files
    const files = partsOf(this.manifest).map(part => directory.file(part.name))
    const unkept = this.context.persistence.keepSkipped(directory.stem, files)
    if (unkept !== null) throw new Fatal(unkept)
  }

  /** The checksum file comes first: after a crash in between, it must not claim what was cut off. */
  private *sumAndCut({ excess, log, sums }: PartsLoad): Task {
    const { directory, sumFile } = this.aof.files
    const size = excess?.sums.size ?? 0
    if (excess !== null) this.shorten(excess)
    if (sumFile.found === null && log.branches.length > 0) sumFile.noteCopies()
    for (const [name, each] of sums) sumFile.sums.set(name, each)
    yield* waitFor(resume => sumFile.describe(directory, this.manifest, resume))
    if (excess !== null) this.cut(excess, size - excess.valid)
    if (excess?.splitsFrame) this.closeFrame(excess)
  }

  /** Otherwise only the checksum file would tell the rest of the frame from a torn write. */
  private closeFrame({ part, sums }: Excess): void {
    const line = sumLine(sums.sum)
    const file = this.context.files.openNow(this.finder.pathOf(part), 'append')
    for (let at = 0; at < line.length;) at += file.writeNow(line, at, line.length)
    file.syncNow('data')
    file.closeNow()
    sums.add(line)
  }

  private shorten({ part, sums, valid }: Excess): void {
    const from = sums.before(valid)
    const bytes = Buffer.alloc(valid - from.size)
    const file = this.context.files.openNow(this.finder.pathOf(part), 'read')
    file.readNow(bytes, from.size)
    file.closeNow()
    sums.cutTo({ size: valid, sum: crc32(bytes, from.sum) })
  }

  private cut({ part, valid, why }: Excess, bytes: number): void {
    const { name } = part
    const { logger } = this.context.server
    if (why === 'open transaction')
      logger.warning(`Revert incomplete MULTI/EXEC transaction in AOF file ${name}`)
    if (why !== 'uncommitted') logger.warning(`!!! Warning: short read while loading the AOF file ${name}!!!`)
    const kept = cutOff(this.context.files, this.finder.pathOf(part), valid, keep => {
      logger.warning(`The disk is full, so the end of ${name} is kept in memory until there is room.`)
      const timer = this.context.turns.timers.every(KEEP_AGAIN_MS, () => keep() && timer.cancel())
    })
    if (kept instanceof FileError) throw new Fatal(kept.message)
    if (why === 'uncommitted') {
      return logger.warning(
        `Quorum: the last ${bytes} bytes of ${name} are not known to be committed, and the leader goes on ` +
          `without them. They are not loaded, and kept in ${kept}`,
      )
    }
    logger.warning(`!!! Truncating the AOF ${name} at offset ${valid} !!!`)
    logger.warning(`The ${bytes} bytes that were cut off are kept in ${kept}`)
    logger.warning(`AOF ${name} loaded anyway because aof-load-truncated is enabled`)
  }

  // Damage --------------------------------------------------------------------------------------------------

  /** @throws Damaged for what the checksum file shows before any part is read */
  private checkSums(): void {
    const { context, manifest, sumFile } = this
    const { directory, sumFile: file } = this.aof.files
    const path = file.pathIn(directory)
    const isLost = file.found === null && context.quorum.file.hadSums && isMember(context)
    const wrong = isLost ? 'it is missing' : typeof file.found === 'string' ? file.found : null
    // Without any part the server knows that it lacks its data.
    if (wrong !== null && manifest !== EMPTY_MANIFEST) throw new Damaged(path, wrong, [])
    if (wrong !== null && !isLost) context.server.damage.found(path, wrong, 'It is made anew.')
    if (sumFile === null) return
    if (manifest === EMPTY_MANIFEST) {
      if (sumFile.last !== null && !this.aof.files.isOutdated)
        context.server.logger.warning(`The append only file that was in ${directory.path} is gone.`)
      return
    }
    const decides = sumFile.changed === 'edited' && !isMember(context) && !context.replication.isReplica()
    if (sumFile.changed !== undefined && hasOtherCopies(context) && !decides)
      throw new Damaged(
        path,
        `holdfast check has noted there that the append only file was ${sumFile.changed}`,
        [],
      )
    const omission = omissionIn(manifest, sumFile)
    if (omission === null) return
    throw new Damaged(this.manifestPath, omission, [
      `Put back a manifest that names ${summedNames(sumFile).join(', ')}. ${onPurpose(context)}`,
    ])
  }

  /** Whether an operator has put another append only file in the place of ours: no summed part is left. */
  private *isReplaced(): Task<boolean> {
    const { context, sumFile } = this
    if (sumFile === null || sumFile.changed !== undefined || sumFile.replicated || isMember(context))
      return false
    if (this.finder.hasOldFile) return true
    const named = partsOf(this.manifest)
    if (named.length > 0 && !named.some(({ name }) => summedNames(sumFile).includes(name))) return true
    // Otherwise the next load would take a damaged base, which has no checksum of its own.
    if (!this.manifest.base?.name.endsWith('.rdb') || !context.server.store.bool('rdbchecksum')) return false
    for (const name of summedNames(sumFile)) {
      const expected = expectedOf(sumFile, name, this.aof.files.sumFile.bootId).findLast(
        ({ certain }) => certain,
      )!
      if ((yield* compareFile(context.files, this.aof.files.directory.file(name), expected)) === null)
        return false
    }
    return true
  }

  /** Keeps the verified data in memory, for an operator who has to accept a loss. */
  private *withhold(damaged: Damaged): Task {
    const { aof, context, finder, manifestPath } = this
    const { files, server } = context
    reportDamage(context, damaged, this.sumFile === null && (yield* this.showsCopies(damaged)))
    const isManifest = damaged.path === manifestPath
    const manifest = isManifest ? finder.reconstruct() : this.manifest
    const text = isManifest ? orNull(() => files.readNow(manifestPath)) : null
    if (text !== null) server.parts.world.writeFile(manifestPath + EVIDENCE, text)
    const part = partsOf(manifest).find(each => finder.pathOf(each) === damaged.path)
    const name = isManifest ? aof.files.directory.manifestName : part?.name
    if (name !== undefined) aof.files.repair.add(name, files.resolve(damaged.path))

    const expected = this.sumFile === null ? [] : summedNames(this.sumFile).map(name => ({ name, seq: 0 }))
    const load = new PartsLoad(context, finder, this.sumFile)
    this.unload()
    const isLoaded = yield* load.before(isManifest ? expected : partsOf(manifest), damaged)
    if (!isLoaded) this.unload()
    server.replicationLog.reset(isLoaded ? load.offset : 0)
    server.divergence.withhold()
    if (isLoaded) server.replicationLog.ancestry.inherit(upTo(load.log.branches, load.offset))
    const verified = Array.from(load.sums, ([name, { size, sum }]) => {
      const path = files.resolve(finder.pathOf({ name, seq: 0 }))
      return { path, size, sum, isCurrent: () => true, mend: () => aof.files.repair.add(name, path) }
    })
    aof.awaitData(manifest, isLoaded ? verified : null)
  }

  /** Without a checksum file: whether anything else says that this server was not alone. */
  private *showsCopies({ path }: Damaged): Task<boolean> {
    const { context, finder } = this
    const { cluster } = context
    if (hasOtherCopies(context) || typeof this.aof.files.sumFile.found === 'string') return true
    if (finder.namesHistory()) return true
    if (cluster !== null)
      return cluster.state.peers().some(node => node.shardId === cluster.state.myself.shardId)
    return finder.mayHaveNamedHistory(path) && (yield* isWatched(context))
  }

  private unload(): void {
    const { server, turns } = this.context
    turns.begin()
    emptyData(server)
    while (server.keyspace.reclaim());
  }
}
