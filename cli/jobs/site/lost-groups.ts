/**
 * Divides lost writes into groups that share no key and no transaction. A group is replayed whole or not at
 * all: half of a key's writes could leave a job in its queue that was finished long ago.
 */
import { upperCase } from '../../../shared/bytes/ascii.ts'
import { keysOfRequest } from '../../core/files/request-keys.ts'
import { commandsOf } from '../check/configuration.ts'
import type { Write } from './lost-file.ts'

export interface Key {
  readonly db: string
  readonly name: string
  /** The command of all its lost writes, with DEL for UNLINK; null if they have several. */
  only: string | null
}

export interface Group {
  readonly keys: Key[]
  /** In the order of the file. */
  readonly writes: Write[]
  bytes: number
}

export function bytesOf({ request }: Write): number {
  return request.reduce((sum, word) => sum + word.length + 8, 0)
}

/** Whether it changes keys that it does not name. */
export function isFlush({ request: [name, , option = ''] }: Write): boolean {
  return /^(FLUSHALL|FLUSHDB|SWAPDB)$/.test(name) || (name === 'FT.DROPINDEX' && upperCase(option) === 'DD')
}

/**
 * In the order of their last writes, so that a queue comes after the keys that were written for its jobs.
 * @param splits transactions tie no writes together
 */
export function groupsOf(writes: readonly Write[], splits: boolean): Group[] {
  const commands = commandsOf('server')
  const hasFlush = writes.some(isFlush)
  /** Each write points to a later one of its group, and the last to itself. */
  const later = Int32Array.from(writes.keys())
  const lastWith = (from: number): number => {
    let at = from
    while (later[at] !== at) at = later[at] = later[later[at]!]!
    return at
  }
  const known = new Map<string, Key & { readonly at: number }>()
  let keyless: number | undefined
  for (const [at, write] of writes.entries()) {
    const keys = keysOfRequest(commands, write.request) ?? []
    const only = write.request[0] === 'UNLINK' ? 'DEL' : write.request[0]
    if (at > 0 && (hasFlush || (!splits && write.unit === writes[at - 1]!.unit))) later[lastWith(at - 1)] = at
    // Indexes, functions and users keep their order too.
    if (keys.length === 0) later[lastWith((keyless ??= at))] = at
    for (const [name, db = write.db] of keys) {
      const key = known.get(`${db} ${name}`) ?? { db, name, only, at }
      known.set(`${db} ${name}`, key)
      if (key.only !== only) key.only = null
      later[lastWith(key.at)] = at
    }
  }
  const groups = writes.map((_, at): Group | null =>
    later[at] === at ? { keys: [], writes: [], bytes: 0 } : null,
  )
  for (const key of known.values()) groups[lastWith(key.at)]!.keys.push(key)
  for (const [at, write] of writes.entries()) {
    const group = groups[lastWith(at)]!
    group.writes.push(write)
    group.bytes += bytesOf(write)
  }
  return groups.filter(group => group !== null)
}
