/** One run of a script or a function, from its request to its reply. */
import type { Client } from '../../shared/client/client.ts'
import type { Args } from '../../shared/resp/args.ts'
import type { ScriptTerms } from '../engine/admission/script-checks.ts'
import type { Sandbox } from './debugging/sandbox.ts'
import { COMPATIBLE, scriptFlag } from './flags.ts'
import type { Lua } from './lua/lua.ts'
import type { LuaFunction } from './lua/runtime/values.ts'

/** A compiled script or function. */
export interface Runnable {
  /** The script's digest, or the function's name, for error texts. */
  readonly name: string
  /** See `flags.ts`. */
  readonly flags: number
  readonly code: LuaFunction
}

/** A session of the debugger, of which a job is one step. */
export interface Debugging {
  /** Where commands run if the data must stay as it is. */
  readonly sandbox: Sandbox | null
  /** Begins the script, or follows a command of the debugger; returns false if the script was suspended. */
  step(request: Args, keys: number): boolean
  /** Replies to the step, which ended in a database. False: the script has ended, and its reply follows. */
  pause(db: number): boolean
}

export class Job implements ScriptTerms {
  readonly client: Client
  readonly request: Args
  readonly lua: Lua
  readonly what: Runnable
  readonly isFunction: boolean
  readonly readOnly: boolean
  readonly allowsOom: boolean
  readonly full: boolean
  readonly oneSlot: boolean
  slot: number
  wrote: boolean
  debugging: Debugging | null

  constructor(
    client: Client,
    request: Args,
    lua: Lua,
    what: Runnable,
    isFunction: boolean,
    readOnly: boolean,
    full: boolean,
  ) {
    this.client = client
    this.request = request
    this.lua = lua
    this.what = what
    this.isFunction = isFunction
    this.readOnly = readOnly || (what.flags & scriptFlag['no-writes']) !== 0
    this.allowsOom = (what.flags & scriptFlag['allow-oom']) !== 0
    this.full = full
    this.oneSlot = (what.flags & (COMPATIBLE | scriptFlag['allow-cross-slot-keys'])) === 0
    this.slot = -1
    this.wrote = false
    this.debugging = null
  }
}

/** The command that ends a job early. */
export function killCommand(isFunction: boolean): string {
  return isFunction ? 'FUNCTION KILL' : 'SCRIPT KILL'
}
