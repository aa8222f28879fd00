/**
 * The room for a history that a server keeps beside its data files. Those come first: they need room for one
 * more copy of the data, in a rewrite or a full sync. So the history gives way in three steps as the disk
 * fills. Its older spans are deleted, then it takes no snapshot, and at last it is deleted whole.
 *
 * This also deletes a history that nobody continues, such as the one from before `backup-to` named a store,
 * or from before a move to shards.
 */
import type { Files } from '../../shared/ports/files.ts'
import { LOCAL_DIRECTORY } from '../config/directives/backup.ts'
import type { Server } from '../engine/server.ts'
import { runTask, type Task } from '../scheduler/task.ts'
import type { Turns } from '../scheduler/turns.ts'
import { factName } from './facts.ts'
import { Lane } from './lane.ts'
import { HOUR_MS, isUnsharded } from './layout.ts'
import { readDeployments } from './ownership.ts'
import { LOCAL_RETENTION_S, retentionOf } from './reach.ts'
import { StoreError, type StorePort } from './store.ts'
import { StoredFolder } from './stored-folder.ts'

/** For the append only file to grow into, however small the data is. */
const MARGIN_BYTES = 256 * 2 ** 20
const MEASURE_MS = 1000
/** The archiver has this long to make room by deleting older spans. */
const GRACE_MS = 5000

export class OwnDisk {
  readonly store: StorePort
  /** Infinite if the file system does not tell, and NaN until it has been asked. */
  freeBytes: number = Number.NaN
  mayHaveHistory: boolean
  private readonly server: Server
  private readonly files: Files
  private readonly turns: Turns
  private readonly lane: Lane
  private measureAt = 0
  private sweepAt = 0
  private formerAt = 0
  /** Since when the data files have lacked room. */
  private shortSince = Infinity
  private isSweeping = false

  constructor(server: Server, files: Files, turns: Turns, store: StorePort) {
    this.server = server
    this.files = files
    this.turns = turns
    this.store = store
    this.lane = new Lane(store, turns)
    this.mayHaveHistory = files.existsNow(LOCAL_DIRECTORY)
  }

  /** What is missing for a snapshot, which takes the room of two copies of the data until it is stored. */
  get lackBytes(): number {
    return Math.max(0, this.neededBytes - this.freeBytes) || 0
  }

  private get neededBytes(): number {
    return 2 * this.server.keyspace.arena.used + MARGIN_BYTES
  }

  /** Why no snapshot can be taken, or ''. */
  get problem(): string {
    if (this.lackBytes === 0) return ''
    const needed = Math.ceil(this.neededBytes / 2 ** 20)
    return `The disk has no room for a history, which needs ${needed} MiB free. Enlarge it, or set backup-to`
  }

  get mayBegin(): boolean {
    return this.freeBytes >= this.neededBytes && !this.isSweeping && !this.isExhausted
  }

  /** Whether the archiver must stop, so that the whole history can be deleted. */
  get isExhausted(): boolean {
    return this.turns.nowMs() - this.shortSince >= GRACE_MS
  }

  /** @param use what the archiver of this history does; a snapshot borrows the room of the data files */
  tick(use: 'none' | 'log' | 'snapshot'): void {
    const now = this.turns.nowMs()
    const isShort =
      this.freeBytes < (use === 'snapshot' ? 0 : this.server.keyspace.arena.used) + MARGIN_BYTES / 2
    this.shortSince = isShort ? Math.min(this.shortSince, now) : Infinity
    this.mayHaveHistory ||= use !== 'none'
    if (use !== 'none') this.sweepAt = 0
    if (now >= this.measureAt) runTask(this.measure(this.lane))
    if (this.isSweeping) return
    if (now >= this.formerAt && this.server.metadata.get('growth', 'former')) {
      this.formerAt = now + HOUR_MS
      runTask(this.sweep(false, isUnsharded))
    }
    if (use !== 'none' || !this.mayHaveHistory || this.isSweeping) return
    // After a start, the archiver needs a moment to begin.
    this.sweepAt ||= now + HOUR_MS
    if (this.isExhausted || now >= this.sweepAt) runTask(this.sweep(this.isExhausted))
  }

  *measure(lane: Lane): Task {
    this.measureAt = Infinity
    yield* lane.wait(resume =>
      this.files.freeBytes('.', (error, bytes) => {
        this.freeBytes = error === null ? bytes : Infinity
        this.measureAt = this.turns.nowMs() + MEASURE_MS
        resume()
      }),
    )
  }

  /** Deletes the folders that have expired, or all. */
  private *sweep(takesAll: boolean, isMeant = (_folder: string): boolean => true): Task {
    const { lane, server } = this
    const untilMs = server.keyspace.state.now - 1000 * Math.max(LOCAL_RETENTION_S, retentionOf(server))
    this.isSweeping = true
    try {
      const all = (yield* lane.follow(readDeployments())).flatMap(({ folders }) => folders)
      const ended = all.filter(({ name, endMs }) => isMeant(name) && (takesAll || endMs < untilMs))
      for (const { name, facts } of ended) {
        const folder = new StoredFolder(lane, name)
        yield* folder.removeHistory()
        for (const fact of facts) yield* folder.remove(factName(fact))
        if (takesAll) server.logger.warning(`Backup: the data files need the room of the history ${name}.`)
        else server.logger.notice(`Backup: the history ${name} on this disk has expired, and is deleted.`)
      }
      this.mayHaveHistory = ended.length < all.length
    } catch (error) {
      if (!(error instanceof StoreError)) throw error
      server.logger.warning(`Backup: ${error.message}.`)
    }
    this.isSweeping = false
    this.sweepAt = 0
    this.shortSince = Infinity
  }
}
