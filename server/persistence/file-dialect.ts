/** Chooses the dialect of files and payloads from the directive `rdb-dialect` and the features in use. */
import { COMMON_VERSION } from '../../shared/command/version.ts'
import type { Server } from '../engine/server.ts'
import { anyFieldExpires } from '../keyspace/expiry/any-field-expires.ts'
import type { Keyspace } from '../keyspace/keyspace.ts'
import {
  type Dialect,
  dialectFor,
  type Features,
  isWideRelease,
  lacking,
  TARGETS,
  type Target,
  type TargetName,
  wide,
} from '../rdb/dialect.ts'

/** The features that any key uses, without a walk over the keys. */
export function featuresInUse(keyspace: Keyspace): Features {
  const { edges, ledgers, released } = keyspace.values.streams.registry
  const arrays = keyspace.databases.some(db => (db.typeIndexes?.arrays ?? 0) > 0)
  return {
    fieldExpiry: anyFieldExpires(keyspace),
    idempotency: ledgers > 0,
    nack: released > 0,
    arrays,
    edges: edges > 0,
    memberExpiry: anyFieldExpires(keyspace, true),
    blessing: keyspace.databases.some(db => db.table.blessed > 0),
  }
}

/** The auxiliary field by which our files remember that `auto` stands for Valkey. */
export const KEPT_DIALECT = { name: 'holdfast-dialect', value: 'valkey-9' } as const

/** The one by which they remember that it stands for a peer with wide edges. */
export const KEPT_EDGES = { name: 'holdfast-edges', value: 'wide' } as const

export const ABOUT_EDGES =
  'a stream has a field or value of a length that Redis stores in another form from 8.8 on, and Valkey ' +
  'in 9.1.0 to 9.1.2. A server crashes when it reads the form of the others'

export function fileTarget(server: Server): Target {
  const name = server.store.text('rdb-dialect') as TargetName
  const target = TARGETS[keepsValkeyDialect(server) ? KEPT_DIALECT.value : name]
  return name === 'auto' && server.startedOnWideFiles ? wide(target) : target
}

export function triesLaterVersions({ store }: Server): boolean {
  return store.text('rdb-version-check') === 'relaxed'
}

/** Whether `auto` stands for Valkey. */
export function keepsValkeyDialect({ store, startedOnValkeyFiles }: Server): boolean {
  return startedOnValkeyFiles && store.text('rdb-dialect') === 'auto'
}

/**
 * Takes note of who wrote the file that the server starts from. Our files replace it, and Valkey must still
 * be able to start from them.
 */
export function noteWriter(server: Server, auxiliary: ReadonlyMap<string, string>): void {
  server.startedOnValkeyFiles = isForValkey(auxiliary)
  server.startedOnWideFiles = isForWidePeer(auxiliary)
  if (!keepsValkeyDialect(server)) return
  server.logger.notice(
    'The data comes from Valkey, so files and DUMP payloads are written for Valkey 9. ' +
      'Set rdb-dialect to write them for Redis.',
  )
}

function isForWidePeer(auxiliary: ReadonlyMap<string, string>): boolean {
  const [redis, valkey] = [auxiliary.get('redis-ver'), auxiliary.get('valkey-ver')]
  const isOurs = redis === COMMON_VERSION && valkey === undefined
  return isOurs ? auxiliary.get(KEPT_EDGES.name) === KEPT_EDGES.value : isWideRelease(redis, valkey)
}

function isForValkey(auxiliary: ReadonlyMap<string, string>): boolean {
  return (
    Number.parseInt(auxiliary.get('valkey-ver') ?? '', 10) >= 9 ||
    auxiliary.get(KEPT_DIALECT.name) === KEPT_DIALECT.value
  )
}

/**
 * Whether another server's image of the current data can stand for a file of ours: whoever reads ours reads
 * it, and a start from it does not change what `auto` stands for.
 */
export function isOurDialect(
  server: Server,
  { version, auxiliary }: { readonly version: number; readonly auxiliary: ReadonlyMap<string, string> },
): boolean {
  if (isForValkey(auxiliary) !== keepsValkeyDialect(server) || featuresInUse(server.keyspace).edges)
    return false
  return version <= fileTarget(server).oldest || version === fileDialect(server).version
}

/** The dialect for a file of the current data. */
export function fileDialect(server: Server): Dialect {
  return dialectFor(fileTarget(server), featuresInUse(server.keyspace))
}

/** Logs what the reader of a file that begins now will miss. */
export function warnOfLacking(server: Server): void {
  const target = fileTarget(server)
  const used = featuresInUse(server.keyspace)
  if (used.edges && server.store.text('rdb-dialect') === 'auto') {
    const readers = dialectFor(target, used).isNarrow ? 'those releases' : 'the others'
    server.logger.notice(`rdb-dialect: ${ABOUT_EDGES}. The file is written for ${readers}.`)
  }
  const release = dialectFor(target, used).hasLaterForms ? '8.12' : used.arrays ? '8.8' : '7.4'
  for (const feature of lacking(target, used)) {
    const result = feature.isEssential
      ? `The file is written for Redis ${release}, so that nothing is lost`
      : 'Only Holdfast will load that part of the file'
    server.logger.warning(`rdb-dialect: ${target.name} has no ${feature.words}. ${result}.`)
  }
}

/** The auxiliary field of a cluster node: each of its databases other than 0 is whole, and in one slot. */
export const WHOLE_DATABASES = { name: 'holdfast-databases', value: 'whole' } as const
