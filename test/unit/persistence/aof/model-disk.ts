/**
 * A disk in memory. It executes each request when a test says so, one call after the other. After a crash,
 * unsynced data may be missing from a random byte on. The disk can be full and can fail to sync; data of a
 * failed sync is never written, even if later syncs succeed, as in Linux.
 */
import {
  type AppendDisk,
  type AppendFile,
  type Opened,
  Refused,
} from '../../../../server/persistence/aof/append-disk.ts'
import type { Disk, NewFile } from '../../../../server/persistence/disk.ts'
import type { SeededRandom } from '../../../simulation/world/random.ts'

class Stored {
  content: Buffer = Buffer.alloc(0)
  safe: Buffer = Buffer.alloc(0)
  private lost: [from: number, to: number][] = []

  sync(): void {
    this.safe = Buffer.from(this.content)
    for (const [from, to] of this.lost) this.safe.fill(0, from, Math.min(to, this.safe.length))
  }

  failToSync(): void {
    this.lost.push([this.safe.length, this.content.length])
  }

  /** After a crash, any number of unsynced bytes remains, but none of a failed sync, nor any after those. */
  crash(below: (bound: number) => number): void {
    const from = this.safe.length
    const most = Math.min(this.content.length, ...this.lost.map(([at]) => Math.max(from, at)))
    const end = from + below(Math.max(0, most - from) + 1)
    this.content = Buffer.concat([this.safe, this.content.subarray(from, end)])
    this.lost = []
    this.sync()
  }

  /** Everything written remains: only the process has ended. */
  keep(): void {
    this.lost = []
    this.sync()
  }

  truncate(length: number): void {
    this.content = this.content.subarray(0, length)
    this.lost = this.lost.filter(([from]) => from < length).map(([from, to]) => [from, Math.min(to, length)])
    if (this.safe.length > length) this.sync()
  }
}

export class ModelDisk implements Disk, AppendDisk {
  readonly files = new Map<string, Stored>()
  /** The number of bytes that may still be written; further writes fail. */
  room = Number.POSITIVE_INFINITY
  /** Why there will soon be no room, or null. */
  shortage: string | null = null
  /** The result of syncs. */
  syncError: string | null = null
  /** Why no file can be created, or null. */
  refusal: string | null = null
  /** Called before each reply: begins a turn. */
  turn: () => void = () => {}
  private readonly random: SeededRandom
  private readonly calls: (() => void)[] = []

  constructor(random: SeededRandom) {
    this.random = random
  }

  get idle(): boolean {
    return this.calls.length === 0
  }

  /** Executes the next waiting call, if any. */
  step(): void {
    const call = this.calls.shift()
    if (call === undefined) return
    this.turn()
    call()
  }

  /** The power fails: no pending request is executed, and any number of unsynced bytes may remain. */
  crash(): void {
    this.calls.length = 0
    for (const file of this.files.values()) {
      file.crash(bound => this.random.below(bound))
    }
  }

  /** The process is killed: everything written remains, and no pending request is executed. */
  kill(): void {
    this.calls.length = 0
    for (const file of this.files.values()) file.keep()
  }

  bytes(name: string): Buffer {
    return this.files.get(name)?.content ?? Buffer.alloc(0)
  }

  ask(call: () => void): void {
    this.calls.push(call)
  }

  /** How many of `length` bytes fit. */
  take(length: number): number {
    const taken = Math.min(length, this.room)
    this.room -= taken
    return taken
  }

  claim(): string | null {
    return null
  }

  disclaim(): void {}

  open(name: string, done: Opened): void {
    this.ask(() => {
      const file = this.files.get(name)
      if (file === undefined) done(null, 'No such file or directory')
      else done(new ModelFile(this, file), null)
    })
  }

  make(name: string, done: Opened): void {
    this.ask(() => {
      const file = this.makeNow(name)
      if (file instanceof Refused) done(null, file.reason)
      else done(file, null)
    })
  }

