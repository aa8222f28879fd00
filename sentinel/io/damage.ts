/** Finds damage in a sentinel's files, at its start and while it runs. */
import { statSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { latin1, latin1Bytes } from '../../shared/bytes/text.ts'
import { ConfigError } from '../../shared/config/error.ts'
import { attempt, orNull } from '../../shared/disk/attempt.ts'
import { EVIDENCE, faultOfRead, MISSING, readCopy, TWIN } from '../../shared/disk/checked-text.ts'
import { PRIVATE, setAside, type Warn } from '../../shared/io/disk/checked-files.ts'
import { SystemFiles } from '../../shared/io/disk/files.ts'
import { writeFileNow } from '../../shared/io/disk/small-files.ts'
import { FileError } from '../../shared/ports/files.ts'
import { faultOfConfig, type Marked, parseTwin } from '../config/twin.ts'
import { formatMark, markOf } from './durable-file.ts'

/**
 * Restores a damaged configuration file from its twin. Returns what the twin says, if it is sound.
 * @throws ConfigError when the file cannot be written
 */
export function restoreConfigFile(path: string, warn: Warn): Marked | null {
  const files = new SystemFiles()
  const twin = path + TWIN
  const copy = orNull(() => readCopy(files, twin)) ?? MISSING
  const saved = parseTwin(copy)
  if (saved === null) {
    if (copy !== MISSING) setAside(twin, copy.fault ?? 'its end is lost', 'It is written anew.', warn)
    return null
  }
  const bytes = attempt(() => files.readNow(path))
  const fault =
    bytes instanceof FileError
      ? faultOfRead(bytes)
      : faultOfConfig({ text: latin1(bytes), mark: formatMark(statSync(path)) }, saved)
  if (fault === null) return saved
  setAside(path, fault, `It is restored from ${twin}. To make that change on purpose, remove the twin.`, warn)
  const failure = writeFileNow(path, latin1Bytes(saved.text), { like: path + EVIDENCE, ...PRIVATE })
  if (failure === null) return saved
  throw new ConfigError(
    null,
    `${path} is damaged (${fault}), and can't be restored from ${twin}: ${failure}`,
    true,
  )
}

/** Whether a file that this process has written is damaged, by `judge`. If so, it is set aside. */
export async function isDamaged(
  path: string,
  judge: (found: Marked) => string | null,
  warn: Warn,
): Promise<boolean> {
  const fault = await readFile(path, 'latin1').then(
    async text => judge({ text, mark: await markOf(path) }),
    faultOfRead,
  )
  if (fault !== null) setAside(path, fault, 'It is written anew from memory.', warn)
  return fault !== null
}
