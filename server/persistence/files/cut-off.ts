/** Shortens a data file without losing anything: what is cut off is first kept in a file beside it. */
import { Crc64 } from '../../../shared/bytes/crc64.ts'
import { AtomicFile, replaceFile } from '../../../shared/disk/atomic-file.ts'
import { attempt, failureOf, isDiskFull } from '../../../shared/disk/attempt.ts'
import { FileError, type Files } from '../../../shared/ports/files.ts'
import { STEP } from './file-pieces.ts'

/** Of a rest that waits in memory. */
const HELD_MAX = 64 * 2 ** 20

/**
 * Cuts a file to `length` bytes. Returns the path of the rest, `<path>.cut-<length>-<checksum>`: no other
 * rest is overwritten, and an attempt that is repeated adds no file. If the rest cannot be kept, the file
 * stays as it is, and the result is an error that says what to do.
 * @param postpone with it, a full disk is no such error: the rest waits in memory, for `keep` to succeed
 * @throws FileError
 */
export function cutOff(
  files: Files,
  path: string,
  length: number,
  postpone?: (keep: () => boolean) => void,
): string | FileError {
  const crc = new Crc64()
  const size = readFrom(files, path, length, (bytes, n) => crc.update(bytes, 0, n))
  const kept = `${path}.cut-${length}-${crc.text()}`
  const copy = new AtomicFile(files, { temporary: `${path}.cut.tmp`, name: kept })
  const unread = failureOf(() => readFrom(files, path, length, (bytes, n) => copy.write(bytes, n)))
  copy.error ??= unread
  copy.commit(() => {})
  if (postpone && isDiskFull(copy.error ?? '') && size - length <= HELD_MAX) {
    const pieces: Buffer[] = []
    readFrom(files, path, length, (bytes, n) => pieces.push(Buffer.from(bytes.subarray(0, n))))
    const [rest, name] = [Buffer.concat(pieces), files.resolve(kept)]
    postpone(() => replaceFile(files, `${name}.tmp`, name, rest) === null)
  } else if (copy.error !== null) {
    return new FileError(
      '',
      `Can't keep the last ${size - length} bytes of ${path} beside it: ${copy.error}. The file is ` +
        `unchanged. Make room or allow writing there; or back the file up and cut it to ${length} bytes`,
    )
  }
  files.truncateNow(path, length)
  return kept
}

/** Returns the size of the file. */
function readFrom(
  files: Files,
  path: string,
  from: number,
  take: (bytes: Uint8Array, length: number) => void,
): number {
  const bytes = Buffer.allocUnsafeSlow(STEP)
  const file = files.openNow(path, 'read')
  try {
    let at = from
    for (let n = file.readNow(bytes, at); n > 0; n = file.readNow(bytes, at)) {
      take(bytes, n)
      at += n
    }
    return at
  } finally {
    attempt(() => file.closeNow())
  }
}
