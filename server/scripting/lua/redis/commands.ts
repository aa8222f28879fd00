/** `redis.call`, `redis.pcall` and `redis.acl_check_cmd`. */
import { DOUBLE_TEXT_MAX, writeDouble } from '../../../../shared/bytes/double.ts'
import { viewedBuffer } from '../../../../shared/bytes/view.ts'
import type { Args } from '../../../../shared/resp/args.ts'
import { outOfMemory, raised } from '../runtime/errors.ts'
import { spend } from '../runtime/machine.ts'
import { numberText } from '../runtime/number-text.ts'
import { writeText } from '../runtime/text-builder.ts'
import type { Result, Value } from '../runtime/values.ts'
import { ReplyReader } from './command-reply.ts'
import { errorTable, refusal } from './error-tables.ts'
import type { CommandReply, LuaHost } from './host.ts'

const MINUS = 45
/** Arguments of up to so many bytes share a buffer. */
const USUAL = 64 * 1024
/** The most bytes of one command, which is as much as a client may send by default. */
const REQUEST_MAX = 2 ** 30

const usual = viewedBuffer(USUAL)

/** As in replies, with the fewest digits; but zero has no sign, and not-a-number keeps its own. */
function writeNumber(bytes: Uint8Array, at: number, n: number): number {
  return Number.isNaN(n) ? writeText(bytes, at, numberText(n)) : writeDouble(bytes, at, n === 0 ? 0 : n)
}

export class Commands {
  /** The protocol of the replies, which `redis.setresp` changes. */
  protocol = 2
  /** For the debugger. */
  onReply: ((args: Args, reply: CommandReply) => void) | null = null
  private readonly host: LuaHost
  private readonly reader = new ReplyReader()

  constructor(host: LuaHost) {
    this.host = host
  }

  /** `raises`: whether an error is raised, or returned. */
  call(values: Value[], raises: boolean): Result {
    const { world, args } = this.host
    const wrong = this.request(values)
    if (wrong !== null) {
      if (raises) throw refusal(wrong)
      return errorTable(wrong)
    }
    const reply = world.call(args, this.protocol)
    this.onReply?.(args, reply)
    args.buf = usual
    const value = this.reader.read(reply)
    if (raises && reply.bytes[0] === MINUS) throw raised(value)
    return value
  }

  mayRun(values: Value[]): Result {
    const wrong = this.request(values)
    if (wrong !== null) throw refusal(wrong)
    const may = this.host.world.mayRun(this.host.args)
    if (may === null) throw refusal('Invalid command passed to redis.acl_check_cmd()')
    return may
  }

  /** Writes the arguments of a command; returns what is wrong with them, or null. */
  private request(values: Value[]): string | null {
    const count = values.length
    if (count === 0) return 'Please specify at least one argument for this redis lib call'
    let size = 0
    for (let i = 0; i < count; i++) {
      const value = values[i]
      if (typeof value === 'string') size += value.length
      else if (typeof value === 'number') size += DOUBLE_TEXT_MAX
      else return 'Lua redis lib command arguments must be strings or integers'
    }
    if (size > REQUEST_MAX) throw outOfMemory()
    spend(size >> 4)
    const { args } = this.host
    args.reserve(count)
    const { off, len } = args
    const bytes = size <= USUAL ? usual : viewedBuffer(size)
    for (let i = 0, at = 0; i < count; i++) {
      const value = values[i]
      const end =
        typeof value === 'string' ? writeText(bytes, at, value) : writeNumber(bytes, at, value as number)
      off[i] = at
      len[i] = end - at
      at = end
    }
    args.buf = bytes
    args.argc = count
    return null
  }
}
