/**
 * Under `skip-unsupported-keys`, keys of types that we lack are left out of the data. A primary's stream and
 * an append only file go on with commands about them, which are left out too.
 */
import { lowerCase } from '../../shared/bytes/ascii.ts'
import type { CommandEntry } from '../../shared/command/entry.ts'
import type { Args } from '../../shared/resp/args.ts'
import { errors } from '../../shared/resp/errors.ts'

/** The write commands of each type. */
const WRITES: Readonly<Record<string, string>> = {
  array: 'ardel ardelrange arinsert armset arring arseek arset',
}
const TYPES: ReadonlyMap<string, string> = new Map(
  Object.entries(WRITES).flatMap(([type, names]) => names.split(' ').map(name => [name, type] as const)),
)
const NAME_MAX = 64

/** The lacked type that an unknown command belongs to, or null. Those of modules have a dot: JSON.SET. */
export function lackedTypeOf(args: Args): string | null {
  const name = lowerCase(args.text(0, NAME_MAX))
  return TYPES.get(name) ?? (name.includes('.') ? 'of a module' : null)
}

/**
 * If a command has failed because it would put a value that was left out under a key, returns the position of
 * that key among the arguments; otherwise 0.
 */
export function targetOfSkipped({ name }: CommandEntry, error: string): number {
  if (name === 'rename' || name === 'renamenx') return error === errors.noSuchKey ? 2 : 0
  const restores = name === 'restore' || name === 'restore-asking'
  return restores && error.startsWith('ERR Bad data format: the type ') ? 1 : 0
}
