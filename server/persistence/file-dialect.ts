/** Chooses the dialect of files and payloads from the directive `rdb-dialect` and the features in use. */
import type { Server } from '../engine/server.ts'
import { anyFieldExpires } from '../keyspace/any-field-expires.ts'
import type { Keyspace } from '../keyspace/keyspace.ts'
import {
  type Dialect,
  dialectFor,
  type Features,
  lacking,
  TARGETS,
  type Target,
  type TargetName,
} from '../rdb/dialect.ts'

/** The features that any key uses, without a walk over the keys. */
export function featuresInUse(keyspace: Keyspace): Features {
  const { ledgers, released } = keyspace.values.streams.registry
  return { fieldExpiry: anyFieldExpires(keyspace), idempotency: ledgers > 0, nack: released > 0 }
}

export function fileTarget({ store }: Server): Target {
  return TARGETS[store.text('rdb-dialect') as TargetName]
}

/** The dialect for a file of the current data. */
export function fileDialect(server: Server): Dialect {
  return dialectFor(fileTarget(server), featuresInUse(server.keyspace))
}

/** Logs what the reader of a file that begins now will miss. */
export function warnOfLacking(server: Server): void {
  const target = fileTarget(server)
  for (const feature of lacking(target, featuresInUse(server.keyspace))) {
    const result =
      feature.name === 'fieldExpiry'
        ? 'The file is written for Redis 7.4, so that nothing is lost'
        : 'Only Holdfast will load that part of the file'
    server.logger.warning(`rdb-dialect: ${target.name} has no ${feature.words}. ${result}.`)
  }
}
