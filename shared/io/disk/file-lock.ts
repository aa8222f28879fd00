/**
 * Shows which server writes to the files of a given name: it has locked a file next to them, which the system
 * unlocks when the process ends, for whatever reason. The file is removed with the lock, except when the
 * process is killed.
 */
import { closeSync, constants, fstatSync, openSync, rmSync, statSync } from 'node:fs'
import { lockFile } from '../libc.ts'

const { O_CREAT, O_RDWR } = constants
/** The owner may remove the file just as it is being opened. */
const TRIES = 5

export class FileLock {
  private path: string
  private fd: number

  constructor() {
    this.path = ''
    this.fd = -1
  }

  /** See `Files.lockNow`. */
  take(path: string): 'locked' | 'taken' | 'unsupported' {
    if (this.fd >= 0 && isAt(path, this.fd)) return 'locked'
    for (let i = 0; i < TRIES; i++) {
      const fd = openSync(path, O_CREAT | O_RDWR, 0o644)
      const lock = lockFile(fd)
      if (lock !== 'taken' && isAt(path, fd)) {
        this.release()
        this.path = path
        this.fd = fd
        return lock
      }
      closeSync(fd)
      if (lock === 'taken') return 'taken'
    }
    return 'taken'
  }

  release(): void {
    const { fd, path } = this
    if (fd < 0) return
    this.fd = -1
    try {
      if (isAt(path, fd)) rmSync(path, { force: true })
    } catch {
      // The file remains, without an owner.
    }
    closeSync(fd)
  }
}

/** Whether the open file `fd` is still the one at `path`. */
function isAt(path: string, fd: number): boolean {
  const found = statSync(path, { throwIfNoEntry: false })
  const open = fstatSync(fd)
  return found !== undefined && found.ino === open.ino && found.dev === open.dev
}
