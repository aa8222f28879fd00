/** The members of the table `redis`, which is `server` as well. The texts of errors are Redis's. */
import { Sha1, sha1Into } from '../../../../shared/bytes/sha1.ts'
import { COMMON_VERSION, REDIS_VERSION } from '../../../../shared/command/version.ts'
import type { Members } from '../library/library.ts'
import { none, spend } from '../runtime/machine.ts'
import { toInt, toNumber } from '../runtime/number-parse.ts'
import { toText } from '../runtime/number-text.ts'
import { overRange, STRETCH } from '../runtime/stretches.ts'
import { TextBuilder } from '../runtime/text-builder.ts'
import type { Argument, Result, Value } from '../runtime/values.ts'
import { OK } from './command-reply.ts'
import type { Commands } from './commands.ts'
import { errorTable, refusal } from './error-tables.ts'
import type { ScriptWorld } from './host.ts'

const LOG_WARNING = 3
const REPL_ALL = 3
const WRONG_ARGUMENTS = 'wrong number or type of arguments'
const digest = Buffer.alloc(20)

function errorReply(text?: Argument, extra?: Argument): Result {
  if (typeof text !== 'string' || extra !== undefined) return errorTable(WRONG_ARGUMENTS)
  return errorTable(text[0] === '-' ? text : `-${text}`)
}

function statusReply(text?: Argument, extra?: Argument): Result {
  return typeof text !== 'string' || extra !== undefined ? errorTable(WRONG_ARGUMENTS) : OK.holding(text)
}

function only(args: Value[], otherwise: string): Value {
  if (args.length !== 1) throw refusal(otherwise)
  return args[0] as Value
}

function sha1hexOfLong(text: string): Result {
  const sha1 = new Sha1()
  const whole = text.length - (text.length % STRETCH)
  const bytes = (from: number, to: number): Uint8Array => Buffer.from(text.slice(from, to), 'latin1')
  const finish = (): Result => {
    sha1.end(digest, bytes(whole, text.length))
    spend(STRETCH)
    return digest.toString('hex')
  }
  return overRange(whole, (from, to) => sha1.add(bytes(from, to)), finish)
}

/** What is neither a string nor a number counts as empty. */
function sha1hex(...args: Value[]): Result {
  const text = toText(only(args, 'wrong number of arguments')) ?? ''
  if (text.length > STRETCH) return sha1hexOfLong(text)
  spend(text.length)
  sha1Into(digest, 0, Buffer.from(text, 'latin1'))
  return digest.toString('hex')
}

/** What a library of functions also has while it is loaded. */
export function basicMembers(world: ScriptWorld): Members {
  function log(...[level, ...words]: Value[]): Result {
    if (words.length === 0) throw refusal('redis.log() requires two arguments or more.')
    if (toNumber(level) === null) throw refusal('First argument must be a number (log level).')
    const chosen = toInt(toNumber(level)!)
    if (chosen < 0 || chosen > LOG_WARNING) throw refusal('Invalid debug level.')
    const line = new TextBuilder()
    for (const [i, word] of words.flatMap(each => toText(each) ?? []).entries()) {
      if (i > 0) line.text(' ')
      line.text(word)
    }
    spend(500)
    world.log(chosen, line.finish())
    return none()
  }

  const { version = REDIS_VERSION } = world
  const numberOf = (text: string): number =>
    text.split('.').reduce((sum, part) => sum * 256 + Number(part), 0)
  return {
    log,
    LOG_DEBUG: 0,
    LOG_VERBOSE: 1,
    LOG_NOTICE: 2,
    LOG_WARNING,
    REDIS_VERSION: version,
    REDIS_VERSION_NUM: numberOf(version),
    VALKEY_VERSION: COMMON_VERSION,
    VALKEY_VERSION_NUM: numberOf(COMMON_VERSION),
    SERVER_NAME: 'holdfast',
  }
}

/** What scripts and running functions have besides. */
export function commandMembers(world: ScriptWorld, commands: Commands): Members {
  function setresp(...args: Value[]): Result {
    const version = toInt(toNumber(only(args, 'redis.setresp() requires one argument.')) ?? 0)
    if (version !== 2 && version !== 3) throw refusal('RESP version must be 2 or 3.')
    commands.protocol = version
    return none()
  }

  function setRepl(...args: Value[]): Result {
    const flags = toInt(toNumber(only(args, 'redis.set_repl() requires two arguments.')) ?? 0)
    if ((flags & ~REPL_ALL) !== 0) {
      throw refusal('Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.')
    }
    world.setReplication(flags)
    return none()
  }

  return {
    call: (...args: Value[]) => commands.call(args, true),
    pcall: (...args: Value[]) => commands.call(args, false),
    acl_check_cmd: (...args: Value[]) => commands.mayRun(args),
    error_reply: errorReply,
    status_reply: statusReply,
    sha1hex,
    setresp,
    set_repl: setRepl,
    ...{ REPL_NONE: 0, REPL_AOF: 1, REPL_SLAVE: 2, REPL_REPLICA: 2, REPL_ALL },
  }
}
