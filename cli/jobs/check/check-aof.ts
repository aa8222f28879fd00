/** `holdfast check-aof`: the server's `--check-aof`, which also takes a directory here. */
import { become } from '../../become.ts'
import { findAof } from '../../core/files/aof-files.ts'

interface CheckAofFlags {
  readonly fix?: boolean
  readonly acceptEdits?: boolean
  readonly truncateToTimestamp?: number
}

/** The server sets the exit code. */
export async function checkAof(
  path: string,
  { acceptEdits, fix, truncateToTimestamp }: CheckAofFlags,
): Promise<undefined> {
  const until = truncateToTimestamp === undefined ? [] : ['--truncate-to-timestamp', `${truncateToTimestamp}`]
  await become('server', [
    '--check-aof',
    ...(fix ? ['--fix'] : acceptEdits ? ['--accept-edits'] : until),
    findAof(path),
  ])
}
