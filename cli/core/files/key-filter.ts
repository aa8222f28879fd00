/** The keys that a restore is about: by `--match`, and by what a flush has deleted. */
import { matchGlob } from '../../../shared/bytes/glob.ts'

/** Null stands for all. */
export interface Scope {
  readonly dbs: readonly number[] | null
  readonly slots: ReadonlySet<number> | null
}

export const EVERYTHING: Scope = { dbs: null, slots: null }

export type KeyFilter = (bytes: Uint8Array, off: number, len: number) => boolean

/** Null for all keys. */
export function keyFilter(patterns: readonly string[] = []): KeyFilter | null {
  if (patterns.length === 0 || patterns.includes('*')) return null
  const globs = patterns.map(pattern => Buffer.from(pattern))
  return (bytes, off, len) => globs.some(glob => matchGlob(glob, 0, glob.length, bytes, off, len, false))
}
