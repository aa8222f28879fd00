/** Matches a glob pattern against names that are kept as latin1 text. */
import { lowerCase } from './ascii.ts'
import { matchGlob } from './glob.ts'
import { latin1Bytes } from './text.ts'

/** With `nocase`, the names must be in lower case. Most are decided without converting them to bytes. */
export function nameMatcher(pattern: string, nocase: boolean): (name: string) => boolean {
  const literal = pattern.slice(0, pattern.search(/[*?[\\]|$/))
  const prefix = nocase ? lowerCase(literal) : literal
  if (pattern.slice(literal.length) === '*') return name => name !== '' && name.startsWith(prefix)
  const glob = latin1Bytes(pattern)
  return name =>
    name.startsWith(prefix) && matchGlob(glob, 0, glob.length, latin1Bytes(name), 0, name.length, nocase)
}
