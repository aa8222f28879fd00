/**
 * A server without sockets whose disk is a map of names to bytes: nothing is written before the test says so,
 * and writes can fail.
 */
import { bgsave } from '../../../server/commands/server/bgsave.ts'
import { debug } from '../../../server/commands/server/debug/debug.ts'
import { lastsave } from '../../../server/commands/server/lastsave.ts'
import { save } from '../../../server/commands/server/save.ts'
import { PERSISTENCE } from '../../../server/info/persistence.ts'
import { Subject } from '../../../server/info/subject.ts'
import type { Disk, NewFile } from '../../../server/persistence/disk.ts'
import type { Persistence } from '../../../server/persistence/persistence.ts'
import { RdbLoader, type RdbLoaderOptions } from '../../../server/persistence/rdb-loader.ts'
import { beginSnapshot, openRdb, type StreamPlace } from '../../../server/persistence/rdb-start.ts'
import { rdbForm } from '../../../server/rdb/write/rdb-image.ts'
import { infoLines } from '../../../shared/info/info.ts'
import { standIn } from '../../support/stand-in.ts'
import { ServerRoom } from '../commands/server-room.ts'

export const FULL = 'No space left on device'

class ModelFile implements NewFile {
  readonly name: string
  waiting = 0
  error: string | null = null
  abandoned = false
  /** Called when the file is safe, after `commit` was called. */
  private done: ((error: string | null) => void) | null = null
  private readonly disk: ModelDisk
  private readonly onRoom: () => void
  readonly chunks: Buffer[] = []

  constructor(disk: ModelDisk, name: string, onRoom: () => void) {
    this.disk = disk
    this.name = name
    this.onRoom = onRoom
  }

  get committing(): boolean {
    return this.done !== null
  }

  write(chunk: Uint8Array, length: number): void {
    if (this.error !== null) return
    this.chunks.push(Buffer.from(chunk.subarray(0, length)))
    this.waiting += length
  }

  commit(done: (error: string | null) => void): void {
    this.done = done
  }

  abandon(): void {
    this.abandoned = true
  }

  /** The disk has written everything that waits; if that was all, the file is safe. */
  drain(): void {
    this.waiting = 0
    this.onRoom()
    if (this.done === null || this.abandoned) return
    this.disk.files.set(this.name, Buffer.concat(this.chunks))
    this.end(null)
  }

  /** The next write fails. */
  fail(): void {
    this.error = FULL
    this.waiting = 0
    if (this.done === null) this.onRoom()
    else this.end(FULL)
  }

  private end(error: string | null): void {
    const done = this.done!
    this.done = null
    done(error)
  }
}

export class ModelDisk implements Disk {
  readonly files = new Map<string, Buffer>()
  /** Files written in the background, the latest last. */
  readonly made: ModelFile[] = []
  /** Whether files that are written at once fail. */
  full = false

  create(_temporary: string, name: string, onRoom: () => void): ModelFile {
    const file = new ModelFile(this, name, onRoom)
    this.made.push(file)
    return file
  }

  createNow(_temporary: string, name: string): NewFile {
    const file = new ModelFile(this, name, () => {})
    if (this.full) file.error = FULL
    file.commit = done => {
      const failed = file.error
      if (failed === null) this.files.set(name, Buffer.concat(file.chunks))
      done(failed)
    }
    return file
  }

  readNow(name: string, take: (bytes: Uint8Array, length: number) => void): string | null {
    const bytes = this.files.get(name)
    if (bytes === undefined) return 'No such file or directory'
    take(bytes, bytes.length)
    return null
  }
}

export class SavingScene {
  readonly room: ServerRoom
  readonly disk = new ModelDisk()
  readonly persistence: Persistence
  /** The lines of the log. */
  readonly said: string[] = []
  place: StreamPlace | null = null
  wakes = 0
  /** What a snapshot's worker would still have to write. */
  copiedBytes = 0

  /** In the given room, or in one with the commands that save. */
  constructor(options: Record<string, string> | ServerRoom = {}) {
    const room = options instanceof ServerRoom ? options : roomThatSaves(options)
    const { server } = room
    const note = (text: string): number => this.said.push(text)
    Object.assign(server, { logger: { debug: note, verbose: note, notice: note, warning: note } })
    this.room = room
    this.persistence = room.node.persistence
    standIn(room.node.disks.saves, this.disk)
    // biome-ignore lint/complexity/useLiteralKeys: a private field.
    Object.assign(this.persistence['parts'], {
      place: () => this.place,
      copiedBytes: () => this.copiedBytes,
      wake: () => this.wakes++,
    })
    room.diskError = () => this.persistence.diskError()
  }

  /** The file that is being written in the background. */
  get file(): ModelFile {
    return this.disk.made.at(-1)!
  }

  get saved(): Buffer | undefined {
    return this.disk.files.get('dump.rdb')
  }

  info(field: string): string | undefined {
    const lines = infoLines(PERSISTENCE, new Subject(this.room.engine.ctx))
    return lines.find(line => line.startsWith(`${field}:`))?.slice(field.length + 1)
  }

  /** Runs slices until the walk has ended. */
  walk(): void {
    for (let n = 0; !this.file.committing; n++) {
      if (!this.persistence.slice() && !this.file.committing) this.file.drain()
      if (n > 1e6) throw new Error('the walk does not end')
    }
  }

  /** Runs slices until the save has ended. */
  finish(): void {
    this.walk()
    this.file.drain()
  }

  /** Advances the time in ticks. */
  tick(ms: number): void {
    for (let passed = 0; passed < ms; passed += 100) {
      this.room.pass(Math.min(100, ms - passed))
      this.persistence.cron()
    }
  }
}

function roomThatSaves(options: Record<string, string>): ServerRoom {
  const room = new ServerRoom({ save: '', ...options }, [save, bgsave, lastsave, debug])
  room.server.store.put('enable-debug-command', ['yes'])
  return room
}

/** A file with the data of a room. */
export function rdbOf(room: ServerRoom, place: StreamPlace | null = null): Buffer {
  const chunks: Buffer[] = []
  const keep = (chunk: Uint8Array, length: number): void => {
    chunks.push(Buffer.from(chunk.subarray(0, length)))
  }
  const writer = openRdb(room.server, keep, place)
  const snapshot = beginSnapshot(room.server, rdbForm(writer))
  while (snapshot.step());
  writer.eof()
  return Buffer.concat(chunks)
}

/** Loads a file into an empty room. */
export function load(room: ServerRoom, file: Uint8Array, options: RdbLoaderOptions): RdbLoader {
  const loader = new RdbLoader(room.server, room.server.keyspace.databases, options)
  for (let at = 0; at < file.length; ) at += loader.push(file, at, Math.min(50_000, file.length - at))
  loader.finish()
  return loader
}

/** A room with the data of a file. */
export function roomWith(file: Uint8Array): ServerRoom {
  const room = new ServerRoom()
  load(room, file, { dropExpired: false })
  return room
}
