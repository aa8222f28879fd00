/*
 * A disk in memory, and the `Files` of a process on it. What a process has written outlives the process. A
 * loss of power keeps what was synced: of the bytes after that a random number, and of a directory's names
 * either those of its last sync or the current ones. As on Linux, the bytes of a sync that failed stay
 * readable, but no later sync writes them. A call that blocks on a slow or hung disk stops its process.
 */
import { posix } from 'node:path'
import { attempt } from '../../../shared/disk/attempt.ts'
import {
  type Done,
  FileError,
  type FileInfo,
  type Files,
  type OpenFile,
  type OpenMode,
  type Result,
} from '../../../shared/ports/files.ts'
import type { Random } from '../../../shared/ports/random.ts'
import type { Life } from './life.ts'

const REASONS = {
  ENOENT: 'No such file or directory',
  EEXIST: 'File exists',
  EISDIR: 'Is a directory',
  ENOTDIR: 'Not a directory',
  ENOSPC: 'No space left on device',
  EROFS: 'Read-only file system',
  EIO: 'Input/output error',
}

function fail(code: keyof typeof REASONS): never {
  throw new FileError(code, REASONS[code])
}

/** The bytes of `content` and `synced` are never changed in place. */
export class Inode {
  content: Buffer = Buffer.alloc(0)
  synced: Buffer = this.content
  /** The ranges that a failed sync has dropped; on the disk they are zeros. */
  dropped: [start: number, end: number][] = []
  /** The ranges with bad sectors. */
  unreadable: [start: number, end: number][] = []
  modifiedMs = 0
  links = 1
  /** It is one sector that is overwritten, which a loss of power does not tear. */
  isSector = false
  /** The result of the last `extended`, and its memory, which has room behind it. */
  private extension: Buffer | null = null
  private memory: Buffer = this.content

  read(from: number, length: number): Buffer {
    const bytes = this.content.subarray(from, from + length)
    const isBad = this.unreadable.some(
      ([start, end]) => Math.max(start, from) < Math.min(end, from + bytes.length),
    )
    return isBad ? fail('EIO') : bytes
  }

  /** The content with these bytes after it. */
  extended(bytes: Uint8Array): Buffer {
    const { content } = this
    const length = content.length + bytes.length
    if (content !== this.extension || length > this.memory.length) {
      this.memory = Buffer.allocUnsafe(2 * length)
      this.memory.set(content)
    }
    this.memory.set(bytes, content.length)
    return (this.extension = this.memory.subarray(0, length))
  }
}

export class Directory {
  names = new Map<string, Inode | Directory>()
  synced = new Map<string, Inode | Directory>()
}

export type CallKind = 'read' | 'write' | 'sync'

export class VirtualDisk {
  /** The number of bytes that may still be written. */
  room = Number.POSITIVE_INFINITY
  /** The longest time that a call takes, if it does not block. */
  slowestMs = 2
  /** Each sync takes this much longer, also one that blocks. */
  syncMs = 0
  /** `at a sync`: the next one hangs, and from then on so does each call that changes anything. */
  hangs: 'no' | 'at a sync' | 'yes' = 'no'
  hungCalls = 0
  /** How many syncs have blocked their process. */
  blockingSyncs = 0
  /** Whether syncs of files fail. */
  failsSyncs = false
  /** Why no file or directory gets a name, or null. */
  refusesNames: 'EROFS' | 'ENOSPC' | null = null
  /** No space can be reserved, though writes still fit. */
  isNearlyFull = false
  /** How often it was made full, slow or failing; how often it has lost power. */
  troubles = 0
  powerLosses = 0
  /** How many writes and syncs it has failed. */
  refusals = 0
  readonly root = new Directory()
  readonly random: Random
  readonly wallMs: () => number
  private readonly hanging: (() => void)[] = []

  constructor(random: Random, wallMs = (): number => 0) {
    this.random = random
    this.wallMs = wallMs
  }

