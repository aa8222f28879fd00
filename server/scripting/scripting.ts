/**
 * The scripts and functions of one server: its interpreters, which are created when the first script runs,
 * and what they know. Before that they cost neither memory nor time at the start.
 */

import { lowerCase } from '../../shared/bytes/ascii.ts'
import { latin1Bytes } from '../../shared/bytes/text.ts'
import type { Queued } from '../../shared/client/client.ts'
import type { Heap } from '../../shared/ports/heap.ts'
import { Args } from '../../shared/resp/args.ts'
import type { Gates } from '../engine/admission/gates.ts'
import type { ScriptClaims } from '../engine/admission/script-checks.ts'
import type { ServerContext } from '../engine/context.ts'
import type { Engine } from '../engine/engine.ts'
import { Sessions } from './debugging/sessions.ts'
import { COMPATIBLE, flagOf, scriptFlag } from './flags.ts'
import { Functions } from './functions/functions.ts'
import type { ScriptFunction } from './functions/library.ts'
import { Job, type Runnable } from './job.ts'
import type { DebuggedLua, Lua } from './lua/index.ts'
import type { LuaHost } from './lua/redis/host.ts'
import { ScriptRandom } from './random.ts'
import { Runner } from './runner.ts'
import { digestOf, type Script, ScriptCache } from './script-cache.ts'
import { ScriptCopies } from './script-copies.ts'

/** What scripts need from the outside world. */
interface ScriptingWorld {
  /** Loads the code of the interpreter, and finds the heap that its values will be in. */
  loadLua(): { Lua: typeof Lua; DebuggedLua: typeof DebuggedLua; heap: Heap }
  /** Runs a step of a script after other clients were served; see `ScriptSteps`. */
  soon(step: () => void): void
}

/** Memory in bytes: of the texts, and of the interpreters. */
export interface ScriptingUsage {
  readonly scripts: number
  readonly scriptBytes: number
  readonly scriptVmBytes: number
  /** Number of scripts evicted for new ones. */
  readonly evicted: number
  readonly libraries: number
  readonly functions: number
  readonly functionBytes: number
  readonly librariesDigest: string
  readonly functionVmBytes: number
}

export class Scripting {
  readonly cache = new ScriptCache()
  readonly copies: ScriptCopies
  readonly runner: Runner
  readonly functions: Functions
  readonly sessions: Sessions
  private readonly engine: Engine
  private readonly gates: Gates
  private readonly world: ScriptingWorld
  private readonly random = new ScriptRandom()
  private evaluator: Lua | null = null

  constructor(engine: Engine, gates: Gates, world: ScriptingWorld) {
    this.runner = new Runner(engine, gates, world.soon)
    this.functions = new Functions(this.runner, engine.server.parts.clock, () => this.interpreter(true))
    this.sessions = new Sessions(engine, source => new (world.loadLua().DebuggedLua)(this.host(), source))
    this.engine = engine
    this.gates = gates
    this.world = world
    this.copies = new ScriptCopies(engine.server)
    this.cache.onMiss = sha => {
      const source = this.copies.find(sha)
      const script =
        source === undefined ? undefined : this.load(latin1Bytes(source), 0, source.length, false)
      return typeof script === 'string' ? undefined : script
    }
    engine.server.onResetStats.push(() => {
      this.cache.evicted = 0
    })
  }

  private host(): LuaHost {
    const { clock } = this.engine.server.parts
    const { heap } = this.world.loadLua()
    const seconds = (): number => clock.monotonicUs() / 1e6
    return { world: this.runner, heap, random: this.random, args: new Args(), seconds, flagOf }
  }

  private interpreter(isForFunctions: boolean): Lua {
    return new (this.world.loadLua().Lua)(this.host(), isForFunctions)
  }

  /** Compiles and stores the script with this text; or returns an error text. */
  load(buf: Uint8Array, off: number, length: number, loaded: boolean): Script | string {
    const { cache } = this
    this.evaluator ??= this.interpreter(false)
    const found = cache.find(buf, off, length)
    if (typeof found === 'string') return cache.add(found, copy(buf, off, length), loaded, this.evaluator)
    if (loaded) cache.keep(found)
    return found
  }

