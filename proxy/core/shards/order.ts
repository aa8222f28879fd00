/** What a request means for the order of a pipeline (docs/shards.md). `holdfast check` uses this too. */
import { wordsOf } from '../../../shared/bytes/ascii.ts'
import { type CommandEntry, flagBit } from '../../../shared/command/entry.ts'
import type { Args } from '../../../shared/resp/args.ts'

/**
 * With `pipeline-order release`:
 * - A `read` and a plain `value` go to all shards together.
 * - A `release` may hand work to another client or give up a lock, so it waits for earlier requests.
 * - An `acquire` may also take a lock, so later requests wait for it too.
 *
 * A `barrier` does both with any order: it may block, or goes to the shard of slot 0, as PUBLISH does.
 */
export const Kind = { read: 0, value: 1, release: 2, acquire: 3, barrier: 4 } as const
export type Kind = (typeof Kind)[keyof typeof Kind]

/** None of them can delete a key or a field. A command that is not listed is only slower. */
const VALUES = wordsOf(`setex psetex mset append setrange setbit incr incrby incrbyfloat decr decrby hset
  hmset hincrby hincrbyfloat sadd pfadd geoadd json.set json.mset json.numincrby ts.add ts.madd ts.incrby
  bf.add bf.madd cf.add cms.incrby topk.add tdigest.add`)
const BY_NAME = new Map<string, Kind>([
  ...VALUES.map(name => [name, Kind.value] as const),
  ...wordsOf('setnx msetnx hsetnx getset').map(name => [name, Kind.acquire] as const),
])
const IDLE = new Set(['select', 'ping', 'echo'])
const { blocking, no_mandatory_keys: runsScript, readonly } = flagBit

export function kindOf({ flags, name, route }: CommandEntry, args: Args): Kind {
  if ((flags & blocking) !== 0 || route === 'first' || route === 'query:first') return Kind.barrier
  if ((flags & readonly) !== 0) return Kind.read
  if ((flags & runsScript) !== 0) return Kind.acquire
  if (name === 'set') return kindOfSet(args)
  // An expiry that is not positive deletes the key.
  if (name === 'expire' || name === 'pexpire') return args.integer(2) > 0 ? Kind.value : Kind.release
  return BY_NAME.get(name) ?? Kind.release
}

/** For a request that any shard answers. Those that touch nothing need not hold a pipeline up. */
export function kindWithoutSlot(entry: CommandEntry | null): Kind {
  return entry !== null && IDLE.has(entry.name) ? Kind.read : Kind.barrier
}

/** A condition may take a lock, and a point in time may have passed. */
function kindOfSet(args: Args): Kind {
  const { argc } = args
  const hasLifetime = argc === 5 && (args.is(3, 'EX') || args.is(3, 'PX'))
  return argc === 3 || hasLifetime || (argc === 4 && args.is(3, 'KEEPTTL')) ? Kind.value : Kind.acquire
}
