/**
 * An interpreter for one script that stops between its lines, with the commands of Redis's debugger. A script
 * that has stopped is suspended, so its calls and variables are frames that can be looked at.
 */
import { lowerCase } from '../../../../shared/bytes/ascii.ts'
import type { Args } from '../../../../shared/resp/args.ts'
import { compile } from '../compiler/compile.ts'
import { LuaFrame } from '../compiler/prototype.ts'
import { plainText } from '../library/base.ts'
import { ERR } from '../library/protected-calls.ts'
import { Lua } from '../lua.ts'
import type { CommandReply, LuaHost } from '../redis/host.ts'
import { first, LuaError, none, type Site, vm } from '../runtime/machine.ts'
import { Table } from '../runtime/table.ts'
import { textOf } from '../runtime/text-builder.ts'
import { Execution } from '../runtime/threads.ts'
import { Box, type LuaFunction, type Result, type Value } from '../runtime/values.ts'
import { displayReply, displayValue, LINE_MAX } from './display.ts'
import { HELP, Terminal } from './terminal.ts'

const MINUS = 45
const ARGUMENTS_SHOWN = 10
const COMMANDS = 'help step next continue list whole print break trace eval redis maxlen abort'.split(' ')

export class DebuggedLua extends Lua {
  readonly terminal: Terminal
  /** Whether the script waits for a command of the debugger. */
  isStopped = false
  protected override readonly isDebugged = true
  private isStepping = true
  private wantsBreak = false
  private isAside = false
  private lastSite: Site | null = null

  constructor(host: LuaHost, source: string) {
    super(host, false)
    this.terminal = new Terminal(source)
    this.commands.onReply = (args, reply) => this.showCommand(args, reply)
  }

  override run(code: LuaFunction, request: Args, keys: number, resp3: boolean): boolean {
    return super.run(code, request, keys, resp3) || this.isStopped
  }

  override resume(): boolean {
    this.isStopped = false
    return super.resume() || this.isStopped
  }

  override look(): boolean {
    return this.isAside ? this.host.world.look() : super.look()
  }

  /** A line is reached when it differs from the last one, or a loop repeats it. */
  override reach(site: Site): boolean {
    const { terminal, lastSite } = this
    this.lastSite = site
    if (site.line === lastSite?.line && site !== lastSite) return false
    const isMarked = terminal.breakpoints.has(site.line)
    if (!this.isStepping && !this.wantsBreak && !isMarked) return false
    const reason = this.wantsBreak ? 'redis.breakpoint() called' : isMarked ? 'break point' : 'step over'
    terminal.line = site.line
    terminal.say(`* Stopped at ${site.line}, stop reason = ${reason}`)
    terminal.showLine(site.line)
    this.wantsBreak = false
    this.isStopped = true
    this.mustPause = true
    return true
  }

  protected override breakpoint(): Result {
    this.wantsBreak = true
    return true
  }

  protected override debug(values: Value[]): Result {
    this.terminal.say(`<debug> line ${vm.site.line}: ${values.slice(0, 64).map(displayValue).join(', ')}`)
    return none()
  }

  private showCommand(args: Args, reply: CommandReply): void {
    if (!this.isStepping && !this.isAside) return
    const words = Array.from({ length: Math.min(args.argc, ARGUMENTS_SHOWN) }, (_, i) =>
      args.text(i, LINE_MAX),
    )
    const more = args.argc > ARGUMENTS_SHOWN ? ` ... (${args.argc - ARGUMENTS_SHOWN} more)` : ''
    this.terminal.say(`<redis> ${words.join(' ')}${more}`)
    if (reply.bytes[0] === MINUS) this.terminal.say(`<error> ${textOf(reply.bytes, 0, reply.length - 2)}`)
    this.terminal.sayShortened(`<reply> ${displayReply(reply)}`)
  }

