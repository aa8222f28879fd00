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

/** The file is complete when `fill` returns. If it throws, or a signal ends the process, nothing is left. */
export async function writeNewFile<T>(
  given: string,
  overwrite: boolean,
  fill: (write: (bytes: Uint8Array) => void) => Promise<T>,
): Promise<T> {
  const writing = <R>(act: () => R) => orCannot(`write ${given}`, act)
  const existing = writing(() => statSync(given, { throwIfNoEntry: false }))
  if (existing?.isFile() === false || /(^|\/)$/.test(given)) {
    throw new Mistake(`Cannot write ${given}: it is not the name of a regular file.`)
  }
  if (existing !== undefined && !overwrite) throw exists(given)
  const path = existing === undefined ? given : realpathSync(given)
  const temporary = join(dirname(path), `.holdfast-${randomBytes(6).toString('hex')}.part`)
  const fd = writing(() => openSync(temporary, 'wx', 0o600))
  const remove = () => rmSync(temporary, { force: true })
  const interrupted = (signal: NodeJS.Signals) => {
    remove()
    process.kill(process.pid, signal)
  }
  for (const signal of SIGNALS) process.once(signal, interrupted)
  process.once('exit', remove)
  try {
    const result = await fill(bytes => {
      for (let at = 0; at < bytes.length; ) at += writing(() => writeSync(fd, bytes, at))
    })
    writing(() => {
      fsyncSync(fd)
      if (overwrite) renameSync(temporary, path)
      else nameIfFree(temporary, path)
      syncDirectoryNow(dirname(path))
    })
    return result
  } finally {
    closeSync(fd)
    remove()
    for (const signal of SIGNALS) process.off(signal, interrupted)
  }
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
