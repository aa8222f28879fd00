/**
 * Shows which server writes to the files of a given name: it has locked a file next to them, which the system
 * unlocks when the process ends, for whatever reason. The file is removed with the lock, except when the
 * process is killed. On a disk without room for that file nobody has the lock, and it is taken when there is.
 */
import { closeSync, constants, fstatSync, openSync, rmSync, statSync } from 'node:fs'
import { isDiskFull } from '../../disk/attempt.ts'
import { lockFile } from '../libc.ts'

const { O_CREAT, O_RDWR } = constants
/** The owner may remove the file just as it is being opened. */
const TRIES = 5
const RETRY_MS = 1000

export class FileLock {
  private path: string
  private fd: number
  private retry: NodeJS.Timeout | undefined

  constructor() {
    this.path = ''
    this.fd = -1
  }

  /** See `Files.lockNow`. */
  take(path: string): 'locked' | 'taken' | 'unsupported' {
    clearTimeout(this.retry)
    try {
      return this.lock(path)
    } catch (error) {
      if (!isDiskFull(String(error))) throw error
      const again = (): void => {
        try {
          this.take(path)
        } catch {
          // The next claim meets the same error, and reports it.
        }
      }
      this.retry = setTimeout(again, RETRY_MS).unref()
      return 'unsupported'
    }
  }

  private lock(path: string): 'locked' | 'taken' | 'unsupported' {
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
    clearTimeout(this.retry)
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
