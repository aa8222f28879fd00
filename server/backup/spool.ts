/**
 * The bytes of the held log. The newest are in the command log's memory. When the store or the archiver falls
 * behind, the oldest move to unlinked files, which disappear with the process and need no sync. Their
 * checksums stay in memory.
 */
import { assert } from '../../shared/bytes/assert.ts'
import { crc32 } from '../../shared/bytes/crc32.ts'
import { FileError, type Files, type OpenFile, type Result } from '../../shared/ports/files.ts'
import type { Server } from '../engine/server.ts'
import type { CommandLog, LogReader } from '../log/command-log.ts'
import { WRONG_SUM } from '../persistence/files/compare-file.ts'
import { runTask, type Task } from '../scheduler/task.ts'
import type { Lane } from './lane.ts'
import { bufferBytes } from './reach.ts'
import { damagedScratch, scratchName } from './snapshot-file.ts'

/** Shares of `backup-buffer-size`: what stays in memory, and what is written at once. */
export const MEMORY_SHARE = 1 / 2
const PIECE_SHARE = 1 / 8
const PIECE_BYTES_MAX = 16 * 2 ** 20
/** Disk space is freed one file at a time, so `backup-spool-size` is divided into this many files. */
const FILES = 16
/** The spool leaves this much of the disk free, in addition to room for two copies of the data. */
const FREE_BYTES_MIN = 2 ** 30
const BLOCK_BYTES = 256 * 1024

/** A file with the log between two offsets. */
interface Extent {
  readonly file: OpenFile
  readonly start: number
  end: number
  isOpenEnded: boolean
  /** Each is read as a whole, and has the CRC32 `sum`. */
  readonly blocks: { readonly start: number; readonly end: number; readonly sum: number }[]
}

export class Spool implements LogReader {
  /** The offset of the first byte that is only in memory; -1 while nothing is held. */
  offset = -1
  /** Why the last piece was not written; '' if it was, or if the store has taken log since. */
  problem = ''
  isWriting = false
  /** A part of the log is lost, so all of it must be given up. */
  isDamaged = false
  private readonly server: Server
  private readonly log: CommandLog
  private readonly files: Files
  private readonly lane: Lane
  private readonly extents: Extent[] = []
  /**
   * Counts the calls of `clear`. A write that was running during one has bytes of a log that we no longer
   * hold.
   */
  private clearings = 0

  constructor(server: Server, files: Files, lane: Lane) {
    this.server = server
    this.log = server.replicationLog
    this.files = files
    this.lane = lane
  }

  private get name(): string {
    return `${scratchName(this.server, this.files)}.spool`
  }

  get memoryBytes(): number {
    return this.offset < 0 ? 0 : this.log.end - this.offset
  }

  get diskBytes(): number {
    return this.offset - (this.extents[0]?.start ?? this.offset)
  }

  /** `offset` must still be in the log. */
  begin(offset: number): void {
    this.offset = offset
    this.log.addReader(this)
  }

  releaseUntil(offset: number): void {
    while (this.extents.length > 0 && this.extents[0]!.end <= offset) this.extents.shift()!.file.close()
    this.leaveMemory(offset)
    this.problem = ''
  }

  clear(): void {
    for (const { file } of this.extents.splice(0)) file.close()
    if (this.offset >= 0) this.log.removeReader(this, this.offset)
    this.offset = -1
    this.problem = ''
    this.isDamaged = false
    this.clearings++
  }

  /**
   * Fills `bytes` with the log from `start` on, which must stay held meanwhile.
   * @throws StoreError
   */
  *read(lane: Lane, start: number, bytes: Uint8Array): Task {
    for (let filled = 0, buffer: Buffer | undefined; filled < bytes.length;) {
      const at = start + filled
      const extent = this.extents.find(({ end }) => at < end)
      if (extent === undefined) return this.copy(at, bytes.subarray(filled))
      const block = extent.blocks.find(({ end }) => at < end)!
      buffer ??= Buffer.allocUnsafeSlow(BLOCK_BYTES)
      const piece = buffer.subarray(0, block.end - block.start)
      const what = yield* lane.read(extent.file, block.start - extent.start, piece, 'the spooled log')
      if (what !== null || crc32(piece) !== block.sum) {
        this.isDamaged = true
        const next = 'Unless another server holds that log, the backups have a gap until the next snapshot.'
        throw damagedScratch(this.server, this.name, what ?? WRONG_SUM, next)
      }
      filled += piece.copy(bytes, filled, at - block.start)
    }
  }

