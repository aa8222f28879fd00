/** Small files on the real disk, read and replaced as a whole. */
import { replaceFile } from '../../disk/atomic-file.ts'
import { orNull } from '../../disk/attempt.ts'
import { type ReplaceOptions, replaceFileLater } from '../../disk/background-file.ts'
import type { Permissions } from '../../ports/files.ts'
import { SystemFiles } from './files.ts'

export const temporaryOf = (path: string): string => `${path}.${process.pid}.tmp`

/** See `replaceFile`. */
export function writeFileNow(path: string, bytes: Uint8Array, permissions?: Permissions): string | null {
  return replaceFile(new SystemFiles(), temporaryOf(path), path, bytes, permissions)
}

/** Rejects with a `FileError`. */
export function writeFileLater(path: string, bytes: Uint8Array, options?: ReplaceOptions): Promise<void> {
  return new Promise((resolve, reject) => {
    const done = (error: Error | null): void => (error === null ? resolve() : reject(error))
    replaceFileLater(new SystemFiles(), temporaryOf(path), path, bytes, done, options)
  })
}

/** The whole content of a file, null when it cannot be read. */
export function readFileNow(path: string): Uint8Array | null {
  return orNull(() => new SystemFiles().readNow(path))
}
