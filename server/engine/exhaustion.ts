/**
 * A command that runs into a limit of the arena or of JavaScript. That is no broken invariant: it becomes an
 * error reply, unless data may be half changed.
 */
import { type Client, clientState } from '../../shared/client/client.ts'
import { flagBit } from '../../shared/command/entry.ts'
import { isLackOfRoom, NoRoom } from '../memory/reserve.ts'
import type { ServerContext } from './context.ts'
import type { Server } from './server.ts'

const TOO_LONG = 'ERR the reply to this request would be a text of more than 512 MB'
const TOO_LARGE = 'OOM command not allowed when it needs more memory than the server can allocate.'

/**
 * Ends a command that has thrown. A client that has got a part of its reply is disconnected.
 * @param silent whether the command has not written any reply or message
 * @throws any exception that is not about a limit, and any after a change
 */
export function refuseExhausted(ctx: ServerContext, flags: number, error: unknown, silent: boolean): void {
  // Commands that run scripts have `no_mandatory_keys`.
  const onlyReads = (flags & (flagBit.readonly | flagBit.no_mandatory_keys)) === flagBit.readonly
  const refusal = refusalFor(error, onlyReads)
  // Its lookups may have sent messages, of misses and expired keys, but no reply.
  const mayReply = silent || error instanceof NoRoom
  // After an error a replica counts as diverged, and its data is replaced.
  const mayChange = error instanceof NoRoom && ctx.client.has(clientState.master)
  if (refusal === null || (ctx.dirty > 0 && !mayChange) || !(mayReply || (onlyReads && !ctx.inScript)))
    throw error
  const { client, server } = ctx
  if (server.keyspace.detached.held) server.keyspace.detached.discard()
  if (mayReply) ctx.reply.error(refusal)
  else closeExhausted(server, client, error)
}

/**
 * Disconnects a client for whose request or reply there is no memory.
 * @throws any other exception
 */
export function closeExhausted(server: Server, client: Client, error: unknown): void {
  if (refusalFor(error, true) === null) throw error
  server.logger.warning(`Closing client id=${client.id} addr=${client.addr}: no memory for its buffers`)
  server.close(client, true)
}

function refusalFor(error: unknown, onlyReads: boolean): string | null {
  if (error instanceof NoRoom) return error.message
  if (!(error instanceof Error)) return null
  if (/^(Invalid string length|Cannot create a string longer)/.test(error.message)) return TOO_LONG
  return onlyReads && isLackOfRoom(error) ? TOO_LARGE : null
}
