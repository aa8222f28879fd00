/**
 * After a forced promotion of the other site, a deposed server may have writes that the new primary never
 * got. Before a sync destroys them, this saves them as a file of commands that any client can send. If the
 * log does not reach back to the fork, it saves a snapshot of all data instead.
 *
 * A file gets its name only when it is complete, and the name says which writes it has. So if that name
 * exists, an earlier attempt has succeeded, and its file is kept.
 */
import { viewedBuffer } from '../../shared/bytes/view.ts'
import type { Args } from '../../shared/resp/args.ts'
import { encodeRequest } from '../../shared/resp/request.ts'
import { BAD, MORE, RequestParser } from '../../shared/resp/request-parser.ts'
import { LOGGED_BULK_MAX } from '../log/command-log.ts'
import type { Disk, NewFile } from '../persistence/disk.ts'
import { beginRdbFile } from '../persistence/open-image.ts'
import { Rank } from '../persistence/snapshot-queue.ts'
import type { Quorum } from '../quorum/quorum.ts'
import { runTask, type Task, waitFor } from '../scheduler/task.ts'
import { ClientWrites } from './client-writes.ts'

type Result = { path: string } | { error: string }

const PIECE = 256 * 1024
const SLICE_US = 4000

/** The path is '' if no write was lost. `fork` is -1 if no history is shared. `done` runs in a later turn. */
export function keepLostWrites(
  quorum: Quorum,
  fork: number,
  epoch: number,
  done: (result: Result) => void,
): void {
  runTask(new LostTail(quorum, fork, epoch).keep(done))
}

class Unreadable extends Error {}

class LostTail {
  private readonly quorum: Quorum
  private readonly disk: Disk
  private readonly fork: number
  private readonly end: number
  private readonly title: string
  /** The path without its extension. */
  private readonly stem: string
  private readonly temporary: string
  /** Begun at the first write. */
  private file: NewFile | null = null

  constructor(quorum: Quorum, fork: number, epoch: number) {
    const { replication, server, world } = quorum
    this.quorum = quorum
    this.disk = replication.wiring.saves.newDisk()
    this.fork = fork
    this.end = server.replicationLog.committed
    this.title = `lost-writes-${epoch}-${Math.max(0, fork)}`
    this.stem = world.files.resolve(`${this.title}-${replication.history.id.slice(0, 8)}`)
    this.temporary = `temp-lost-writes-${replication.wiring.ownPort()}`
  }

  *keep(done: (result: Result) => void): Task {
    const { files } = this.quorum.world
    yield* this.pause()
    const path = [`${this.stem}.resp`, `${this.stem}.rdb`].find(each => files.existsNow(each))
    let result: Result
    try {
      result = path === undefined ? yield* this.keepCommands() : { path }
    } catch (error) {
      if (!(error instanceof Unreadable)) throw error
      this.file?.abandon()
      result = yield* this.keepSnapshot()
    }
    // The earlier attempt may have ended between the rename and the sync of the directory.
    if (path !== undefined) {
      const error = yield* waitFor<Error | null>(resume => files.syncDirectory(files.directory(), resume))
      if (error !== null) result = { error: error.message }
    }
    yield* this.pause()
    done(result)
  }

  private pause(ms = 1): Task {
    const { world } = this.quorum
    return waitFor(resume => world.after(ms, () => world.outsideScript(resume)))
  }

  /** @throws Unreadable */
  private *keepCommands(): Task<Result> {
    if (this.fork < 0) throw new Unreadable()
    const writes = new ClientWrites(this.fork, bytes => this.write(bytes))
    const parser = new RequestParser()
    const piece = viewedBuffer(PIECE)
    for (let at = this.fork; at < this.end && !this.file?.error;) {
      const bytes = yield* this.readLog(at, this.end, piece)
      at += bytes.length
      for (const request of requestsIn(parser, bytes)) {
        const words = writes.read(request)
        if (words === null) continue
        if (writes.db < 0) writes.db = yield* this.dbAtFork()
        writes.add(words)
      }
      while (this.file?.error === null && this.file.waiting > 16 * PIECE) yield* this.pause()
    }
    if (writes.lacksChunks) throw new Unreadable()
    const { file } = this
    if (file === null) return { path: '' }
    const error = file.error ?? (yield* waitFor<string | null>(resume => file.commit(resume)))
    if (error === null) return { path: `${this.stem}.resp` }
    file.abandon()
    return { error }
  }

