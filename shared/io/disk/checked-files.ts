/** Files with a checksum and a twin (`shared/disk/checked-text.ts`), for programs without a `Files` port. */
import { existsSync } from 'node:fs'
import { latin1Bytes } from '../../bytes/text.ts'
import { attempt, orNull } from '../../disk/attempt.ts'
import {
  type Copy,
  choose,
  damageReport,
  EVIDENCE,
  faultBeside,
  MISSING,
  readCopy,
  TWIN,
  type View,
} from '../../disk/checked-text.ts'
import { type Part, replaceTogether } from '../../disk/replace-together.ts'
import { FileError, type OpenFile } from '../../ports/files.ts'
import { SystemFiles } from './files.ts'
import { temporaryOf, writeFileNow } from './small-files.ts'

export type Warn = (text: string) => void

/** Nobody who hides the file's passwords later thinks of the twin. */
export const PRIVATE = { bits: 0o600 }

function readBoth(path: string, view?: View): [file: Copy, twin: Copy] {
  const files = new SystemFiles()
  return [readCopy(files, path, view), orNull(() => readCopy(files, path + TWIN, view)) ?? MISSING]
}

export function existsChecked(path: string): boolean {
  return existsSync(path) || existsSync(path + TWIN)
}

/**
 * The file, or its twin if the file is damaged or lost; null if neither is sound.
 * @throws FileError
 */
export function readChecked(path: string, view?: View): Copy | null {
  const both = attempt(() => readBoth(path, view))
  if (both instanceof FileError) throw new FileError(both.code, `Cannot read ${path}: ${both.message}`)
  const [file, twin] = both
  if (faultBeside(file, twin) === null) return file
  return twin.serial > 0 ? twin : null
}

/**
 * Like `readChecked`, and the sound copy replaces the other.
 * @throws FileError, BeyondRepair
 */
export function repairChecked(path: string, warn: Warn, view?: View): Copy {
  const choice = choose(path, ...readBoth(path, view))
  if (choice instanceof Error) throw choice
  const { sound, damaged } = choice
  if (damaged === null) return sound
  const bytes = new SystemFiles().readNow(damaged.path === path ? path + TWIN : path)
  setAside(damaged.path, damaged.what, damaged.next, warn)
  if (sound.serial > 0) writeFileNow(damaged.path, bytes, PRIVATE)
  return sound
}

/** Reports a damaged file, and keeps it as evidence. */
export function setAside(path: string, what: string, next: string, warn: Warn): void {
  warn(damageReport(path, what, next))
  attempt(() => new SystemFiles().renameNow(path, path + EVIDENCE))
}

/** `bits` are the permissions of a new file. `twinOf` gets that file. Rejects with a `FileError`. */
export function replaceWithTwin(
  path: string,
  text: string,
  bits: number,
  twinOf: (file: OpenFile) => string = () => text,
): Promise<void> {
  const place = (name: string) => ({ name, temporary: temporaryOf(name) })
  const parts: Part[] = [
    { ...place(path), permissions: { like: path, bits }, bytes: () => latin1Bytes(text) },
    { ...place(path + TWIN), permissions: PRIVATE, bytes: file => latin1Bytes(twinOf(file!)) },
  ]
  return new Promise((resolve, reject) =>
    replaceTogether(new SystemFiles(), parts, error => (error === null ? resolve() : reject(error))),
  )
}
