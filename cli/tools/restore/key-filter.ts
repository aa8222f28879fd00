/** `--match`. */
import { matchGlob } from '../../../shared/bytes/glob.ts'

export type KeyFilter = (bytes: Uint8Array, off: number, len: number) => boolean

/** Null for all keys. */
export function keyFilter(patterns: readonly string[] = []): KeyFilter | null {
  if (patterns.length === 0 || patterns.includes('*')) return null
  const globs = patterns.map(pattern => Buffer.from(pattern))
  return (bytes, off, len) => globs.some(glob => matchGlob(glob, 0, glob.length, bytes, off, len, false))
}