  /** A file, by its path from the root; null if there is none. */
  file(path: string): Inode | null {
    let entry: Inode | Directory | undefined = this.root
    for (const name of path.split('/')) entry = entry instanceof Directory ? entry.names.get(name) : undefined
    return entry instanceof Inode ? entry : null
  }

  text(path: string): string | null {
    return this.file(path)?.content.toString('latin1') ?? null
  }

  /** Puts a durable file into the root, or into a new directory below it. */
  install(path: string, text: string): void {
    const { dir, base } = posix.parse(path)
    const inode = new Inode()
    inode.content = Buffer.from(text, 'latin1')
    inode.synced = inode.content
    const known = dir === '/' ? this.root : this.root.names.get(dir.slice(1))
    const directory = known instanceof Directory ? known : new Directory()
    for (const names of [directory.names, directory.synced]) names.set(base, inode)
    if (directory === this.root) return
    for (const names of [this.root.names, this.root.synced]) names.set(dir.slice(1), directory)
  }

  get isSound(): boolean {
    const isFast = this.slowestMs <= 2 && this.syncMs === 0 && this.hangs === 'no'
    return this.room === Number.POSITIVE_INFINITY && isFast && !this.failsSyncs
  }

  /** Whether a call of that kind hangs. */
  stops(kind: CallKind): boolean {
    if (kind === 'sync' && this.hangs === 'at a sync') this.hangs = 'yes'
    const stops = kind !== 'read' && this.hangs === 'yes'
    if (stops) this.hungCalls++
    return stops
  }

  whenRepaired(goOn: () => void): void {
    this.hanging.push(goOn)
  }

  repair(): void {
    this.syncMs = 0
    this.hangs = 'no'
    for (const goOn of this.hanging.splice(0)) goOn()
  }

  losePower(): void {
    this.powerLosses++
    this.forgetUnsynced(this.root)
  }

  /** What is on the disk: a file may have become longer than the blocks that were written. */
  private survivor({ content, synced, dropped, isSector }: Inode): Buffer {
    const { random } = this
    if (isSector) return random.below(2) === 0 ? content : synced
    const unsynced = content.subarray(0, synced.length).equals(synced) ? content.length - synced.length : 0
    const written = synced.length + random.below(unsynced + 1)
    const length = random.below(4) === 0 ? synced.length + unsynced : written
    const kept = Buffer.alloc(length)
    ;(unsynced > 0 ? content : synced).copy(kept, 0, 0, written)
    // Data behind a hole that no sync has confirmed would be damage that only an operator can repair.
    for (const [start, end] of dropped) kept.subarray(start, start < synced.length ? end : length).fill(0)
    return kept
  }

  private forgetUnsynced(directory: Directory): void {
    if (this.random.below(2) === 0) directory.names = directory.synced
    directory.synced = new Map(directory.names)
    for (const entry of directory.names.values()) {
      if (entry instanceof Directory) this.forgetUnsynced(entry)
      else {
        entry.content = this.survivor(entry)
        entry.dropped = []
        entry.synced = entry.content
        entry.links = 1
      }
    }
  }
}

export class VirtualFiles implements Files {
  readonly disk: VirtualDisk
  private readonly life: Life
  private cwd = '/'
  private isInBackground = false
  private syncs = 0

  constructor(disk: VirtualDisk, life: Life) {
    this.disk = disk
    this.life = life
  }

  /** Code that is still on the stack when its process has ended must not reach the disk. */
  checkAlive(): void {
    if (!this.life.alive) fail('EIO')
  }

  /** The call takes effect at a random time before it reports. */
  later<T>(call: () => T, done: Result<T>, kind: CallKind = 'write'): void {
    const { disk, life } = this
    const delayMs = (): number => (disk.slowestMs * disk.random.below(500)) / 1000
    const make = (): void => {
      if (disk.stops(kind)) return disk.whenRepaired(() => life.soon(make))
      this.isInBackground = true
      const result = attempt(call)
      this.isInBackground = false
      life.in(delayMs(), () => {
        if (kind === 'sync') this.syncs--
        done(result instanceof FileError ? result : null, result as T)
      })
    }
    if (kind === 'sync') this.syncs++
    life.in(delayMs() + (kind === 'sync' ? disk.syncMs : 0), make)
  }

