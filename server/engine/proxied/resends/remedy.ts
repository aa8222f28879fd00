/**
 * What a request gets that equals an abandoned one. It may be no resend, so a recorded reply has to be true
 * of it too: as if the abandoned request had never run, and this one had in its place.
 */
import { viewedBuffer } from '../../../../shared/bytes/view.ts'
import type { Queued } from '../../../../shared/client/client.ts'
import { type CommandEntry, flagBit } from '../../../../shared/command/entry.ts'
import { FoundKeys } from '../../../../shared/command/found-keys.ts'
import type { Args } from '../../../../shared/resp/args.ts'
import { REQUEST, RequestParser } from '../../../../shared/resp/request-parser.ts'
import { unwrapOptional } from '../../../log/optional-commands.ts'
import type { ServerContext } from '../../context.ts'
import { MAY_LOG } from '../recorder.ts'

const setOf = (names: string): ReadonlySet<string> => new Set(names.match(/[^ \n]+/g))

const EXPIRES = 'expire pexpire expireat pexpireat persist'
/** Their effects last through others of their kind, in any order. */
const ADDS = setOf(`
  incr incrby incrbyfloat decr decrby hincrby hincrbyfloat zincrby lpush rpush lpushx rpushx xadd append
  sadd zadd pfadd publish spublish ${EXPIRES}`)
/** What they take is given to one client, whoever that is. */
const TAKES = setOf(`
  lpop rpop lmpop lmove lmovem rpoplpush blpop brpop blmpop blmove blmovem brpoplpush spop zpopmin zpopmax
  zmpop bzpopmin bzpopmax bzmpop xreadgroup xack`)
/** A log has XREADGROUP as these. */
const DELIVERIES = setOf('xclaim xgroup|setid xgroup|createconsumer')
/** Beside an addition, they keep a list or a stream short. */
const TRIMS = setOf('ltrim xtrim')
/** To run them twice leaves what one run would. The reply of the first few tells nothing that matters. */
const PLAIN = setOf('set setex psetex mset del unlink')
const IDEMPOTENT = setOf(`
  ${[...PLAIN].join(' ')} ${EXPIRES} setnx msetnx hset hmset hsetnx hdel sadd srem zadd zrem pfadd setbit xack
  xdel geoadd json.set flushdb flushall`)
const CONDITION_INITIALS = [...Buffer.from('NGIngi')]
const OF_ALL_KEYS = setOf('flushdb flushall swapdb')
/** The log is not read further. */
const SCANNED_MAX = 2 << 20

const found = new FoundKeys()

/** Whether it simply runs again if it comes alone. */
export function isPlain({ entry: { name }, args }: Queued): boolean {
  return PLAIN.has(name) && (name !== 'set' || !isConditional(args))
}

/** Whether a SET has NX, GET, or one of IFEQ and its kin. No other option or time has their initials. */
function isConditional({ argc, buf, off }: Args): boolean {
  for (let i = 3; i < argc; i++) if (CONDITION_INITIALS.includes(buf[off[i]!]!)) return true
  return false
}

/** What such a pop has taken for a worker that has given up may go to any worker that asks the same. */
export function isWorkersPop({ flags, name }: CommandEntry): boolean {
  return (flags & flagBit.blocking) !== 0 && name !== 'xreadgroup' && TAKES.has(name)
}

/** Whether a second run would write again, or get a reply that misleads. */
export function mindsRepetition(entry: CommandEntry, args: Args): boolean {
  const { flags, name } = entry
  if (name === 'set') return isConditional(args)
  return (flags & MAY_LOG) !== 0 && (name === 'setnx' || !isIdempotent({ entry, args }))
}

/**
 * Whether a request has to be refused if nobody knows whether it is a resend. Another pop loses nothing more.
 */
export function isRisky(requests: readonly Queued[]): boolean {
  return requests.some(
    each => (each.entry.flags & MAY_LOG) !== 0 && !isIdempotent(each) && !TAKES.has(each.entry.name),
  )
}

