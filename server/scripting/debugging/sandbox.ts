/**
 * Where a script runs its commands after SCRIPT DEBUG YES, which must leave the data as it is. Redis forks
 * for that. Here a private, empty server gets a copy of each key when the script first names it.
 */
import { Users } from '../../../shared/acl/users.ts'
import { latin1 } from '../../../shared/bytes/text.ts'
import type { Client } from '../../../shared/client/client.ts'
import { type CommandEntry, flagBit } from '../../../shared/command/entry.ts'
import { FoundKeys } from '../../../shared/command/found-keys.ts'
import type { Transport } from '../../../shared/ports/transport.ts'
import { Args } from '../../../shared/resp/args.ts'
import { createServerConfig } from '../../config/server-config.ts'
import { Gates } from '../../engine/admission/gates.ts'
import { Engine } from '../../engine/engine.ts'
import { Server } from '../../engine/server.ts'
import { Captured } from '../captured.ts'

const NOTHING = (): void => {}
const NO_LINKS = { passOn: NOTHING, pause: NOTHING, broadcast: NOTHING }
const NOWHERE: Transport = {
  send: () => true,
  pending: () => 0,
  drained: NOTHING,
  end: NOTHING,
  destroy: NOTHING,
  pause: NOTHING,
}

function privateEngine(real: Engine): Engine {
  const { store, settings } = createServerConfig()
  store.put('databases', [String(real.server.keyspace.databases.length)])
  const server = new Server({ ...real.server.parts, store, settings, links: NO_LINKS })
  server.authority.standAlone()
  const gates = new Gates(server, {
    primary: () => '',
    linkUp: () => true,
    awaitsData: () => false,
    goodReplicas: () => 0,
    makeRoom: () => true,
    evictUntil() {},
    diskError: () => null,
  })
  const engine = new Engine(server, real.commands, gates, new Users(real.commands))
  engine.ctx.node = real.ctx.node
  return engine
}

export class Sandbox {
  private readonly real: Engine
  private readonly own: Engine
  private readonly client: Client
  private readonly captured = new Captured()
  private readonly found = new FoundKeys()
  /** The keys that were looked for, each after the number of its database. */
  private readonly copied = new Set<string>()

  constructor(real: Engine) {
    this.real = real
    this.own = privateEngine(real)
    this.client = this.own.server.clients.add(NOWHERE, '', '', false, real.ctx.now)
  }

  /** Why a command cannot run here, or null. */
  refusal({ name, keys, flags }: CommandEntry): string | null {
    const reachesOut = keys.any ? name === 'migrate' : (flags & flagBit.write) !== 0
    return reachesOut ? `'${name}' cannot be undone after SCRIPT DEBUG YES: use SCRIPT DEBUG SYNC` : null
  }

  /** Runs a command with keys, or a message; null for others, which can run on the real server. */
  call(caller: Client, entry: CommandEntry, args: Args, protocol: number): Captured | null {
    if (!entry.keys.any && (entry.flags & flagBit.may_replicate) === 0) return null
    const { own, client, found } = this
    own.turn(this.real.ctx.now)
    own.ctx.inTransaction = true
    own.ctx.inScript = true
    const { db } = caller
    const crosses = entry.name === 'move' || entry.name === 'copy'
    entry.keys.find(args, found)
    for (const index of crosses ? own.server.keyspace.databases.keys() : [db]) {
      caller.db = client.db = index
      for (let i = 0; i < found.count; i++) this.copy(caller, args.text(found.at[i]!))
    }
    caller.db = client.db = db
    return this.run(own, client, args, protocol)
  }

  private copy(caller: Client, key: string): void {
    const name = `${caller.db} ${key}`
    if (this.copied.has(name)) return
    this.copied.add(name)
    const answer = this.run(this.real, caller, Args.of('PEXPIRETIME', key))
    const expiry = latin1(answer.bytes, 1, answer.length - 3)
    if (expiry === '-2') return
    const { bytes, length } = this.run(this.real, caller, Args.of('DUMP', key))
    const payload = bytes.subarray(bytes.indexOf(10) + 1, length - 2)
    this.run(
      this.own,
      this.client,
      Args.of('RESTORE', key, expiry === '-1' ? '0' : expiry, payload, 'ABSTTL'),
    )
  }

  private run(engine: Engine, client: Client, args: Args, protocol = 2): Captured {
    const call = (): void => engine.call(client, engine.find(args)!, args)
    return this.captured.take(engine.server.reply, protocol === 3, call)
  }
}
