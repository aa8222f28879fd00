/**
 * One Lua 5.1 interpreter with the libraries for scripts, and the script that runs in it.
 *
 * Scripts need Lua 5.1 exactly, read-only tables, suspension at any point, a memory limit, and Redis's four
 * libraries. `fengari` is Lua 5.3 and `wasmoon` is 5.4, where integers and number formats differ. `lua-wasm-
 * bindings` has 5.1.5, but exports no way to add a function, set a hook or an allocator, or resume a
 * coroutine, so a script could not even call a command. Read-only tables are Redis's change to Lua's C code,
 * which no unpatched build has.
 */
import type { Args } from '../../../shared/resp/args.ts'
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import { compile } from './compiler/compile.ts'
import { plainText } from './library/base.ts'
import { ERR } from './library/protected-calls.ts'
import { basicMembers, commandMembers } from './redis/api.ts'
import { Commands } from './redis/commands.ts'
import { COUNTED, refusal } from './redis/error-tables.ts'
import { ARGV, Globals, KEYS } from './redis/globals.ts'
import type { LuaHost } from './redis/host.ts'
import { readRegistration } from './redis/registration.ts'
import { ScriptReply } from './redis/script-reply.ts'
import { perform } from './runtime/calls.ts'
import { BASE_BYTES, Collector } from './runtime/collector.ts'
import { forgetHashes } from './runtime/hash.ts'
import { FUEL, first, IN_LIBRARY, LuaError, none, type Site, vm, type Watcher } from './runtime/machine.ts'
import { checkHeap, releaseGarbage, useHeap } from './runtime/memory.ts'
import { toText } from './runtime/number-text.ts'
import { inheritedField } from './runtime/operators.ts'
import { Table } from './runtime/table.ts'
import { beforeZero, SHARED_MAX, textOf } from './runtime/text-builder.ts'
import { Execution } from './runtime/threads.ts'
import { isTrue, LuaFunction, type Result, type Value } from './runtime/values.ts'

/** The first argument of EVAL and its relatives that the script receives. */
const FIRST = 3
/** Bytes shown of the name that a script gave to `load`. */
const SOURCE_SHOWN = 512
/** V8 allocates some memory unasked, as when it joins short strings; so the heap is checked now and then. */
const LOOKS_PER_CHECK = 64
const NO_ARGUMENTS = new Table()

/** The error that has ended a script. */
interface Raised {
  readonly text: string
  /** Like `@user_script:1`; empty when unknown. */
  readonly place: string
  /** Whether the error was already counted when it occurred. */
  readonly counted: boolean
}

export class Lua implements Watcher {
  /** About how many bytes the libraries and the compiled code take. */
  used = BASE_BYTES
  protected readonly isDebugged: boolean = false
  protected readonly host: LuaHost
  private readonly isForFunctions: boolean
  protected readonly commands: Commands
  protected readonly globals: Globals
  private readonly collector = new Collector(() => this.roots())
  /** The compiled chunks and registered functions, with their sizes. */
  private readonly kept = new Map<LuaFunction, number>()
  protected readonly execution = new Execution()
  /** Whether the client speaks RESP3; null if no reply is wanted. */
  private resp3: boolean | null = null
  /** Null until the script has returned. */
  private reply: ScriptReply | null = null
  /** The request of the script that is about to start, and its number of keys. */
  private request: Args | null = null
  private keys = 0
  protected mustPause = false
  private looks = 0
  /** The size of the library that is being loaded, until one of its functions counts it. */
  private unowned = 0

  constructor(host: LuaHost, isForFunctions: boolean) {
    const { world } = host
    useHeap(host.heap)
    this.host = host
    this.isForFunctions = isForFunctions
    this.commands = new Commands(host)
    const basic = basicMembers(world)
    const redis = { ...basic, ...commandMembers(world, this.commands) }
    const older = {
      replicate_commands: () => true,
      breakpoint: () => this.breakpoint(),
      debug: (...values: Value[]) => this.debug(values),
    }
    const loading = (table: string) => ({
      ...basic,
      register_function: (...args: Value[]) => this.register(args, `${table}.register_function`),
    })
    this.globals = isForFunctions
      ? new Globals(host, this.collector, redis, loading)
      : new Globals(host, this.collector, { ...redis, ...older }, null)
  }

  private roots(): Iterable<Value> {
    const { globals } = this.globals
    return this.isForFunctions ? this.kept.keys() : [KEYS.of(globals), ARGV.of(globals)]
  }

  private register(args: Value[], called: string): Result {
    const registration = readRegistration(args, { host: this.host, called })
    const { callback } = registration
    // Each registration is forgotten by itself, also if two have the same function.
    const own = new LuaFunction(callback.code, callback.upvalues)
    const wrong = this.host.world.register({ ...registration, callback: own })
    if (wrong !== null) throw refusal(wrong)
    // The first function of a library stands for the size of its code.
    this.keep(own, this.unowned)
    this.unowned = 0
    return none()
  }

  private keep(code: LuaFunction, bytes: number): LuaFunction {
    this.kept.set(code, bytes)
    this.used += bytes
    return code
  }

  /** Returns the function of a script or library, or the text of an error. */
  compile(code: Uint8Array): LuaFunction | string {
    useHeap(this.host.heap)
    try {
      const name = this.isForFunctions ? '@user_function' : '@user_script'
      const { main, bytes } = compile(textOf(code, 0, code.length), name, this.globals, this.isDebugged)
      return this.keep(main.close([]), bytes)
    } catch (thrown) {
      if (thrown instanceof LuaError) return plainText(thrown.value)
      throw thrown
    }
  }

