/** Small files on the real disk, read and replaced synchronously. */
import { replaceFile } from '../disk/atomic-file.ts'
import { orNull } from '../disk/attempt.ts'
import { SystemFiles } from './files.ts'

/** Replaces a small file; returns null, or the system's reason why that failed. */
export function writeFileNow(path: string, bytes: Uint8Array): string | null {
  return replaceFile(new SystemFiles(), `${path}.${process.pid}.tmp`, path, bytes)
}

/** The whole content of a file, null when it cannot be read. */
export function readFileNow(path: string): Uint8Array | null {
  return orNull(() => new SystemFiles().readNow(path))
}
