/**
 * Makes new and renamed files in a directory durable. Some file systems (CIFS, many FUSE mounts, the shared
 * directories of virtual machines) cannot sync a directory. As in Redis, that is no error: nothing more can
 * be done there, and the file itself has been synced.
 */
import { close, closeSync, fsync, fsyncSync, open, openSync } from 'node:fs'

type Failure = NodeJS.ErrnoException | null

const UNSUPPORTED = ['EINVAL', 'EBADF', 'EISDIR', 'ENOTSUP', 'ENOSYS']

function unlessUnsupported(error: Failure): Failure {
  return UNSUPPORTED.includes(error?.code ?? '') ? null : error
}

export function syncDirectory(path: string, then: (error: Failure) => void): void {
  open(path, 'r', (error, fd) => {
    if (error !== null) then(unlessUnsupported(error))
    else fsync(fd, failed => close(fd, error => then(unlessUnsupported(failed) ?? error)))
  })
}

export function syncDirectoryNow(path: string): void {
  let fd = -1
  try {
    fd = openSync(path, 'r')
    fsyncSync(fd)
  } catch (error) {
    if (unlessUnsupported(error as Failure) !== null) throw error
  } finally {
    if (fd >= 0) closeSync(fd)
  }
}
