/**
 * A file that appears whole or not at all: it is written under a temporary name beside its place, synced, and
 * then given its name. Only its owner may read it.
 */
import { randomBytes } from 'node:crypto'
import {
  closeSync,
  fsyncSync,
  linkSync,
  openSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { syncDirectoryNow } from '../../shared/io/sync-directory.ts'
import { Mistake } from '../mistake.ts'
import { orCannot } from './failure.ts'

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

type Write = (bytes: Uint8Array) => void

/**
 * The files are complete when `fill` returns, and none appears earlier. If it throws, or a signal ends the
 * process, nothing is left.
 */
export async function writeNewFiles<T>(
  paths: readonly string[],
  overwrite: boolean,
  fill: (writes: Write[]) => Promise<T>,
): Promise<T> {
  const files: NewFile[] = []
  const remove = () => {
    for (const { temporary } of files) rmSync(temporary, { force: true })
  }
  const interrupted = (signal: NodeJS.Signals) => {
    remove()
    process.kill(process.pid, signal)
  }
  for (const signal of SIGNALS) process.once(signal, interrupted)
  process.once('exit', remove)
  try {
    for (const path of paths) files.push(new NewFile(path, overwrite))
    const result = await fill(files.map(file => bytes => file.write(bytes)))
    for (const file of files) file.sync()
    for (const file of files) file.name()
    return result
  } finally {
    for (const { fd } of files) closeSync(fd)
    remove()
    for (const signal of SIGNALS) process.off(signal, interrupted)
  }
}

class NewFile {
  readonly temporary: string
  readonly fd: number
  private readonly given: string
  private readonly path: string
  private readonly overwrite: boolean

  constructor(given: string, overwrite: boolean) {
    this.given = given
    this.overwrite = overwrite
    const existing = this.writing(() => statSync(given, { throwIfNoEntry: false }))
    if (existing?.isFile() === false || /(^|\/)$/.test(given)) throw notRegular(given)
    if (existing !== undefined && !overwrite) throw exists(given)
    this.path = existing === undefined ? given : realpathSync(given)
    this.temporary = join(dirname(this.path), `.holdfast-${randomBytes(6).toString('hex')}.part`)
    this.fd = this.writing(() => openSync(this.temporary, 'wx', 0o600))
  }

  write(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.length; ) at += this.writing(() => writeSync(this.fd, bytes, at))
  }

  sync(): void {
    this.writing(() => fsyncSync(this.fd))
  }

  name(): void {
    this.writing(() => {
      if (this.overwrite) renameSync(this.temporary, this.path)
      else nameIfFree(this.temporary, this.path)
      syncDirectoryNow(dirname(this.path))
    })
  }

  private writing<R>(act: () => R): R {
    return orCannot(`write ${this.given}`, act)
  }
}

export function notRegular(path: string): Mistake {
  return new Mistake(`Cannot write ${path}: it is not the name of a regular file.`)
}

function exists(path: string): Mistake {
  return new Mistake(`${path} exists already; choose another name, or overwrite it with --force.`)
}

/** Unlike a rename, a link fails if the name has been taken meanwhile. Some file systems have no links. */
function nameIfFree(temporary: string, path: string): void {
  try {
    linkSync(temporary, path)
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (code === 'EEXIST' || statSync(path, { throwIfNoEntry: false }) !== undefined) throw exists(path)
    renameSync(temporary, path)
  }
}
