/**
 * Loads the append only file when the server starts: finds its parts (`find-aof.ts`), loads one after the
 * other while clients get LOADING errors, cuts off an incomplete end, and opens the file for appending. If a
 * part cannot be loaded, the process ends: continuing without it would destroy it.
 */
import { lstatSync, truncateSync } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import { systemReason } from '../../shared/io/config-files.ts'
import type { Engine } from '../engine/engine.ts'
import type { Aof } from '../persistence/aof/aof.ts'
import { type AofEnd, AofError, AofLoader } from '../persistence/aof/aof-loader.ts'
import { type AofPart, EMPTY_MANIFEST, type Manifest } from '../persistence/aof/manifest.ts'
import { reportAof } from '../persistence/load-report.ts'
import type { Persistence } from '../persistence/persistence.ts'
import type { StreamPlace } from '../persistence/rdb-start.ts'
import { Fatal, FindAof } from './find-aof.ts'
import { feedFile, loadData } from './load-data.ts'
import type { Turns } from './turns.ts'

interface AofStartEvents {
  /** Called when the server has finished loading. */
  settled(): void
  /**
   * Called with the position of the loaded data in the replication history; nothing has been logged since.
   */
  restore(place: StreamPlace): void
  /** Called instead if only the address of the data's primary is known. */
  comesFrom(address: string): void
}

export class AofStart {
  private readonly aof: Aof
  private readonly engine: Engine
  private readonly finder: FindAof
  private readonly persistence: Persistence
  private readonly turns: Turns
  private readonly events: AofStartEvents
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

  constructor(aof: Aof, engine: Engine, persistence: Persistence, turns: Turns, events: AofStartEvents) {
    this.aof = aof
    this.engine = engine
    this.finder = new FindAof(aof.files, engine.server)
    this.persistence = persistence
    this.turns = turns
    this.events = events
    this.last = 0
    this.place = null
    this.origin = null
    this.diverged = null
    this.offset = 0
    this.hasSkipped = false
  }

  /** Loads the data and switches the append only file on. */
  async run(): Promise<void> {
    const { server } = this.engine
    try {
      this.turns.begin()
      const manifest = this.finder.manifest()
      if (manifest === EMPTY_MANIFEST) await this.loadSaved()
      const total = await this.loadParts(manifest)
      if (this.diverged !== null) server.divergence.restore(this.diverged)
      // Must come before any write: the file continues with the log from this position.
      if (this.place !== null) this.events.restore(this.place)
      else {
        server.log.reset(this.offset)
        if (this.origin !== null) this.events.comesFrom(this.origin)
      }
      await this.open(manifest, total)
    } catch (error) {
      const { errno } = error as NodeJS.ErrnoException
      if (!(error instanceof Fatal) && errno === undefined) throw error
      const reason = error instanceof Fatal ? error.reason : systemReason(error)
      if (reason !== null) server.notice.warning(reason)
      process.exit(1)
    } finally {
      this.persistence.load = null
      server.setLoading(false)
      this.events.settled()
    }
  }

  /**
   * There is no append only file yet, because it was just switched on in the configuration: loads the last
   * RDB file, which becomes its base. Redis would start empty, and save that.
   */
  private async loadSaved(): Promise<void> {
    const { store, notice } = this.engine.server
    if (lstatSync(store.path('dbfilename'), { throwIfNoEntry: false }) === undefined) return
    notice.notice(`There is no append only file yet: it begins with the data of ${store.path('dbfilename')}`)
    this.place = await loadData(this.persistence, this.turns, () => this.events.settled())
    // The data is not in the append only file yet.
    this.engine.server.setLoading(true)
    this.events.settled()
  }

  private open(manifest: Manifest, total: number): Promise<void> {
    this.turns.begin()
    return new Promise((resolve, reject) => {
      this.aof.open(manifest, { total, last: this.last }, error => {
        if (error === null) resolve()
        else reject(new Fatal(error))
      })
    })
  }

  // The parts -----------------------------------------------------------------------------------------------

