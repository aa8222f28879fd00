/** Files that a tool writes for its user: they appear whole or not at all, and only their owner may read
/** them. */
import { randomBytes } from 'node:crypto'
import { linkSync, realpathSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { AtomicFile } from '../../shared/disk/atomic-file.ts'
import { SystemFiles } from '../../shared/io/disk/files.ts'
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
    for (const { draft } of files) draft.abandon()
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
    remove()
    for (const signal of SIGNALS) process.off(signal, interrupted)
  }
}

class NewFile {
  readonly draft: AtomicFile
  private readonly given: string

  constructor(given: string, overwrite: boolean) {
    const existing = orCannot(`write ${given}`, () => statSync(given, { throwIfNoEntry: false }))
    if (existing?.isFile() === false || /(^|\/)$/.test(given)) throw notRegular(given)
    if (existing !== undefined && !overwrite) throw exists(given)
    const name = existing === undefined ? given : realpathSync(given)
    const temporary = join(dirname(name), `.holdfast-${randomBytes(6).toString('hex')}.part`)
    const files = overwrite ? new SystemFiles() : new FilesThatKeepNames()
    this.given = given
    this.draft = new AtomicFile(files, { temporary, name, permissions: { bits: 0o600 } })
    this.check()
  }

  write(bytes: Uint8Array): void {
    this.draft.write(bytes, bytes.length)
    this.check()
  }

  sync(): void {
    this.draft.syncNow()
    this.check()
  }

  name(): void {
    this.draft.publish()
    this.check()
  }

  private check(): void {
    const { error } = this.draft
    if (error !== null) throw new Mistake(`Cannot write ${this.given}: ${error}.`)
  }
}

export function notRegular(path: string): Mistake {
  return new Mistake(`Cannot write ${path}: it is not the name of a regular file.`)
}

function exists(path: string): Mistake {
  return new Mistake(`${path} exists already; choose another name, or overwrite it with --force.`)
}

class FilesThatKeepNames extends SystemFiles {
  /** Unlike a rename, a link fails if the name has been taken meanwhile. Some file systems have no links. */
  override renameNow(from: string, to: string): void {
    try {
      linkSync(from, to)
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'EEXIST' || this.existsNow(to)) throw exists(to)
      super.renameNow(from, to)
    }
  }
}
