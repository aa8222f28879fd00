/*
 * A place for installations by npm, in memory if possible. They have some 20,000 files, which a disk may take
 * a minute to delete; every other test's fsync waits meanwhile.
 */
import {
  accessSync,
  constants,
  mkdtempDisposableSync,
  mkdtempSync,
  realpathSync,
  statfsSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const MEMORY = '/dev/shm'
const NEEDED_BYTES = 6 * 2 ** 30

/** In a container it is often small, or forbids programs. */
function isMemoryUsable(): boolean {
  try {
    using probe = mkdtempDisposableSync(join(MEMORY, 'holdfast-probe-'))
    const program = join(probe.path, 'program')
    writeFileSync(program, '', { mode: 0o700 })
    accessSync(program, constants.X_OK)
    const { bavail, bsize } = statfsSync(MEMORY)
    return bavail * bsize >= NEEDED_BYTES
  } catch {
    return false
  }
}

/** A new directory, which the caller removes. */
export function scratchDirectory(prefix: string): string {
  return realpathSync(mkdtempSync(join(isMemoryUsable() ? MEMORY : tmpdir(), prefix)))
}
