/** A server without sockets on a simulated disk, which writes in the background only when the test says so. */
import { bgsave } from '../../../server/commands/server/bgsave.ts'
import { debug } from '../../../server/commands/server/debug/debug.ts'
import { lastsave } from '../../../server/commands/server/lastsave.ts'
import { save } from '../../../server/commands/server/save.ts'
import { PERSISTENCE } from '../../../server/info/persistence.ts'
import { Subject } from '../../../server/info/subject.ts'
import type { NewFile } from '../../../server/persistence/disk.ts'
import type { Persistence } from '../../../server/persistence/persistence.ts'
import { RdbLoader, type RdbLoaderOptions } from '../../../server/persistence/rdb-loader.ts'
import { beginSnapshot, openRdb, type StreamPlace } from '../../../server/persistence/rdb-start.ts'
import { rdbForm } from '../../../server/rdb/write/rdb-image.ts'
import { infoLines } from '../../../shared/info/info.ts'
import { ServerRoom } from '../commands/server-room.ts'
import { SteppedFiles } from './stepped-files.ts'

export const FULL = 'No space left on device'

/** Notes what the saver asks of a file. */
function watched(file: NewFile) {
  const { commit, abandon } = file
  const it = Object.assign(file, { committing: false, givenUp: false })
  it.commit = done => {
    it.committing = true
    commit.call(file, done)
  }
  it.abandon = () => {
    it.givenUp = true
    abandon.call(file)
  }
  return it
}

export class SavingScene {
  readonly room: ServerRoom
  private readonly files = new SteppedFiles()
  readonly disk = this.files.disk
  /** Files written in the background, the latest last. */
  readonly made: ReturnType<typeof watched>[] = []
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
    const { saves } = room.node.disks
    const create = saves.create.bind(saves)
    Object.assign(saves, { files: this.files })
    saves.create = (...args) => {
      this.made.push(watched(create(...args)))
      return this.file
    }
    // biome-ignore lint/complexity/useLiteralKeys: a private field.
    Object.assign(this.persistence['parts'], {
      place: () => this.place,
      copiedBytes: () => this.copiedBytes,
      wake: () => this.wakes++,
    })
    room.diskError = () => this.persistence.diskError()
  }

  /** The file that is being written in the background. */
  get file() {
    return this.made.at(-1)!
  }

  get saved(): Buffer | undefined {
    return this.disk.file('dump.rdb')?.content
  }

  info(field: string): string | undefined {
    const lines = infoLines(PERSISTENCE, new Subject(this.room.engine.ctx))
    return lines.find(line => line.startsWith(`${field}:`))?.slice(field.length + 1)
  }

  /** The disk does everything that waits; if that was all, the file is safe. */
  drain(): void {
    while (!this.files.idle) this.files.step()
  }

  /** The same on a full disk. */
  fail(): void {
    this.disk.refusesNames = this.file.committing ? null : 'ENOSPC'
    this.disk.room = 0
    this.drain()
    this.disk.refusesNames = null
    this.disk.room = Number.POSITIVE_INFINITY
  }

  /** Runs slices until the walk has ended. */
  walk(): void {
    for (let n = 0; !this.file.committing; n++) {
      if (!this.persistence.slice() && !this.file.committing) this.drain()
      if (n > 1e6) throw new Error('the walk does not end')
    }
  }

  /** Runs slices until the save has ended. */
  finish(): void {
    this.walk()
    this.drain()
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
  for (let at = 0; at < file.length;) at += loader.push(file, at, Math.min(50_000, file.length - at))
  loader.finish()
  return loader
}

/** A room with the data of a file. */
export function roomWith(file: Uint8Array): ServerRoom {
  const room = new ServerRoom()
  load(room, file, { dropExpired: false })
  return room
}