/**
 * @param requests a request, or the commands of a transaction
 * @param offset the end of the log after the abandoned one
 * @param isWhole false if later writes of its pipeline may have changed its keys, and are not sent again
 */
export function remedyFor(
  ctx: ServerContext,
  requests: readonly Queued[],
  offset: number,
  isWhole: boolean,
): 'answer' | 'run' | 'refuse' {
  const writes = requests.filter(({ entry }) => (entry.flags & MAY_LOG) !== 0)
  // A key that has expired gets its deletion into the log.
  for (const { entry, args } of requests)
    for (const at of placesOfKeys({ entry, args })) ctx.db.peek(args, at)
  const later = writesSince(ctx, offset)
  const keys = new Set(requests.flatMap(keysOf))
  const namesKeys = writes.every(each => keysOf(each).length > 0 || each.entry.name.endsWith('publish'))
  if (isWhole && later?.every(each => namesKeys && !concerns(each, keys))) return 'answer'
  if (writes.every(isIdempotent)) return 'run'
  const added = new Set(writes.filter(({ entry }) => ADDS.has(entry.name)).flatMap(keysOf))
  const caps = (write: Queued): boolean => TRIMS.has(write.entry.name) && concerns(write, added)
  if (!writes.every(each => ADDS.has(each.entry.name) || TAKES.has(each.entry.name) || caps(each)))
    return 'refuse'
  const isCapped = writes.some(caps)
  const isUndone = later?.some(each => undoes(each, isCapped) && concerns(each, added)) ?? true
  return added.size > 0 && isUndone ? 'refuse' : 'answer'
}

function isIdempotent({ entry: { name }, args }: Queued): boolean {
  if (name === 'zadd') return !hasWord(args, 2, /^INCR$/)
  return IDEMPOTENT.has(name) && (name !== 'set' || !hasWord(args, 3, /^GET$/))
}

/**
 * For a command of the log, which has INCRBYFLOAT as SET with KEEPTTL, its like for a hash as HSETEX, and the
 * trimming of an XADD as XTRIM.
 */
function undoes({ entry: { name }, args }: Queued, isCapped: boolean): boolean {
  if (TRIMS.has(name)) return name === 'ltrim' && !isCapped
  if (ADDS.has(name) || TAKES.has(name) || DELIVERIES.has(name)) return false
  return !(/^h?set/.test(name) && hasWord(args, 2, /^KEEPTTL$/))
}

function concerns(write: Queued, keys: ReadonlySet<string>): boolean {
  return OF_ALL_KEYS.has(write.entry.name) || keysOf(write).some(key => keys.has(key))
}

function hasWord(args: Args, from: number, word: RegExp): boolean {
  for (let i = from; i < Math.min(args.argc, from + 5); i++)
    if (args.len[i]! < 10 && word.test(args.keyword(i))) return true
  return false
}

function placesOfKeys({ entry, args }: Queued): number[] {
  entry.keys.find(args, found)
  return [...found.at.subarray(0, found.count)]
}

function keysOf(request: Queued): string[] {
  return placesOfKeys(request).map(at => request.args.text(at))
}

/** The writes in the log from that offset on, in any database; null if they are not at hand. */
function writesSince({ commands, server }: ServerContext, offset: number): Queued[] | null {
  const { replicationLog } = server
  const length = replicationLog.end - offset
  if (!replicationLog.covers(offset) || length > SCANNED_MAX) return null
  const bytes = viewedBuffer(length)
  const parser = new RequestParser()
  const writes: Queued[] = []
  replicationLog.copyTo(offset, length, bytes, 0)
  parser.feed(bytes, length)
  while (parser.next() === REQUEST) {
    const args = unwrapOptional(parser.args)
    const entry = commands.find(args)?.resolve(args)
    if (entry && (entry.flags & flagBit.write) !== 0) writes.push({ entry, args: args.clone() })
  }
  return writes
}
