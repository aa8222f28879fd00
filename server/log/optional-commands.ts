/**
 * Commands of Redis 8.6 and later that have no equivalent in 7.2, in a form that every reader of the log
 * accepts: `EVAL script 0 COMMAND argument...`, where the script calls the command and ignores its error.
 * Logged as itself, an unknown command would make an older replica abort the whole transaction around it, and
 * an older server refuse the append only file.
 *
 * Where EVAL is renamed, and for what only Holdfast reads, the command is packed into the one argument of a
 * PING, which other servers pass over: `PING "holdfast 7:XCFGSET1:s..."`.
 *
 * Holdfast recognises both forms by their text and runs the command directly, so it needs neither Lua nor
 * EVAL for its log. Logs contain these texts: they must be recognised for ever.
 */
import { latin1 } from '../../shared/bytes/text.ts'
import { Args } from '../../shared/resp/args.ts'

/** A string holds bytes, as Latin-1. */
export type Word = string | Uint8Array

export const OPTIONAL = 'redis.pcall(unpack(ARGV))'

/**
 * For `XNACK key group FAIL IDS n id... RETRYCOUNT count FORCE EXACT`, whose last word only Holdfast knows. A
 * server without XNACK gives the entries to the consumer with an empty name, as delivered in 1970.
 */
export const OPTIONAL_NACK =
  "local a,n=ARGV,#ARGV if type(redis.pcall(unpack(a,1,n-1)))=='table' then for i=7,n-4 do " +
  "redis.pcall('XCLAIM',a[2],a[3],'',0,a[i],'TIME',0,'RETRYCOUNT',a[n-2],'FORCE','JUSTID') end end"

/** The most IDs in one of those: Lua limits the number of arguments of a call. */
export const NACK_IDS_MAX = 1024

/** EVAL, the script, and the number of keys. */
const WRAPPING = 3

/** Begins the argument of such a PING. */
const PACKED = 'holdfast '
const COLON = 58
/** The most digits of a length. */
const DIGITS_MAX = 10

/** The request that carries a command: an EVAL of `script`, or without one a PING. */
export function wrapOptional(script: string | null, command: readonly Word[]): Word[] {
  if (script !== null) return ['EVAL', script, '0', ...command]
  return ['PING', packWords(PACKED, command)]
}

/** `prefix`, and then each word as its length, a colon, and its bytes. */
export function packWords(prefix: string, words: readonly Word[]): Buffer {
  const pieces = [prefix, ...words.flatMap(word => [`${word.length}:`, word])]
  return Buffer.concat(pieces.map(each => (typeof each === 'string' ? Buffer.from(each, 'latin1') : each)))
}

/** The command inside a request of the log that has one of these forms; otherwise the request itself. */
export function unwrapOptional(args: Args): Args {
  if (args.argc === 2 && args.is(0, 'PING')) return unpack(args.view(1)) ?? args
  if (args.argc <= WRAPPING) return args
  const length = args.len[1]
  if (length !== OPTIONAL.length && length !== OPTIONAL_NACK.length) return args
  if (!args.is(0, 'EVAL') || !args.is(2, '0')) return args
  const script = args.text(1)
  return script === OPTIONAL || script === OPTIONAL_NACK ? args.from(WRAPPING) : args
}

/** Null if the bytes are no packed command. */
function unpack(bytes: Uint8Array): Args | null {
  if (bytes.length <= PACKED.length || latin1(bytes, 0, PACKED.length) !== PACKED) return null
  return unpackWords(bytes, PACKED.length)
}

/** The words of `packWords`, which begin at `from`; null if they are malformed. */
export function unpackWords(bytes: Uint8Array, from: number): Args | null {
  const words: Uint8Array[] = []
  for (let at = from; at < bytes.length; ) {
    const digits = bytes.subarray(at, at + DIGITS_MAX + 1).indexOf(COLON)
    const length = digits > 0 ? latin1(bytes, at, digits) : ''
    const start = at + digits + 1
    at = start + Number(length)
    if (!/^\d+$/.test(length) || at > bytes.length) return null
    words.push(bytes.subarray(start, at))
  }
  return Args.ofList(words)
}