  /** A function that `compile` or a registration gave is not needed any more. */
  forget(code: LuaFunction): void {
    this.used -= this.kept.get(code) ?? 0
    this.kept.delete(code)
  }

  /** Runs the code of a library, which registers its functions. Returns the text of an error, or null. */
  load(library: LuaFunction): string | null {
    this.unowned = this.kept.get(library)!
    this.forget(library)
    this.globals.showLoading(true)
    if (!this.start(call, library, null)) this.abort('FUNCTION LOAD timeout')
    this.globals.showLoading(false)
    const text = this.raised()?.text ?? null
    this.rest()
    return text
  }

  /**
   * Runs a script or function with a request's keys, which are `keys` arguments from 3 on, and the arguments
   * after them. Returns false if it was suspended: then `resume` or `abort` must follow.
   */
  run(code: LuaFunction, request: Args, keys: number, resp3: boolean): boolean {
    this.request = request
    this.keys = keys
    return this.start(this.callWithArguments, code, resp3)
  }

  private readonly callWithArguments = (code: LuaFunction): Result => {
    const request = this.request!
    const split = FIRST + this.keys
    const whole = sharedText(request)
    const named = listOfArguments(request, whole, FIRST, split)
    const others = listOfArguments(request, whole, split, request.argc)
    this.request = null
    if (this.isForFunctions) return code.code(named, others)
    this.collector.reset()
    this.globals.setArguments(named, others)
    return code.code()
  }

  private readonly writeReply = (value: Value): Result => {
    this.reply = new ScriptReply(value, this.resp3!, this.commands.protocol === 3)
    return this.reply.resume()
  }

  private start(how: (code: LuaFunction) => Result, code: LuaFunction, resp3: boolean | null): boolean {
    this.resp3 = resp3
    this.commands.protocol = 2
    this.collector.observed = false
    this.enter()
    return this.advance(this.execution.begin(how, code))
  }

  /** Continues a suspended script; returns whether it has ended. */
  resume(): boolean {
    this.enter()
    return this.advance(this.execution.proceed())
  }

  /** Ends a suspended script with an error. */
  abort(message: string): void {
    this.execution.abort(message)
  }

  protected enter(): void {
    useHeap(this.host.heap)
    vm.watcher = this
    vm.fuel = FUEL
    this.mustPause = false
  }

  /** After the script has ended or was interrupted: collects, writes its reply, or leaves it suspended. */
  private advance(hasEnded: boolean): boolean {
    const { execution } = this
    let ended = hasEnded
    while (!ended) {
      if (this.mustPause) return false
      ended = this.collect()
    }
    if (execution.error !== null || this.reply !== null || this.resp3 === null) return true
    return this.advance(execution.begin(this.writeReply, first(execution.result) as Value))
  }

  private collect(): boolean {
    const { execution, collector } = this
    execution.thread.push({ kind: 'tail', site: IN_LIBRARY, resume: () => perform(collector.collect()) })
    return execution.proceed()
  }

  /** See `Watcher`. */
  look(): boolean {
    if (++this.looks % LOOKS_PER_CHECK === 0) checkHeap(0)
    this.mustPause = this.host.world.look()
    return this.mustPause || (this.reply === null && this.collector.isDue)
  }

  // Without the debugger, these three do nothing.

  reach(_site: Site): boolean {
    return false
  }

  protected breakpoint(): Result {
    return false
  }

  protected debug(_values: Value[]): Result {
    return none()
  }

  /** The error of the script that has ended, or null. */
  raised(): Raised | null {
    const { error } = this.execution
    if (error === null) return null
    const { value, site } = error
    const place = site === null ? '' : `${site.source.name.slice(0, SOURCE_SHOWN)}:${site.line}`
    if (!(value instanceof Table))
      return { text: `ERR ${beforeZero(plainText(value))}`, place, counted: false }
    const text = beforeZero(toText(inheritedField(value, ERR)) ?? '')
    return { text: text === '' ? 'ERR unknown error' : text, place, counted: isTrue(COUNTED.of(value)) }
  }

  /** Sends the reply of a script without an error. Returns whether it is an error that was counted before. */
  send(to: ReplyWriter): boolean {
    this.reply!.send(to)
    return this.reply!.counted
  }

  /** Lets go of what the last script has left. */
  rest(): void {
    this.reply = null
    this.execution.result = null
    this.execution.error = null
    if (!this.isForFunctions) this.globals.setArguments(NO_ARGUMENTS, NO_ARGUMENTS)
    none()
    forgetHashes()
    releaseGarbage()
  }
}

function call(code: LuaFunction): Result {
  return code.code()
}

/** The bytes from the first to the last argument of a script, if they are few. */
function sharedText({ buf, off, len, argc }: Args): string | null {
  if (argc <= FIRST + 1) return null
  const to = off[argc - 1]! + len[argc - 1]!
  return to - off[FIRST]! <= SHARED_MAX ? textOf(buf, off[FIRST]!, to) : null
}

function listOfArguments({ buf, off, len }: Args, whole: string | null, from: number, to: number): Table {
  const list = new Table(to - from)
  for (let i = from; i < to; i++) {
    const at = whole === null ? off[i]! : off[i]! - off[FIRST]!
    list.array[i - from] = whole === null ? textOf(buf, at, at + len[i]!) : whole.slice(at, at + len[i]!)
  }
  list.filled = to - from
  return list
}