  makeNow(name: string): AppendFile | Refused {
    if (this.refusal !== null) return new Refused(this.refusal)
    if (this.files.has(name)) return new Refused('File exists')
    const file = new Stored()
    this.files.set(name, file)
    return new ModelFile(this, file)
  }

  namesNow(directory: string): string[] | Refused {
    const names = [...this.files.keys()].filter(name => name.startsWith(`${directory}/`))
    return names.map(name => name.slice(directory.length + 1))
  }

  textNow(name: string): string | null {
    return this.files.get(name)?.content.latin1Slice() ?? null
  }

  writeNow(name: string, bytes: Uint8Array): string | null {
    if (this.take(bytes.length) < bytes.length) return 'No space left on device'
    this.put(name, Buffer.from(bytes))
    return null
  }

  write(name: string, bytes: Uint8Array, done: (error: string | null) => void): void {
    this.ask(() => done(this.writeNow(name, bytes)))
  }

  put(name: string, content: Buffer): void {
    const stored = new Stored()
    stored.content = content
    stored.sync()
    this.files.set(name, stored)
  }

  remove(name: string, done: () => void): void {
    this.ask(() => {
      this.files.delete(name)
      done()
    })
  }

  create(_temporary: string, name: string, onRoom: () => void): NewFile {
    const disk = this
    let content = Buffer.alloc(0)
    const file = {
      waiting: 0,
      error: null as string | null,
      write(chunk: Uint8Array, length: number) {
        content = Buffer.concat([content, chunk.subarray(0, length)])
        this.waiting += length
        disk.ask(() => {
          this.waiting = 0
          if (disk.take(length) < length) this.error = 'No space left on device'
          onRoom()
        })
      },
      commit(done: (error: string | null) => void) {
        disk.ask(() => {
          this.error ??= disk.syncError
          if (this.error !== null) return done(this.error)
          disk.put(name, content)
          done(null)
        })
      },
      abandon() {},
    }
    return file
  }

  createNow(): NewFile {
    throw new Error('nothing is written at once')
  }

  readNow(): string | null {
    throw new Error('nothing is read at once')
  }
}

class ModelFile implements AppendFile {
  private readonly disk: ModelDisk
  private readonly file: Stored

  constructor(disk: ModelDisk, file: Stored) {
    this.disk = disk
    this.file = file
  }

  write(bytes: Uint8Array, done: (written: number, error: string | null) => void): void {
    this.disk.ask(() => {
      const taken = this.disk.take(bytes.length)
      this.file.content = Buffer.concat([this.file.content, bytes.subarray(0, taken)])
      done(taken, taken === 0 ? 'No space left on device' : null)
    })
  }

  writeNow(bytes: Uint8Array): number | string {
    const taken = this.disk.take(bytes.length)
    this.file.content = Buffer.concat([this.file.content, bytes.subarray(0, taken)])
    return taken === 0 ? 'No space left on device' : taken
  }

  isDiskSyncing(): boolean {
    return false
  }

  shortage(): string | null {
    return this.disk.shortage
  }

  keepReserve(): void {}

  reader() {
    const read = (bytes: Uint8Array, position: number, done: (ok: boolean) => void) =>
      this.disk.ask(() => done(this.file.content.copy(bytes, 0, position) === bytes.length))
    return { read, isRemoved: () => false, close() {} }
  }

  isRemoved(): boolean {
    return false
  }

  writeWholeNow(bytes: Uint8Array): boolean {
    if (this.disk.room < bytes.length) return false
    return this.writeNow(bytes) === bytes.length
  }

  sync(done: (error: string | null) => void): void {
    this.disk.ask(() => {
      if (this.disk.syncError === null) this.file.sync()
      else this.file.failToSync()
      done(this.disk.syncError)
    })
  }

  truncate(length: number, done: (error: string | null) => void): void {
    this.disk.ask(() => {
      this.file.truncate(length)
      done(null)
    })
  }

  close(): void {}
}
