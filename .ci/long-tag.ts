/* The tag that moves a test or a group to the long suite: `test('name', { tags: 'long' }, ...)`. */
import { readFileSync } from 'node:fs'

export const LONG = 'long'

/** The long suite looks for tagged tests only in these files, because loading all would take minutes. */
export function hasLongTests(file: string): boolean {
  return readFileSync(file, 'utf8').includes(`tags: '${LONG}'`)
}
