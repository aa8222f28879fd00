/** What an interpreter needs from the server. */
import type { Heap } from '../../../../shared/ports/heap.ts'
import type { Args } from '../../../../shared/resp/args.ts'
import type { Random } from '../library/math.ts'
import type { LuaFunction } from '../runtime/values.ts'

/** The reply to a command, as RESP; valid until the next command. */
export interface CommandReply {
  readonly bytes: Uint8Array
  /** -1 if it was too long to keep. */
  readonly length: number
  /** Whether the command took so long that the time should be checked. */
  readonly tookLong: boolean
}

/** The arguments of `redis.register_function`. */
export interface Registration {
  readonly name: string
  readonly description: string | null
  readonly flags: number
  readonly callback: LuaFunction
}

/** What a running script can request. */
export interface ScriptWorld {
  /** The version of Redis, if not the default one. */
  readonly version?: string
  /** Runs a command; `protocol` is that of the reply, 2 or 3. */
  call(args: Args, protocol: number): CommandReply
  /** Whether the user may run a command; null when there is no such command. */
  mayRun(args: Args): boolean | null
  /** Called every few microseconds; returns whether the script must be suspended. */
  look(): boolean
  /** Writes a line to the log; levels from 0, debug, to 3, warning. */
  log(level: number, text: string): void
  /** REPL_AOF, REPL_REPLICA, both or none. */
  setReplication(flags: number): void
  /** Returns why a function cannot be registered, or null. */
  register(what: Registration): string | null
}

export interface LuaHost {
  readonly world: ScriptWorld
  readonly heap: Heap
  readonly random: Random
  /** Where the interpreter puts the arguments of commands. */
  readonly args: Args
  /** For `os.clock`. */
  seconds(): number
  /** The bit of a function's flag, or 0. */
  flagOf(name: string): number
}