  /** A call begins. Unless `later` makes it, the process waits for the disk. */
  enter(kind: CallKind): void {
    const { disk } = this
    if (this.isInBackground) return
    if (kind === 'sync') disk.blockingSyncs++
    const ms = kind === 'sync' ? disk.syncMs : 0
    if (disk.stops(kind) || ms > 0) this.life.block(ms, () => disk.hangs === 'yes')
  }

  private find(path: string): Inode | Directory | undefined {
    this.checkAlive()
    let entry: Inode | Directory | undefined = this.disk.root
    for (const name of this.resolve(path).split('/').filter(Boolean)) {
      if (entry instanceof Inode) fail('ENOTDIR')
      entry = entry?.names.get(name)
    }
    return entry
  }

  private directoryAt(path: string): Directory {
    const entry = this.find(path) ?? fail('ENOENT')
    return entry instanceof Directory ? entry : fail('ENOTDIR')
  }

  private fileAt(path: string): Inode {
    const entry = this.find(path) ?? fail('ENOENT')
    return entry instanceof Inode ? entry : fail('EISDIR')
  }

  /** Gives a name to an entry, or to nothing. */
  private link(path: string, entry: Inode | Directory | null): void {
    const { dir, base } = posix.parse(this.resolve(path))
    const { names } = this.directoryAt(dir)
    this.enter('write')
    if (entry !== null && this.disk.refusesNames !== null) fail(this.disk.refusesNames)
    const old = names.get(base)
    if (old instanceof Directory) fail('EISDIR')
    if (old !== undefined) old.links--
    if (entry === null) names.delete(base)
    else names.set(base, entry)
  }

  isSyncing(): boolean {
    return this.syncs > 0
  }

  directory(): string {
    return this.cwd
  }

  changeDirectoryNow(path: string): void {
    this.directoryAt(path)
    this.cwd = this.resolve(path)
  }

  resolve(name: string): string {
    return posix.resolve(this.cwd, name)
  }

  infoNow(path: string): FileInfo {
    const entry = this.find(path) ?? fail('ENOENT')
    return entry instanceof Inode ? infoOf(entry) : { isFile: false, size: 0, modifiedMs: 0, links: 1 }
  }

  existsNow(path: string): boolean {
    return this.find(path) !== undefined
  }

  listNow(directory: string): string[] {
    return [...this.directoryAt(directory).names.keys()].sort()
  }

  readNow(path: string): Uint8Array {
    return this.fileAt(path).read(0, Number.POSITIVE_INFINITY)
  }

  openNow(path: string, mode: OpenMode): OpenFile {
    if (mode.startsWith('create')) {
      if (this.existsNow(path)) fail('EEXIST')
      this.link(path, new Inode())
    }
    if (mode === 'overwrite') {
      if (!this.existsNow(path)) this.link(path, new Inode())
      this.fileAt(path).isSector = true
    }
    return new VirtualFile(this, this.fileAt(path))
  }

  truncateNow(path: string, length: number): void {
    this.openNow(path, 'append').truncateNow(length)
  }

  writeAgainNow(path: string, from: number, to: number): void {
    this.checkAlive()
    const inode = this.fileAt(path)
    inode.dropped = inode.dropped.filter(([start, end]) => start < from || end > to)
  }

  makeDirectoryNow(path: string): string | null {
    if (this.find(path) instanceof Inode) fail('EEXIST')
    if (this.existsNow(path)) return null
    const first = this.makeDirectoryNow(posix.dirname(this.resolve(path)))
    this.link(path, new Directory())
    return first ?? this.resolve(path)
  }

  syncDirectoryNow(path: string): void {
    const directory = this.directoryAt(path)
    this.enter('sync')
    directory.synced = new Map(directory.names)
  }

  renameNow(from: string, to: string): void {
    const inode = this.fileAt(from)
    this.link(to, inode)
    inode.links++
    this.link(from, null)
  }

