/** Files that a tool writes for its user. They appear whole or not at all, and only the owner reads them. */
import { randomBytes } from 'node:crypto'
import { linkSync, realpathSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { AtomicFile } from '../../../shared/disk/atomic-file.ts'
import { SystemFiles } from '../../../shared/io/disk/files.ts'
import { orCannot } from '../errors/failure.ts'
import { Mistake } from '../errors/mistake.ts'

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
  const drafts: AtomicFile[] = []
  const checked = (at: number, act: (draft: AtomicFile) => void): void => {
    act(drafts[at]!)
    const { error } = drafts[at]!
    if (error !== null) throw new Mistake(`Cannot write ${paths[at]}: ${error}.`)
  }
  const remove = () => {
    for (const draft of drafts) draft.abandon()
  }
  const interrupted = (signal: NodeJS.Signals) => {
    remove()
    process.kill(process.pid, signal)
  }
  for (const signal of SIGNALS) process.once(signal, interrupted)
  process.once('exit', remove)
  try {
    for (const path of paths) drafts.push(draftOf(path, overwrite))
    const result = await fill(
      paths.map((_, at) => bytes => checked(at, draft => draft.write(bytes, bytes.length))),
    )
    for (const at of paths.keys()) checked(at, draft => draft.syncNow())
    for (const at of paths.keys()) checked(at, draft => draft.publish())
    return result
  } finally {
    remove()
    process.off('exit', remove)
    for (const signal of SIGNALS) process.off(signal, interrupted)
  }
}

function draftOf(given: string, overwrite: boolean): AtomicFile {
  const existing = orCannot(`write ${given}`, () => statSync(given, { throwIfNoEntry: false }))
  if (existing?.isFile() === false || /(^|\/)$/.test(given)) throw notRegular(given)
  if (existing !== undefined && !overwrite) throw exists(given)
  const name = existing === undefined ? given : realpathSync(given)
  const temporary = join(dirname(name), `.holdfast-${randomBytes(6).toString('hex')}.part`)
  const files = overwrite ? new SystemFiles() : new FilesThatKeepNames()
  const draft = new AtomicFile(files, { temporary, name, permissions: { bits: 0o600 } })
  if (draft.error !== null) throw new Mistake(`Cannot write ${given}: ${draft.error}.`)
  return draft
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
