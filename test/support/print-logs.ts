/* For a test that has failed, and whose processes log to files: of a run in CI only the output is left. */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

const SHOWN_CHARS = 3000

export function printLogs(directory: string): void {
  for (const path of globSync(join(directory, '**/*.log')).sort())
    console.log(`--- ${path} ends with:\n${readFileSync(path, 'utf8').slice(-SHOWN_CHARS)}`)
}
