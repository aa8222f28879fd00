/** Files with passwords on a pod's volume. */
import { chmodSync, truncateSync, writeFileSync } from 'node:fs'
import { latin1Bytes } from '../../shared/bytes/text.ts'
import { TWIN } from '../../shared/disk/checked-text.ts'
import { writeFileNow } from '../../shared/io/disk/small-files.ts'

/**
 * The file gets the permissions `bits` whatever it had: Kubernetes widens them when it mounts the volume.
 * A full volume has no room for a second copy, so there the file is overwritten in the blocks that it has.
 */
export function writePrivate(path: string, lines: readonly string[], bits: number): void {
  const bytes = latin1Bytes(lines.join('\n'))
  const failure = writeFileNow(path, bytes, { bits })
  if (failure === null) return
  try {
    chmodSync(path, 0o600)
    writeFileSync(path, bytes, { flag: 'r+' })
    truncateSync(path, bytes.length)
    chmodSync(path, bits)
  } catch {
    throw new Error(`Cannot write ${path}: ${failure}`)
  }
}

/** `text` has a checksum. */
export function writeWithTwin(path: string, text: string, bits: number): void {
  for (const copy of [path, path + TWIN]) writePrivate(copy, [text], bits)
}