  /** Moves the oldest bytes to the disk, in the background, for as long as `isDue`. */
  spill(isDue: () => boolean): void {
    if (!this.isWriting) runTask(this.writePieces(isDue))
  }

  /**
   * Asserts that the files and the memory hold the log from `offset` to its end, without a hole or an
   * overlap.
   */
  check(offset: number): void {
    let at = this.extents[0]?.start ?? this.offset
    assert(at <= offset && offset <= this.offset, 'the spool has the beginning of the held log')
    for (const { start, end } of this.extents) {
      assert(start === at && end > offset, 'the files of the spool follow each other, and are needed')
      at = end
    }
    assert(at === this.offset && at <= this.log.end, 'memory goes on where the files of the spool end')
  }

  private leaveMemory(until: number): void {
    const step = until - this.offset
    if (step <= 0) return
    this.offset = until
    this.log.readerStepped(this, step)
  }

  private copy(start: number, bytes: Uint8Array): void {
    for (let filled = 0; filled < bytes.length;) {
      const view = this.log.read(start + filled, bytes.length - filled)
      assert(view.length > 0, 'only logged bytes are read')
      bytes.set(view, filled)
      filled += view.length
    }
  }

  private *writePieces(isDue: () => boolean): Task {
    const length = Math.min(PIECE_BYTES_MAX, Math.floor(PIECE_SHARE * bufferBytes(this.server.store)))
    this.isWriting = true
    try {
      for (let bytes: Uint8Array | undefined; isDue() && this.memoryBytes >= length;) {
        yield* this.expectRoom(length)
        bytes ??= Buffer.allocUnsafeSlow(length)
        if (this.memoryBytes >= length) yield* this.writePiece(bytes)
        this.problem = ''
      }
    } catch (error) {
      if (!(error instanceof FileError)) throw error
      this.problem = error.message
    }
    this.isWriting = false
  }

  private *expectRoom(length: number): Task {
    const { server } = this
    if (this.diskBytes + length > server.store.number('backup-spool-size'))
      throw new FileError('ENOSPC', 'backup-spool-size is reached')
    const free = yield* this.call<number>(done => this.files.freeBytes('.', done))
    if (free - length < FREE_BYTES_MIN + 2 * server.keyspace.arena.used)
      throw new FileError('ENOSPC', 'Too little of the disk is free')
  }

  private *writePiece(bytes: Uint8Array): Task {
    const { clearings, extents, offset: start } = this
    const end = start + bytes.length
    this.copy(start, bytes)
    const last = extents.at(-1)?.isOpenEnded ? extents.at(-1) : undefined
    const extent: Extent = last ?? { file: yield* this.create(), start, end, isOpenEnded: false, blocks: [] }
    extent.isOpenEnded = false
    try {
      const written = yield* this.call<number>(done => extent.file.write(bytes, 0, bytes.length, done))
      if (written < bytes.length) throw new FileError('ENOSPC', 'The disk is full')
      // During the write, the spool may have been cleared, or an upload may have released these bytes or
      // their file.
      if (
        clearings !== this.clearings ||
        this.offset >= end ||
        extents.includes(extent) !== (extent === last)
      )
        return
      if (extent !== last) extents.push(extent)
      extent.end = end
      for (let at = 0; at < bytes.length; at += BLOCK_BYTES) {
        const block = bytes.subarray(at, at + BLOCK_BYTES)
        extent.blocks.push({ start: start + at, end: start + at + block.length, sum: crc32(block) })
      }
      extent.isOpenEnded = end - extent.start < this.server.store.number('backup-spool-size') / FILES
      this.leaveMemory(end)
    } finally {
      if (extent !== last && !extents.includes(extent)) extent.file.close()
    }
  }

  private *create(): Task<OpenFile> {
    const { files, name } = this
    yield* this.call(done => files.remove(name, error => done(error, null)))
    const file = yield* this.call<OpenFile>(done => files.open(name, 'create-read', done, { bits: 0o600 }))
    yield* this.lane.wait<unknown>(done => files.remove(name, done))
    return file
  }

  /** @throws FileError */
  private *call<T>(begin: (done: Result<T>) => void): Task<T> {
    const result = yield* this.lane.wait<T | FileError>(resume =>
      begin((error, value) => resume(error ?? value)),
    )
    if (result instanceof FileError) throw result
    return result
  }
}