  /** Loads all parts; returns their total size in bytes. */
  private async loadParts({ base, incremental }: Manifest): Promise<number> {
    const parts = [...(base === null ? [] : [base]), ...incremental]
    if (parts.length === 0) return 0
    const { notice } = this.engine.server
    const startedAt = Date.now()
    const sizes = parts.map(part => this.finder.sizeOf(part))
    const load = { startedAt, totalBytes: sizes.reduce((a, b) => a + b), loadedBytes: 0 }
    this.persistence.load = load
    let total = 0
    for (const [i, part] of parts.entries()) {
      const since = Date.now()
      // If the later parts are empty, this one may also have an incomplete end.
      const mayBeTorn = sizes.slice(i + 1).every(size => size === 0)
      const size = await this.loadPart(part, sizes[i]!, mayBeTorn, bytes => {
        load.loadedBytes += bytes
      })
      total += size
      if (part === incremental.at(-1)) this.last = size
      const kind = part === base ? 'base' : 'incr'
      notice.notice(`DB loaded from ${kind} file ${part.name}: ${seconds(since)} seconds`)
    }
    const { folder } = this.aof.files
    const files = parts.map(part => folder.file(part.name))
    const unkept = this.hasSkipped ? this.persistence.keepSkipped(folder.stem, files) : null
    if (unkept !== null) throw new Fatal(unkept)
    notice.notice(`DB loaded from append only file: ${seconds(startedAt)} seconds`)
    return total
  }

  /** Loads one part; returns its size in bytes afterwards. */
  private async loadPart(
    { name }: AofPart,
    size: number,
    mayBeTorn: boolean,
    tell: (bytes: number) => void,
  ): Promise<number> {
    if (size === 0) return 0
    const file = await this.openPart(name)
    const loader = new AofLoader(this.engine)
    try {
      await feedFile(file, size, loader, this.turns, this.engine.server.store, tell)
      this.turns.begin()
      const end = loader.finish()
      this.place = end.place
      this.diverged = end.diverged
      this.hasSkipped ||= loader.hasSkipped
      this.offset = end.offset ?? this.offset
      if (end.origin !== undefined) this.origin = end.origin
      if (loader.image !== null) this.persistence.loaded(loader.image)
      return end.torn ? this.cutOff(name, end, mayBeTorn) : size
    } catch (error) {
      if (!(error instanceof AofError)) throw error
      loader.discard()
      reportAof(this.engine.server.notice, name, error)
      throw new Fatal(null)
    } finally {
      await file.close()
    }
  }

  private async openPart(name: string): Promise<FileHandle> {
    try {
      return await open(this.aof.files.folder.file(name), 'r')
    } catch (error) {
      throw new Fatal(`Can't open the append-only file ${name} for reading: ${systemReason(error)}`)
    }
  }

  private cutOff(name: string, { valid, openTransaction }: AofEnd, mayBeTorn: boolean): number {
    const { notice, store } = this.engine.server
    if (openTransaction) notice.warning(`Revert incomplete MULTI/EXEC transaction in AOF file ${name}`)
    if (!mayBeTorn) {
      notice.warning(`The append only file ${name} ends inside a command: it is whole up to byte ${valid}`)
      throw new Fatal('Fatal error: the truncated file is not the last file')
    }
    if (!store.bool('aof-load-truncated')) {
      notice.warning(`The append only file ${name} ends inside a command: it is whole up to byte ${valid}`)
      throw new Fatal(
        `Unexpected end of file reading the append only file ${name}. You can: ` +
          '1) Make a backup of your AOF file, then use ./redis-check-aof --fix <filename.manifest>. ' +
          "2) Alternatively you can set the 'aof-load-truncated' configuration option to yes and restart " +
          'the server.',
      )
    }
    notice.warning(`!!! Warning: short read while loading the AOF file ${name}!!!`)
    notice.warning(`!!! Truncating the AOF ${name} at offset ${valid} !!!`)
    truncateSync(this.aof.files.folder.file(name), valid)
    notice.warning(`AOF ${name} loaded anyway because aof-load-truncated is enabled`)
    return valid
  }
}

function seconds(since: number): string {
  return ((Date.now() - since) / 1000).toFixed(3)
}
