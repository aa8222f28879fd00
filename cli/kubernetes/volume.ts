/** Files with passwords on a pod's volume. */
import { latin1Bytes } from '../../shared/bytes/text.ts'
import { TWIN } from '../../shared/disk/checked-text.ts'
import { writeFileNow } from '../../shared/io/disk/small-files.ts'

/** The file gets the permissions `bits` whatever it had: Kubernetes widens them when it mounts the volume. */
export function writePrivate(path: string, lines: readonly string[], bits: number): void {
  const failure = writeFileNow(path, latin1Bytes(lines.join('\n')), { bits })
  if (failure !== null) throw new Error(`Cannot write ${path}: ${failure}`)
}

/** `text` has a checksum. */
export function writeWithTwin(path: string, text: string, bits: number): void {
  for (const copy of [path, path + TWIN]) writePrivate(copy, [text], bits)
}
