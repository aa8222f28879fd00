/**
 * Writes a small file so that a crash cannot destroy it. There are two methods: a temporary file that is
 * renamed, or, if the file cannot be replaced (a single file mounted into a container: EBUSY), overwriting it
 * in place.
 *
 * In place, a crash can leave a mixture of the old and the new text. So both are kept in a copy until the new
 * one is on disk, and `repairTorn` repairs the file at the next start. Blocks are overwritten before the
 * length changes, so a full disk rarely causes an error.
 */

import {
  closeSync,
  fsyncSync,
  ftruncateSync,
  openSync,
  readFileSync,
  rmSync,
  type Stats,
  writeSync,
} from 'node:fs'
import { type FileHandle, open, rm, stat } from 'node:fs/promises'
import { trim } from '../../shared/bytes/ascii.ts'
import { latin1Bytes } from '../../shared/bytes/text.ts'
import { writeFileLater } from '../../shared/io/disk/small-files.ts'

/** The unit that a disk writes completely or not at all. */
const SECTOR_BYTES = 512
const COPY_HEAD = '# Copy of a file that is being written in place:'

/** A mark that shows whether a file is unchanged; null: there is no file. */
export async function markOf(path: string): Promise<string | null> {
  return stat(path).then(formatMark, () => null)
}

export function formatMark({ ino, size, mtimeMs, mode, uid }: Stats): string {
  return [ino, size, mtimeMs, mode, uid].join()
}

/**
 * Overwrites an existing file. `copies` are possible paths for the copy; the first that works is used, and
 * without any the file is overwritten all the same.
 * @throws the system's error; then the old text is restored, or else the copy is left
 */
export async function overwriteFile(path: string, text: string, copies: readonly string[]): Promise<void> {
  const file = await open(path, 'r+')
  try {
    const old = await file.readFile('latin1')
    const copy = await keepCopy(copies, old, text)
    try {
      await put(file, text)
    } catch (error) {
      await put(file, old)
      if (copy !== null) await rm(copy, { force: true }).catch(() => {})
      throw error
    }
    if (copy !== null) await rm(copy, { force: true }).catch(() => {})
  } finally {
    await file.close()
  }
}

async function put(file: FileHandle, text: string): Promise<void> {
  const bytes = Buffer.from(text, 'latin1')
  for (let at = 0; at < bytes.length;) {
    at += (await file.write(bytes, at, bytes.length - at, at)).bytesWritten
  }
  await file.truncate(bytes.length)
  await file.sync()
}

async function keepCopy(copies: readonly string[], old: string, text: string): Promise<string | null> {
  for (const path of copies) {
    try {
      await writeFileLater(path, latin1Bytes(`${COPY_HEAD} ${old.length} ${text.length}\n${old}${text}`), {
        bits: 0o600,
      })
      return path
    } catch {}
  }
  return null
}

/**
 * Repairs a file if one of the copies shows that a crash interrupted its overwriting. A file that was changed
 * by other means since is left alone. Returns whether anything was repaired.
 * @throws the system's error when the file cannot be written
 */
export function repairTorn(path: string, copies: readonly string[]): boolean {
  for (const copy of copies) {
    const kept = readCopy(copy)
    if (kept === null) continue
    const torn = isMixture(readFileSync(path, 'latin1'), kept)
    if (torn) putSync(path, kept.text)
    rmSync(copy, { force: true })
    if (torn) return true
  }
  return false
}

interface Copy {
  readonly old: string
  readonly text: string
}

function readCopy(path: string): Copy | null {
  let copy: string
  try {
    copy = readFileSync(path, 'latin1')
  } catch {
    return null
  }
  const end = copy.indexOf('\n') + 1
  const lengths = trim(copy.slice(0, end).slice(COPY_HEAD.length)).split(' ').map(Number)
  const [old = 0, text = 0] = lengths
  if (!copy.startsWith(COPY_HEAD) || end + old + text !== copy.length) return null
  return { old: copy.slice(end, end + old), text: copy.slice(end + old) }
}

/** Whether the text is neither of the two, but consists of sectors of both. */
function isMixture(found: string, { old, text }: Copy): boolean {
  if (found === old || found === text) return false
  for (let at = 0; at < found.length; at += SECTOR_BYTES) {
    const sector = found.slice(at, at + SECTOR_BYTES)
    if (!old.startsWith(sector, at) && !text.startsWith(sector, at) && !isSeam(sector, at, old, text)) {
      return false
    }
  }
  return true
}

/** In the sector where the shorter text ends, the rest of the longer one may follow. */
function isSeam(sector: string, at: number, old: string, text: string): boolean {
  const end = Math.min(old.length, text.length) - at
  if (end <= 0 || end >= sector.length) return false
  return text.startsWith(sector.slice(0, end), at) && old.startsWith(sector.slice(end), at + end)
}

function putSync(path: string, text: string): void {
  const file = openSync(path, 'r+')
  try {
    const bytes = Buffer.from(text, 'latin1')
    for (let at = 0; at < bytes.length;) at += writeSync(file, bytes, at, bytes.length - at, at)
    ftruncateSync(file, bytes.length)
    fsyncSync(file)
  } finally {
    closeSync(file)
  }
}