  /** Whether an EVALSHA of that transaction would find no script. */
  lacksScript(queue: readonly Queued[]): boolean {
    const brought = new Set<string>()
    for (const queued of queue) {
      const { name } = queued.entry
      if (!name.startsWith('eval') && name !== 'script|load') continue
      const { args } = queued
      const at = name === 'script|load' ? 2 : 1
      const sha = lowerCase(args.text(at, 41))
      if (!name.startsWith('evalsha')) brought.add(digestOf(args.buf, args.off[at]!, args.len[at]!))
      else if (!brought.has(sha) && this.cache.peek(sha) === undefined) return true
    }
    return false
  }

  /** Runs a script for EVAL and its relatives; its keys begin with argument 3 of `args`. */
  run(ctx: ServerContext, script: Script, args: Args, keys: number, readOnly: boolean): void {
    const claims = script.flags === COMPATIBLE ? null : claimsOf(script.flags)
    this.start(ctx, script.lua, script, false, claims, args, keys, readOnly)
  }

  /** EVAL of a client that has chosen SCRIPT DEBUG: begins its session, or makes a step in it. */
  debug({ client }: ServerContext, args: Args, keys: number, readOnly: boolean): void {
    const { sessions, gates } = this
    const session = sessions.open(client, args, readOnly)
    if (session === null) return
    const { script, lua } = session
    const claims = script.flags === COMPATIBLE ? null : claimsOf(script.flags)
    const refusal = gates.scripts.start(client, claims, session.readOnly)
    if (refusal !== null) return void sessions.refuse(client, refusal)
    const job = new Job(client, args, lua, script, false, session.readOnly, gates.checks.full)
    job.debugging = session
    this.runner.run(job, keys)
  }

  /** Runs a function for FCALL and FCALL_RO. */
  callFunction(ctx: ServerContext, what: ScriptFunction, args: Args, keys: number, readOnly: boolean): void {
    this.start(ctx, this.functions.interpreter!, what, true, claimsOf(what.flags), args, keys, readOnly)
  }

  private start(
    { client, reply }: ServerContext,
    lua: Lua,
    what: Runnable,
    isFunction: boolean,
    claims: ScriptClaims | null,
    request: Args,
    keys: number,
    readOnly: boolean,
  ): void {
    const { scripts, checks } = this.gates
    const refusal = scripts.start(client, claims, readOnly)
    if (refusal !== null) return reply.error(refusal)
    const { full } = checks
    this.runner.run(new Job(client, request, lua, what, isFunction, readOnly, full), keys)
  }

  /** Memory used by scripts and functions. */
  usage(): ScriptingUsage {
    const { cache, functions } = this
    return {
      scripts: cache.size,
      scriptBytes: cache.bytes,
      scriptVmBytes: this.evaluator?.used ?? 0,
      evicted: cache.evicted,
      libraries: functions.libraries.size,
      functions: functions.count,
      functionBytes: functions.bytes,
      librariesDigest: functions.digest,
      functionVmBytes: functions.interpreter?.used ?? 0,
    }
  }

  /** SCRIPT FLUSH. */
  flush(): void {
    this.cache.clear()
    this.evaluator = null
  }
}

function claimsOf(flags: number): ScriptClaims {
  return {
    noWrites: (flags & scriptFlag['no-writes']) !== 0,
    allowsOom: (flags & scriptFlag['allow-oom']) !== 0,
    allowsStale: (flags & scriptFlag['allow-stale']) !== 0,
    noCluster: (flags & scriptFlag['no-cluster']) !== 0,
  }
}

/** The number of keys, from argument 2 of a request; -1 after an error reply. */
export function countKeys(
  { reply }: ServerContext,
  args: Args,
  notInteger = 'ERR value is not an integer or out of range',
): number {
  const keys = args.integer(2)
  if (keys >= 0 && keys <= args.argc - 3) return keys
  const any = args.int64(2)
  if (any === null) reply.error(notInteger)
  else if (any < 0n) reply.error("ERR Number of keys can't be negative")
  else reply.error("ERR Number of keys can't be greater than number of args")
  return -1
}

function copy(buf: Uint8Array, off: number, length: number): Uint8Array {
  return Buffer.from(buf.subarray(off, off + length))
}
