/** Calls to the file system whose failure is a result, and the parts of a path. */
import { FileError } from '../ports/files.ts'

/** The result of `call`, or the error of the file system. */
export function attempt<T>(call: () => T): T | FileError {
  try {
    return call()
  } catch (error) {
    if (error instanceof FileError) return error
    throw error
  }
}

/** The result of `call`, or null after an error of the file system. */
export function orNull<T>(call: () => T): T | null {
  const result = attempt(call)
  return result instanceof FileError ? null : result
}

/** The result of `call`, or `missing` if the file does not exist. Other errors are thrown. */
export function orMissing<T>(call: () => T, missing: T): T {
  const result = attempt(call)
  if (!(result instanceof FileError)) return result
  if (result.code === 'ENOENT') return missing
  throw result
}

/** Null, or the system's reason why `call` failed. */
export function failureOf(call: () => void): string | null {
  const result: unknown = attempt(call)
  return result instanceof FileError ? result.message : null
}

export function directoryOf(path: string): string {
  const slash = path.lastIndexOf('/')
  return slash < 0 ? '.' : path.slice(0, Math.max(1, slash))
}

/** Whether the system's reason for a failure says that the disk, or a quota on it, is full. */
export function isDiskFull(reason: string): boolean {
  return /no space left on device|quota exceeded/i.test(reason)
}