  private write(bytes: Uint8Array): void {
    if (this.file === null) {
      this.file = this.disk.create(this.temporary, `${this.stem}.resp`, () => {})
      // The title is the same on all servers, so a replay notices if it has applied another server's copy.
      this.write(encodeRequest(['ECHO', this.title]))
    }
    this.file.write(bytes, bytes.length)
  }

  /** Reads as much of the log from `from` on as is at hand, up to `to`, into `piece`. */
  private *readLog(from: number, to: number, piece: Uint8Array): Task<Uint8Array> {
    const log = this.quorum.server.replicationLog
    yield* this.pause()
    const length = Math.min(PIECE, to - from)
    if (log.covers(from) && to <= log.end) {
      const bytes = log.read(from, length)
      piece.set(bytes)
      return piece.subarray(0, bytes.length)
    }
    const bytes = piece.subarray(0, Math.max(1, Math.min(length, log.onDisk.end - from)))
    if (yield* waitFor<boolean>(resume => log.onDisk.read(from, bytes, resume))) return bytes
    throw new Unreadable()
  }

  /**
   * The database that was selected at the fork. The log cannot be read backwards, so this scans the
   * incremental file from its beginning, where a SELECT is certain.
   */
  private *dbAtFork(): Task<number> {
    const { onDisk } = this.quorum.server.replicationLog
    const extent = onDisk.extentAt(this.fork)
    if (extent === undefined) throw new Unreadable()
    const parser = new RequestParser()
    let db = 0
    const scan = (bytes: Uint8Array): number => {
      for (const args of requestsIn(parser, bytes)) if (args.is(0, 'SELECT')) db = args.integer(1)
      return bytes.length
    }
    for (let at = 0; at < extent.position;) {
      const end = Math.min(extent.position, at + PIECE)
      const bytes = yield* waitFor<Uint8Array | null>(resume => onDisk.readPart(extent.part, at, end, resume))
      if (bytes === null) throw new Unreadable()
      at += scan(bytes)
    }
    const piece = viewedBuffer(PIECE)
    for (let at = extent.offset; at < this.fork;) at += scan(yield* this.readLog(at, this.fork, piece))
    return db
  }

  private *keepSnapshot(): Task<Result> {
    const { replication, server } = this.quorum
    if (this.end === 0 && server.keyspace.keys() === 0) return { path: '' }
    const { snapshots } = replication.wiring.saves
    const walker = { rank: Rank.asked }
    while (server.loading || !snapshots.admits(walker)) yield* this.pause(100)
    const path = `${this.stem}.rdb`
    let result: Result = { path }
    const ended = (error: string | null): void => {
      if (error !== null) result = { error }
    }
    const names = { temporary: this.temporary, name: path }
    const image = beginRdbFile(server, this.disk, names, { place: null, wake: () => {}, ended })
    snapshots.began(walker, image)
    while (!image.done) yield* this.pause(image.slice(SLICE_US) ? 1 : 10)
    return result
  }
}

function* requestsIn(parser: RequestParser, bytes: Uint8Array): Generator<Args> {
  parser.maxBulk = LOGGED_BULK_MAX
  parser.feed(bytes, bytes.length)
  for (let found = parser.next(); found !== MORE; found = parser.next()) {
    if (found === BAD) throw new Unreadable()
    if (parser.args.argc > 0) yield parser.args
  }
  parser.retain()
}
