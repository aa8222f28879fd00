/**
 * Commands of Redis 8.6 and later that have no equivalent in 7.2, in a form that every reader of the log
 * accepts: `EVAL script 0 COMMAND argument...`, where the script calls the command and ignores its error.
 * Logged as itself, an unknown command would make an older replica abort the whole transaction around it, and
 * an older server refuse the append only file.
 *
 * Where EVAL is renamed, and for what only Holdfast reads, the command is packed into a control record:
 * `PING "holdfast 7:XCFGSET1:s..."`.
 *
 * Holdfast recognises both forms by their text and runs the command directly, so it needs neither Lua nor
 * EVAL for its log. Logs contain these texts: they must be recognised for ever.
 */
import { Args } from '../../shared/resp/args.ts'
import {
  controlBody,
  controlKind,
  controlRecord,
  packWords,
  unpackWords,
  type Word,
} from './control-records.ts'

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

/** The request that carries a command: an EVAL of `script`, or without one a PING. */
export function wrapOptional(script: string | null, command: readonly Word[]): Word[] {
  if (script !== null) return ['EVAL', script, '0', ...command]
  return controlRecord('command', packWords(command))
}

/** The request that carries PUBLISH or SPUBLISH in a cluster. Redis and Valkey do not look into it. */
export function wrapMessage(args: Args): Args {
  return Args.ofList(controlRecord('message', packWords([args.view(0), args.view(1), args.view(2)])))
}

/** The command inside a request of the log that has one of these forms; otherwise the request itself. */
export function unwrapOptional(args: Args): Args {
  const kind = controlKind(args)
  if (kind === 'command' || kind === 'message') return unpackWords(controlBody(args, kind)) ?? args
  if (args.argc <= WRAPPING) return args
  const length = args.len[1]
  if (length !== OPTIONAL.length && length !== OPTIONAL_NACK.length) return args
  if (!args.is(0, 'EVAL') || !args.is(2, '0')) return args
  const script = args.text(1)
  return script === OPTIONAL || script === OPTIONAL_NACK ? args.from(WRAPPING) : args
}
