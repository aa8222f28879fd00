/** The flags of `holdfast check` that change an append only file. They run the server's `--check-aof`. */
import { become } from '../../become.ts'
import { findAof } from '../../core/files/aof-files.ts'

export interface RepairFlags {
  readonly fix?: boolean
  readonly acceptEdits?: boolean
  readonly truncateToTimestamp?: number
}

/** Empty if no change is asked for. */
export function repairWords({ acceptEdits, fix, truncateToTimestamp: until }: RepairFlags): string[] {
  if (until !== undefined) return ['--truncate-to-timestamp', `${until}`]
  return fix ? ['--fix'] : acceptEdits ? ['--accept-edits'] : []
}

/** The server sets the exit code. */
export async function repair(path: string, words: readonly string[]): Promise<undefined> {
  await become('server', ['--check-aof', ...words, findAof(path)])
}
