/* A shorter way to write the rows of a table. */
import type { Edit, Rule } from './rules.ts'

/** For rules whose scenarios are in that file, and have their names. */
export function rowsIn(file: string): (name: string, fails: RegExp, ...off: Edit[]) => Rule {
  return (name, fails, ...off) => ({ name, off, scenario: [file, name], fails })
}