  removeNow(path: string): void {
    if (this.existsNow(path)) this.link(path, null)
  }

  /** A machine has one process at a time. */
  lockNow(): 'locked' {
    return 'locked'
  }

  unlock(): void {}

  open(path: string, mode: OpenMode, done: Result<OpenFile>): void {
    this.later(() => this.openNow(path, mode), done)
  }

  makeDirectory(path: string, done: Result<string | null>): void {
    this.later(() => this.makeDirectoryNow(path), done)
  }

  syncDirectory(path: string, done: Done): void {
    this.later(() => this.syncDirectoryNow(path), done, 'sync')
  }

  rename(from: string, to: string, done: Done): void {
    this.later(() => this.renameNow(from, to), done)
  }

  remove(path: string, done: Done): void {
    this.later(() => this.removeNow(path), done)
  }

  freeBytes(_path: string, done: Result<number>): void {
    this.later(() => this.disk.room, done, 'read')
  }

  close(): void {
    this.life.close()
  }
}

function infoOf({ content, modifiedMs, links }: Inode): FileInfo {
  return { isFile: true, size: content.length, modifiedMs, links }
}

/** Every write goes to the end, or to the beginning of a sector. */
class VirtualFile implements OpenFile {
  readonly fd = -1
  private readonly files: VirtualFiles
  private readonly inode: Inode
  private position = 0

  constructor(files: VirtualFiles, inode: Inode) {
    this.files = files
    this.inode = inode
  }

  private change(content: Buffer): void {
    this.files.checkAlive()
    this.files.enter('write')
    this.inode.content = content
    this.inode.modifiedMs = this.files.disk.wallMs()
  }

  infoNow(): FileInfo {
    return infoOf(this.inode)
  }

  readNow(bytes: Uint8Array, position?: number): number {
    const n = this.inode.read(position ?? this.position, bytes.length).copy(bytes)
    if (position === undefined) this.position += n
    return n
  }

  writeNow(bytes: Uint8Array, start: number, end: number): number {
    const { disk } = this.files
    if (this.inode.isSector) {
      if (this.inode.content.length === 0 && disk.room < end - start) fail('ENOSPC')
      this.change(Buffer.concat([bytes.subarray(start, end), this.inode.content.subarray(end - start)]))
      return end - start
    }
    const n = Math.min(end - start, disk.room)
    if (n < end - start) disk.refusals++
    if (n === 0 && end > start) fail('ENOSPC')
    this.change(this.inode.extended(bytes.subarray(start, start + n)))
    disk.room -= n
    return n
  }

  syncNow(): void {
    this.files.checkAlive()
    this.files.enter('sync')
    const { inode } = this
    if (this.files.disk.failsSyncs) {
      this.files.disk.refusals++
      inode.dropped.push([inode.synced.length, inode.content.length])
      fail('EIO')
    }
    inode.synced = inode.content
  }

  truncateNow(length: number): void {
    const { inode } = this
    this.change(inode.content.subarray(0, length))
    inode.dropped = inode.dropped.map(([start, end]) => [start, Math.min(end, length)])
    inode.unreadable = inode.unreadable.filter(([start]) => start < length)
  }

  reserveNow(): boolean {
    return this.files.disk.isNearlyFull && fail('ENOSPC')
  }

  dropCache(): void {}
  closeNow(): void {}

  read(bytes: Uint8Array, position: number, done: Result<number>): void {
    this.files.later(() => this.inode.read(position, bytes.length).copy(bytes), done, 'read')
  }

  write(bytes: Uint8Array, start: number, end: number, done: Result<number>): void {
    this.files.later(() => this.writeNow(bytes, start, end), done)
  }

  sync(_scope: unknown, done: Done): void {
    this.files.later(() => this.syncNow(), done, 'sync')
  }

  truncate(length: number, done: Done): void {
    this.files.later(() => this.truncateNow(length), done)
  }

  close(done: Done = () => {}): void {
    this.files.later(() => {}, done, 'read')
  }
}