  /** Follows a command of the user. Returns false if the script runs on and was suspended. */
  obey([word = '', ...words]: string[]): boolean {
    const { terminal } = this
    const given = lowerCase(word).replace(/^(?:server|valkey|v)$/, 'redis')
    const command = COMMANDS.find(name => given === name || given === name[0])
    const [one, two] = words.slice(0, 2).map(each => Number.parseInt(each, 10) || 0)
    if (command === 'step' || command === 'next' || command === 'continue') {
      this.isStepping = command !== 'continue'
      return this.resume()
    }
    if (command === 'abort') {
      this.isStopped = false
      this.abort('script aborted for user request')
    } else if (command === 'help') for (const line of HELP) terminal.say(line)
    else if (command === 'list') terminal.list(one !== undefined && one > 0 ? one : terminal.line, two ?? 5)
    else if (command === 'whole') terminal.list(1, LINE_MAX)
    else if (command === 'break') terminal.changeBreakpoints(words)
    else if (command === 'maxlen') terminal.limit(one ?? null)
    else if (command === 'trace') this.trace()
    else if (command === 'print') this.print(words[0])
    else if (command === 'eval') this.evaluate(words.join(' '))
    else if (command === 'redis' && words.length > 0) this.aside(() => this.commands.call(words, false))
    else terminal.say('<error> Unknown Redis Lua debugger command or wrong number of arguments.')
    return true
  }

  /** The calls of Lua functions in the running thread, the innermost first. */
  private frames(): LuaFrame[] {
    return this.execution.thread.frames.filter(frame => frame instanceof LuaFrame).reverse()
  }

  private trace(): void {
    const frames = this.frames()
    for (const [i, { site }] of frames.entries()) {
      this.terminal.say(`${i === 0 ? 'In' : 'From'} ${frames[i + 1]?.site.left?.name ?? 'top level'}:`)
      this.terminal.showLine(site.line)
    }
  }

  private print(name: string | undefined): void {
    const { terminal } = this
    const frames = this.frames().map(({ site, registers }) =>
      (site.variables ?? []).map(({ name, register }) => {
        const held = registers[register]
        return { name, value: held instanceof Box ? held.value : (held as Value) }
      }),
    )
    if (name === undefined) {
      const own = frames[0] ?? []
      if (own.length === 0) terminal.say('No local variables in the current context.')
      for (const each of own) terminal.sayShortened(`<value> ${each.name} = ${displayValue(each.value)}`)
      return
    }
    const global = name === 'KEYS' || name === 'ARGV' ? { value: this.globals.globals.get(name) } : undefined
    const found = frames.flatMap(own => own.reverse()).find(each => each.name === name) ?? global
    if (found === undefined) terminal.say('No such variable.')
    else terminal.sayShortened(`<value> ${displayValue(found.value)}`)
  }

  /** Runs an expression, or else statements. */
  private evaluate(code: string): void {
    const compiled = (text: string): LuaFunction => compile(text, '@ldb_eval', this.globals).main.close([])
    const value = this.aside(() => {
      let made: LuaFunction
      try {
        made = compiled(`return ${code}`)
      } catch (thrown) {
        if (!(thrown instanceof LuaError)) throw thrown
        made = compiled(code)
      }
      return made.code()
    })
    if (value !== undefined) this.terminal.sayShortened(`<retval> ${displayValue(value)}`)
  }

  /** Runs code beside the script, for at most busy-reply-threshold. Returns its value, or shows its error. */
  private aside(start: () => Result): Value | undefined {
    const execution = new Execution()
    this.isAside = true
    this.enter()
    if (!execution.begin(start, null)) execution.abort('it ran longer than busy-reply-threshold')
    this.isAside = false
    if (execution.error === null) return first(execution.result)
    const { value } = execution.error
    this.terminal.say(`<error> ${plainText((value instanceof Table ? ERR.of(value) : null) ?? value)}`)
    return undefined
  }
}
