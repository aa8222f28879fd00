/**
 * Builds a whole new data set next to the old one, which it then replaces; so a failed load destroys nothing.
 */
import type { Server } from '../engine/server.ts'
import { Database } from '../keyspace/database.ts'

/** Creates as many empty databases as the server has, which clients cannot see yet. */
export function freshDatabases({ keyspace }: Server): Database[] {
  const { databases, records, state } = keyspace
  return databases.map((_, index) => new Database(index, records, state))
}

/** Replaces the server's data by that of `fresh`. */
export function replaceData({ keyspace }: Server, fresh: readonly Database[]): void {
  keyspace.state.events.asOneFlush(() => {
    for (const db of keyspace.databases) keyspace.replace(db, fresh[db.index]!)
  })
}

/** Frees the data of `fresh`. */
export function dropDatabases({ keyspace }: Server, fresh: readonly Database[]): void {
  for (const db of fresh) keyspace.flush(db)
}

/** Removes all that a load of the files brings, for another load. */
export function emptyData({ keyspace, metadata, scripts, sessionTable }: Server): void {
  keyspace.state.events.asOneFlush(() => keyspace.flushAll())
  scripts.functions().adopt(null)
  metadata.replace([])
  sessionTable.replace()
}
