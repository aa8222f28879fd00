/** A server without clients or files, in which a tool runs a log; and its keys as RDB. */
import type { Engine } from '../../../server/engine/engine.ts'
import type { Server } from '../../../server/engine/server.ts'
import { offlineParts } from '../../../server/io/offline-parts.ts'
import type { Database } from '../../../server/keyspace/database.ts'
import { defaultConfig } from '../../../server/node/config.ts'
import { createNode, type Node } from '../../../server/node/create-node.ts'
import { offlinePorts } from '../../../server/node/offline-node.ts'
import { featuresInUse } from '../../../server/persistence/file-dialect.ts'
import { type Dialect, dialectFor, TARGETS } from '../../../server/rdb/dialect.ts'
import type { Image } from '../../../server/rdb/write/image.ts'
import { rdbForm } from '../../../server/rdb/write/rdb-image.ts'
import { type RdbSink, RdbWriter } from '../../../server/rdb/write/rdb-writer.ts'
import { COMMON_VERSION } from '../../../shared/command/version.ts'
import { sizeArenas } from '../../core/files/arena-size.ts'
import { wallMs } from '../../core/io/ports.ts'

/**
 * For keys that are not known yet. It keeps the version of Redis 8.8, which therefore reads the file unless a
 * key needs a later form.
 */
export const ANY_FEATURES: Dialect = {
  ...dialectFor(TARGETS.auto, {
    fieldExpiry: true,
    idempotency: true,
    nack: true,
    arrays: true,
    edges: true,
  }),
  hasLaterForms: true,
}

/** No key expires in it: the log has the deletions. */
export function scratchNode(
  directives: Readonly<Record<string, string>>,
  renamed: readonly (readonly string[])[] = [],
): Node {
  const config = defaultConfig()
  for (const [name, value] of Object.entries(directives)) config.store.put(name, [value])
  for (const [from, to] of renamed) config.commands.rename(from!, to!)
  sizeArenas()
  const node = createNode(config, offlinePorts(offlineParts()))
  node.engine.turn(wallMs())
  node.engine.server.setLoading(true)
  return node
}

export function scratchEngine(...settings: Parameters<typeof scratchNode>): Engine {
  return scratchNode(...settings).engine
}

/** @param only the server that has all the keys, so that the file needs only their features */
export function beginRdb(sink: RdbSink, only?: Server): RdbWriter {
  const dialect = only ? dialectFor(TARGETS.auto, featuresInUse(only.keyspace)) : ANY_FEATURES
  const writer = new RdbWriter(sink, { dialect, compression: false })
  writer.header()
  writer.aux('redis-ver', COMMON_VERSION)
  return writer
}

export function writeFunctions({ scripts }: Server, writer: RdbWriter): void {
  for (const code of scripts.functions().codes()) writer.functionLibrary(code)
}

/** Writes the key whose record `db` has loaded. */
export function writeKey(image: Image, db: Database): void {
  image.head(db.records, -1, -1)
  image.write(db)
}

/** Returns their number. `takes` finds the key in `db.records`. */
export function writeKeys({ keyspace }: Server, writer: RdbWriter, takes: (db: Database) => boolean): number {
  const image = rdbForm(writer)(keyspace.values)
  let keys = 0
  for (const db of keyspace.databases.filter(({ table }) => table.count > 0)) {
    image.select(db.index)
    image.resizeDb(db.table.count, 0)
    db.table.each(ref => {
      db.records.load(ref)
      if (!takes(db)) return
      writeKey(image, db)
      keys++
    })
  }
  return keys
}
