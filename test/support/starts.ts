/*
 * Counts the servers and sentinels that the tests start, and prints the number at the end: each start costs
 * up to half a second of processor time, so the number shows what new tests add to `make test`.
 */
import { appendFileSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/** The variable with the name of the file that gets a byte per start, for the child processes. */
const MARK = 'HOLDFAST_TEST_STARTS'

export function countStart(): void {
  const file = process.env[MARK]
  if (file !== undefined) appendFileSync(file, '.')
}

/** vitest calls this before the first test of a project, and the returned function after the last of all. */
export default function count(): (() => void) | undefined {
  if (process.env[MARK] !== undefined) return
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-starts-'))
  const file = join(directory, 'starts')
  writeFileSync(file, '')
  process.env[MARK] = file
  return () => {
    console.log(`servers and sentinels started: ${statSync(file).size}`)
    rmSync(directory, { recursive: true })
  }
}
