/* A virtual disk as damage meets it: behind the back of its process. The configuration file is out of reach. */
import { posix } from 'node:path'
import type { Medium } from '../../support/harms.ts'
import { Directory, Inode, type VirtualDisk } from './disk.ts'
import { PROCESS } from './host.ts'

function* filesBelow(directory: Directory, prefix: string): Generator<[string, Inode]> {
  for (const [name, entry] of directory.names) {
    if (entry instanceof Inode) yield [prefix + name, entry]
    else if (`/${name}` !== posix.dirname(PROCESS.configFile)) yield* filesBelow(entry, `${prefix}${name}/`)
  }
}

export class VirtualMedium implements Medium {
  private readonly root: Directory

  constructor({ root }: VirtualDisk) {
    this.root = root
  }

  sizes(): Map<string, number> {
    return new Map(filesBelow(this.root, '').map(([path, { content }]) => [path, content.length]))
  }

  read(path: string, start: number, end: number): Buffer {
    return this.fileAt(path).content.subarray(start, end)
  }

  overwrite(path: string, start: number, bytes: Buffer): void {
    this.change(path, old => {
      const copy = Buffer.from(old)
      bytes.copy(copy.subarray(start))
      return copy
    })
  }

  truncate(path: string, length: number): void {
    this.change(path, old => old.subarray(0, length))
  }

  put(path: string, content: Buffer): void {
    this.change(path, () => content)
  }

  remove(path: string): void {
    const { names, synced } = this.directoryAt(posix.dirname(path))
    this.fileAt(path).links--
    for (const each of [names, synced]) each.delete(posix.basename(path))
  }

  spoil(path: string, start: number, end: number): void {
    this.fileAt(path).unreadable.push([start, end])
  }

  private change(path: string, changed: (old: Buffer) => Buffer): void {
    const inode = this.fileAt(path)
    inode.content = changed(inode.content)
    inode.synced = changed(inode.synced)
  }

  private fileAt(path: string): Inode {
    return this.entryAt(path, Inode)
  }

  private directoryAt(path: string): Directory {
    return path === '.' ? this.root : this.entryAt(path, Directory)
  }

  /** Creates what is missing. */
  private entryAt<T extends Inode | Directory>(path: string, Kind: new () => T): T {
    const { names, synced } = this.directoryAt(posix.dirname(path))
    const name = posix.basename(path)
    if (!names.has(name)) synced.set(name, names.getOrInsert(name, new Kind()))
    return names.get(name) as T
  }
}
