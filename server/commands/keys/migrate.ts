/** MIGRATE: moves keys to another server; `Migrations` describes how. */

import { command } from '../../../shared/command/command.ts'
import { type FoundKeys, keyBit } from '../../../shared/command/found-keys.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { Parcel } from '../../migration/migrations.ts'
import { fileTarget } from '../../persistence/file-dialect.ts'
import { dumpValue } from '../../rdb/dump-payload.ts'
import type { NodeContext } from '../../subsystems.ts'

const KEY = 3
const TARGET_DB = 4
const TIMEOUT = 5
const OPTIONS = 6
const DEFAULT_TIMEOUT_MS = 1000

export const migrate = command<NodeContext>({
  name: 'MIGRATE',
  group: 'generic',
  since: '2.6.0',
  arity: -6,
  summary: 'Sends keys to another server, and removes them here once it has them.',
  complexity: 'O(N) for N bytes of values.',
  syntax:
    'host port:integer key_or_empty_string=(key|empty_string="") destination-db:integer timeout:integer ' +
    '[COPY@3.0.0] [REPLACE@3.0.0] ' +
    'authentication=[[AUTH password@4.0.7]|[username_password=AUTH2 (username password)@6.0.0]] ' +
    '[KEYS key#1@3.0.6...]',
  flags: ['write', 'movablekeys', 'moves_keys'],
  categories: ['@keyspace', '@dangerous'],
  tips: ['nondeterministic_output'],
  history: [
    ['3.0.0', 'New options: `COPY`, `REPLACE`.'],
    ['3.0.6', '`KEYS` sends several keys at once.'],
    ['4.0.7', '`AUTH` logs in to the target with a password.'],
    ['6.0.0', '`AUTH2` logs in to the target as a user.'],
  ],
  keys: [
    {
      flags: ['RW', 'access', 'delete'],
      begin: { index: KEY },
      find: { last: 0, step: 1, limit: 0 },
    },
    {
      flags: ['RW', 'access', 'delete', 'incomplete'],
      begin: { keyword: 'KEYS', startFrom: -2 },
      find: { last: -1, step: 1, limit: 0 },
    },
  ],
  getKeys: findKeys,
  run(ctx, args) {
    const { db, reply } = ctx
    const options = readOptions(args)
    if (typeof options === 'string') return reply.error(options)
    const timeout = args.int64(TIMEOUT)
    const targetDb = args.int64(TARGET_DB)
    if (timeout === null || targetDb === null) return reply.error(errors.notInteger)
    const parcels = pack(ctx, args, options)
    if (parcels.length === 0) return reply.status('NOKEY')
    if (!ctx.mayWait()) {
      return reply.error('ERR MIGRATE has to wait for the target, which it cannot inside a transaction')
    }
    ctx.node.migrations.begin({
      ...options,
      outcome: ctx.waitForOutcome(),
      host: args.text(1),
      // Parsed like C's atoi, and cut to the 16 bits of a port.
      port: (Number.parseInt(args.text(2), 10) || 0) & 0xffff,
      asking: ctx.server.inCluster,
      db: db.index,
      targetDb: Number(targetDb),
      timeoutMs: timeout <= 0n ? DEFAULT_TIMEOUT_MS : Number(timeout),
      parcels,
    })
  },
})

type Options = {
  copy: boolean
  replace: boolean
  auth: Uint8Array[] | null
  firstKey: number
  keyCount: number
}

/** The options, or an error text. */
function readOptions(args: Args): Options | string {
  const options: Options = { copy: false, replace: false, auth: null, firstKey: KEY, keyCount: 1 }
  for (let i = OPTIONS; i < args.argc; i++) {
    const more = args.argc - 1 - i
    if (args.is(i, 'COPY')) options.copy = true
    else if (args.is(i, 'REPLACE')) options.replace = true
    else if (args.is(i, 'AUTH') && more >= 1) options.auth = [args.bytes(++i)]
    else if (args.is(i, 'AUTH2') && more >= 2) options.auth = [args.bytes(++i), args.bytes(++i)]
    else if (args.is(i, 'KEYS')) {
      if (args.len[KEY] !== 0) {
        return 'ERR When using MIGRATE KEYS option, the key argument must be set to the empty string'
      }
      options.firstKey = i + 1
      options.keyCount = more
      break
    } else return errors.syntax
  }
  return options
}

/** Serialises the keys that exist; looking for them counts as reading. */
function pack(
  { db, values, server }: NodeContext,
  args: Args,
  { copy, firstKey, keyCount }: Options,
): Parcel[] {
  const compression = server.store.bool('rdbcompression')
  const parcels: Parcel[] = []
  for (let i = firstKey; i < firstKey + keyCount; i++) {
    const isOfOpenSlot = !copy && server.router?.openSlots.isLeaving(db.index, args.view(i)) === true
    if (db.read(args, i) === 0) {
      if (!copy && server.router?.openSlots.isWrittenHere(db.index, args.view(i)))
        parcels.push({ key: args.bytes(i), payload: null, expireAt: -1, yieldsTo: 'a write', isOfOpenSlot })
      continue
    }
    parcels.push({
      key: args.bytes(i),
      payload: dumpValue(values, db, compression, fileTarget(server)),
      expireAt: db.records.expireAt,
      isOfOpenSlot,
      yieldsTo:
        copy || server.router === null ? 'nothing' : server.router.openSlots.yieldsTo(db.index, args.view(i)),
    })
  }
  return parcels
}

function findKeys(args: Args, found: FoundKeys): boolean {
  const use = keyBit.RW | keyBit.access | keyBit.delete
  const options = readOptions(args)
  if (typeof options === 'string') found.add(KEY, use)
  else for (let i = 0; i < options.keyCount; i++) found.add(options.firstKey + i, use)
  return true
}
