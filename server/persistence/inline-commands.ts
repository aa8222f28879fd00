/** Runs the commands between the keys of a file of Valkey 9.2. They change the keys that came before them. */
import { Client, clientState } from '../../shared/client/client.ts'
import { flagBit } from '../../shared/command/entry.ts'
import type { Transport } from '../../shared/ports/transport.ts'
import type { Args } from '../../shared/resp/args.ts'
import type { Engine } from '../engine/engine.ts'
import type { Server } from '../engine/server.ts'

const nowhere: Transport = {
  send: () => true,
  pending: () => 0,
  drained() {},
  end() {},
  destroy() {},
  pause() {},
}

/** The client that runs the commands of a file. */
export function clientOfFile(server: Server): Client {
  const client = new Client(0, nowhere, '', '', false, server.keyspace.state.now)
  client.set(clientState.master)
  return client
}

/** Returns why it has failed, or null. Nobody sees a file that is half loaded, so MULTI needs no queue. */
export function runInline(engine: Engine, client: Client, args: Args): string | null {
  const { clients, divergence, reply } = engine.server
  const entry = engine.commands.find(args)?.resolve(args) ?? null
  if (entry === null || entry.run === null) return divergence.skipsUnknown(args) ? null : 'unknown command'
  if (entry.arity > 0 ? args.argc !== entry.arity : args.argc < -entry.arity)
    return 'wrong number of arguments'
  if ((entry.flags & flagBit.write) === 0 && entry.name !== 'select') return null
  const { errors } = reply
  const { current } = clients
  clients.current = client
  reply.mute()
  try {
    engine.apply(client, entry, args)
    return reply.errors === errors || divergence.skipsFailed(entry, args, reply.lastError)
      ? null
      : reply.lastError
  } finally {
    reply.unmute()
    clients.current = current
  }
}
