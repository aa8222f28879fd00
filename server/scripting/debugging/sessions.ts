/**
 * SCRIPT DEBUG: the next EVAL of a client begins a session, and its further requests are commands of the
 * debugger. Each of them runs as a script of its own does, so other clients are served while the script
 * stands, and can kill it while it runs.
 */
import { latin1 } from '../../../shared/bytes/text.ts'
import { type Client, clientState } from '../../../shared/client/client.ts'
import { Args } from '../../../shared/resp/args.ts'
import type { Engine } from '../../engine/engine.ts'
import { readShebang } from '../flags.ts'
import type { Debugging, Runnable } from '../job.ts'
import type { DebuggedLua } from '../lua/index.ts'
import { digestOf } from '../script-cache.ts'
import { Sandbox } from './sandbox.ts'

/** The words of a command of the debugger follow these. */
const WRAPPER = ['EVAL', '', '0']
const WORDS_MAX = 1024

export class Session implements Debugging {
  readonly lua: DebuggedLua
  readonly sandbox: Sandbox | null
  readonly script: Runnable
  readonly readOnly: boolean
  private readonly server: Engine['server']
  private readonly client: Client
  /** The database of the script, which may differ from its client's. */
  private db: number

  constructor(
    engine: Engine,
    client: Client,
    lua: DebuggedLua,
    script: Runnable,
    readOnly: boolean,
    keeps: boolean,
  ) {
    this.lua = lua
    this.sandbox = keeps ? null : new Sandbox(engine)
    this.script = script
    this.readOnly = readOnly
    this.server = engine.server
    this.client = client
    this.db = client.db
  }

  step(request: Args, keys: number): boolean {
    const { lua, client } = this
    client.db = this.db
    if (!lua.isStopped) return lua.run(this.script.code, request, keys, client.resp3)
    const count = request.argc - WRAPPER.length
    return lua.obey(Array.from({ length: count }, (_, i) => request.text(WRAPPER.length + i)))
  }

  pause(db: number): boolean {
    const { lua, server } = this
    const lines = lua.terminal.take()
    this.db = db
    if (!lua.isStopped) lines.push('<endsession>')
    server.reply.array(lines.length)
    for (const line of lines) server.reply.status(line)
    if (!lua.isStopped) this.client.set(clientState.closeAfterReply)
    return lua.isStopped
  }
}

export class Sessions {
  /** Of each client with `clientState.debugging`: its session, or before that whether changes are to stay. */
  private readonly of = new WeakMap<Client, Session | boolean>()
  private readonly engine: Engine
  private readonly make: (source: string) => DebuggedLua

  constructor(engine: Engine, make: (source: string) => DebuggedLua) {
    this.engine = engine
    this.make = make
  }

  setMode(client: Client, mode: 'no' | 'yes' | 'sync'): void {
    if (mode === 'no') return client.clear(clientState.debugging)
    client.set(clientState.debugging)
    this.of.set(client, mode === 'sync')
  }

  /** A command of the debugger passes the same checks as EVAL, and reaches its session through it. */
  wrap(client: Client, args: Args): Args {
    if (!(this.of.get(client) instanceof Session)) return args
    return Args.ofList([
      ...WRAPPER,
      ...Array.from({ length: Math.min(args.argc, WORDS_MAX) }, (_, i) => args.view(i)),
    ])
  }

  /** The session of a client; a new one for the script of an EVAL. Null after an error reply. */
  open(client: Client, args: Args, readOnly: boolean): Session | null {
    const known = this.of.get(client)
    if (known instanceof Session) return known
    const body = args.view(1)
    const shebang = readShebang(body)
    if (typeof shebang === 'string') return this.refuse(client, shebang)
    const lua = this.make(latin1(body))
    const code = lua.compile(body.subarray(shebang.from))
    if (typeof code === 'string')
      return this.refuse(client, `ERR Error compiling script (new function): ${code}`)
    const session = new Session(
      this.engine,
      client,
      lua,
      { name: digestOf(body, 0, body.length), flags: shebang.flags, code },
      readOnly,
      known === true,
    )
    this.of.set(client, session)
    return session
  }

  /** Ends a session that cannot begin or continue. */
  refuse(client: Client, error: string): null {
    const { reply } = this.engine.server
    reply.array(1)
    reply.status('<endsession>')
    reply.error(error)
    client.set(clientState.closeAfterReply)
    return null
  }
}
