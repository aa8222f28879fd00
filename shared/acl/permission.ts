/** Checks whether a user may run a request; provides the error, and adds an entry to ACL LOG. */
import type { Client, Queued } from '../client/client.ts'
import { describeClient } from '../client/describe.ts'
import type { CommandEntry } from '../command/entry.ts'
import type { Args } from '../resp/args.ts'
import type { DenialContext } from './acl-log.ts'
import type { Denial } from './selector.ts'
import type { Users } from './users.ts'

/** A request of a connection, and its time in wall-clock ms. */
export interface Asked {
  readonly client: Client
  readonly entry: CommandEntry
  readonly args: Args
  readonly context: DenialContext
  readonly now: number
  /** Whether EXEC is about to run it. */
  readonly executing?: boolean
}

/** The part of a request that its user may not do, after adding it to ACL LOG; or null. */
export function denial(users: Users, asked: Asked): Denial | null {
  const { client, entry, args, context, now } = asked
  const db = context === 'multi' && !asked.executing ? databaseAfterQueue(client, users.databases) : client.db
  const denied = users.get(client.user)?.check(entry, args, db) ?? null
  if (denied === null) return null
  const { reason, at } = denied
  const object = at === 0 ? entry.name : args.text(at)
  const refused = { reason, context, object, user: client.user, client: describeClient(client, now, 0) }
  users.log.add(refused, now)
  return denied
}

/** How many commands of a queue have been searched for SELECT, and the database after them. */
const followed = new WeakMap<readonly Queued[], { length: number; db: number }>()

/** The database in which the next command of a transaction will run. */
function databaseAfterQueue({ queue, db }: Client, databases: number): number {
  if (queue === null) return db
  const known = followed.get(queue) ?? { length: 0, db }
  followed.set(queue, known)
  for (; known.length < queue.length; known.length++) {
    const { entry, args } = queue[known.length]!
    const index = entry.name === 'select' ? args.integer(1) : -1
    if (index >= 0 && index < databases) known.db = index
  }
  return known.db
}

/** The error text for a refused request, without its code. */
export function denialText({ reason }: Denial, user: string, entry: CommandEntry): string {
  if (reason === 'command') return `User ${user} has no permissions to run the '${entry.name}' command`
  return `No permissions to access ${reason === 'database' ? reason : `a ${reason}`}`
}
