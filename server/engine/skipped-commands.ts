/**
 * Under `skip-unsupported-keys`, keys of types that we lack are left out of the data. A primary's stream and
 * an append only file go on with commands about them, which are left out too.
 */

import type { CommandEntry } from '../../shared/command/entry.ts'
import type { Args } from '../../shared/resp/args.ts'
import { errors } from '../../shared/resp/errors.ts'
import { sharesCommands } from '../rdb/read/lacked-types.ts'

const NAME_MAX = 64
const OF_PATH_HASH = /^ph(m?set|del(prefix)?|pathdel)$/i

/** Whether an unknown command belongs to a type that we lack. The commands of modules have a dot. */
export function isOfModule(args: Args): boolean {
  const name = args.text(0, NAME_MAX)
  return name.includes('.') || OF_PATH_HASH.test(name)
}

/**
 * If a command has failed because it would put a value that was left out under a key, returns the position of
 * that key among the arguments; otherwise 0.
 */
export function targetOfSkipped({ name }: CommandEntry, error: string): number {
  if (name === 'rename' || name === 'renamenx') return error === errors.noSuchKey ? 2 : 0
  const restores = name === 'restore' || name === 'restore-asking'
  const type = /^ERR Bad data format: the type (.*) is not supported/.exec(error)?.[1]
  return restores && type !== undefined && !sharesCommands(type) ? 1 : 0
}
